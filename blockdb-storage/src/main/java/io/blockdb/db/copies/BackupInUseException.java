package io.blockdb.db.copies;

import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Thrown if another process holds the lease on the continuous backup. Nothing was modified, and a later attempt may
 * succeed.
 */
public final class BackupInUseException extends IOException {
    private static final long serialVersionUID = 1L;

    private final @Nullable Duration untilExpiry;

    /**
     * Creates the exception.
     *
     * @param untilExpiry the time until the lease expires, or null if only an operator can allow a takeover
     */
    public BackupInUseException(String message, @Nullable Duration untilExpiry) {
        super(message);
        this.untilExpiry = untilExpiry;
    }

    /**
     * Returns the time until the lease expires unless it is renewed, or null if only an operator can allow a takeover.
     */
    public @Nullable Duration untilExpiry() {
        return untilExpiry;
    }
}
