package io.blockdb.db.copies;

import java.io.IOException;

/** Another database writes the continuous backup. Nothing was changed, and a later attempt may succeed. */
public final class BackupInUseException extends IOException {
    private static final long serialVersionUID = 1L;

    public BackupInUseException(String message) {
        super(message);
    }
}
