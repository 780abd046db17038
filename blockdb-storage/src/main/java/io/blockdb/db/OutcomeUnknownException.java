package io.blockdb.db;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A batch may or may not have been written: writing or syncing failed, or a cluster gave no answer. Repeating the write
 * is safe in write-once tables. In versioned tables it is safe if the batch has a request id.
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
