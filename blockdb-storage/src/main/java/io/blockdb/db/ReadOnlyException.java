package io.blockdb.db;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Thrown if the database accepts no writes. Nothing was written. Either the database was opened read-only, or an
 * earlier operation failed, and that failure is this exception's cause. If the message says that the database keeps
 * trying, retry the write later. Otherwise, reopen the database.
 */
public final class ReadOnlyException extends IOException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates the exception.
     *
     * @param message why nothing can be written
     * @param cause the failure that caused this, or null
     */
    public ReadOnlyException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
