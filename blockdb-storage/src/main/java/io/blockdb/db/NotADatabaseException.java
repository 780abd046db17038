package io.blockdb.db;

import java.io.IOException;

/** Thrown on opening a directory that contains files which do not belong to a database. Nothing was changed. */
public final class NotADatabaseException extends IOException {
    private static final long serialVersionUID = 1L;

    public NotADatabaseException(String message) {
        super(message);
    }
}
