package io.blockdb.db;

import java.util.List;

/**
 * Thrown if a put to a write-once table finds a different value under its key. Nothing was written. To update values,
 * use a table created as {@link TablePolicy#VERSIONED}.
 */
public final class DuplicateKeyException extends RefusedException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception.
     *
     * @param operations the zero-based indexes of the rejected puts in their batch
     */
    public DuplicateKeyException(List<Integer> operations, String message) {
        super(Reason.DUPLICATE_KEY, operations, message);
    }
}
