package io.blockdb.db;

import java.io.IOException;
import java.util.function.BooleanSupplier;

/** Thrown if opening a database was cancelled through {@link Options#withOpeningCancelled}. */
public final class OpeningCancelledException extends IOException {
    private static final long serialVersionUID = 1;

    private OpeningCancelledException() {
        super("opening the database was cancelled; the next open continues");
    }

    static void throwIf(BooleanSupplier cancelled) throws OpeningCancelledException {
        if (cancelled.getAsBoolean()) {
            throw new OpeningCancelledException();
        }
    }
}
