package io.blockdb.db;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Thrown if a batch may or may not have been committed, because a disk write or sync failed, or a cluster did not
 * respond. Retrying is safe in write-once tables. In versioned tables, it is safe if the batch has a
 * {@linkplain WriteBatch#requestId(String) request id}. After a disk failure, reopen the database first.
 */
public final class OutcomeUnknownException extends IOException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception.
     *
     * @param message what happened, and what the caller can do
     */
    public OutcomeUnknownException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
