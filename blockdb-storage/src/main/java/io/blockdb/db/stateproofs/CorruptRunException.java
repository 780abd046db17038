package io.blockdb.db.stateproofs;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** The runs of a table are corrupt, but the ledger is not. They are built again from it. */
final class CorruptRunException extends IOException {
    private static final long serialVersionUID = 1L;

    private final String file;
    private final long offset;

    /** Corruption of the list of runs, or of a run that is not known to have a file of its own. */
    CorruptRunException(String message, @Nullable Throwable cause) {
        this("", 0, message, cause);
    }

    /** @param file as {@link #file} */
    CorruptRunException(String file, long offset, String message, @Nullable Throwable cause) {
        super(message, cause);
        this.file = file;
        this.offset = offset;
    }

    /** The name of the corrupt run's file. Empty if there is none, or if it is unknown. */
    String file() {
        return file;
    }

    /** The offset in {@link #file} at which the corruption was noticed, in bytes. */
    long offset() {
        return offset;
    }
}
