package io.blockdb.db;

import java.io.IOException;

/** Thrown if a directory contains no database, and the options forbid creating one. */
public final class NoDatabaseException extends IOException {
    private static final long serialVersionUID = 1L;

    public NoDatabaseException(String message) {
        super(message);
    }
}
