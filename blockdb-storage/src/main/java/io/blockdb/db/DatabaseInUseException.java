package io.blockdb.db;

import java.io.IOException;

/**
 * Thrown if the data directory is locked, because this process or another one has it open. The message identifies that
 * process if it is known.
 */
public final class DatabaseInUseException extends IOException {
    private static final long serialVersionUID = 1L;

    public DatabaseInUseException(String message) {
        super(message);
    }
}
