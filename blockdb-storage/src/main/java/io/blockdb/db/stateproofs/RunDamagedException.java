package io.blockdb.db.stateproofs;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** The runs of a table are damaged, but the ledger is not. They are built again from it. */
final class RunDamagedException extends IOException {
    private static final long serialVersionUID = 1L;

    RunDamagedException(String message, @Nullable Throwable cause) {
        super(message, cause);
    }
}
