package io.blockdb.db;

import java.io.IOException;

/**
 * Thrown if a directory cannot be used for the requested backup, restore or repair: it contains unrelated files,
 * another ledger, blocks that differ from the database's, or a ledger that fails verification. The directory was not
 * modified.
 */
public class BackupRefusedException extends IOException {
    private static final long serialVersionUID = 1L;

    public BackupRefusedException(String message) {
        super(message);
    }

    public BackupRefusedException(String message, Throwable cause) {
        super(message, cause);
    }
}
