package io.blockdb.db;

import java.io.IOException;

/**
 * Thrown if the database cannot sign a checkpoint: its private key is missing, wrong or retired, or the ledger does not
 * extend the previously signed history. The message gives the reason and a remedy. Nothing was signed, and reads and
 * writes keep working.
 */
public final class CannotSignException extends IOException {
    private static final long serialVersionUID = 1L;

    public CannotSignException(String message) {
        super(message);
    }

    public CannotSignException(String message, Throwable cause) {
        super(message, cause);
    }
}
