package io.blockdb.db.copies;

import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Another process holds the lease on the continuous backup. Nothing was changed, and a later attempt may succeed. */
public final class BackupInUseException extends IOException {
    private static final long serialVersionUID = 1L;

    private final @Nullable Duration untilExpiry;

    /** @param untilExpiry as {@link #untilExpiry} */
    public BackupInUseException(String message, @Nullable Duration untilExpiry) {
        super(message);
        this.untilExpiry = untilExpiry;
    }

    /**
     * How long it takes until the lease expires, unless it is renewed. Null if only an operator can allow a takeover.
     */
    public @Nullable Duration untilExpiry() {
        return untilExpiry;
    }
}
