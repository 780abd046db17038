package io.blockdb.db.stateproofs;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Signals that the sorted runs of a proved table are corrupt. They are derived data, and are rebuilt from the ledger.
 */
final class CorruptRunException extends IOException {
    private static final long serialVersionUID = 1L;

    private final String file;
    private final long offset;

    /** Reports corruption of the file {@code RUNS}, or corruption that cannot be attributed to one run file. */
    CorruptRunException(String message, @Nullable Throwable cause) {
        this("", 0, message, cause);
    }

    /**
     * Reports corruption at a byte offset in a run's file.
     *
     * @param file the file's name; empty if the run has no file, or it is unknown
     */
    CorruptRunException(String file, long offset, String message, @Nullable Throwable cause) {
        super(message, cause);
        this.file = file;
        this.offset = offset;
    }

    /** Returns the name of the corrupt run's file; empty if the run has no file, or it is unknown. */
    String file() {
        return file;
    }

    /** Returns the byte offset in {@link #file} at which the corruption was detected. */
    long offset() {
        return offset;
    }
}
