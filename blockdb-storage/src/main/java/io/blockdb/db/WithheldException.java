package io.blockdb.db;

import io.blockdb.base.TableName;

/** The values of this table are credentials and are never shown. Backups and cluster members contain them. */
public final class WithheldException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** Creates the exception for a table. */
    public WithheldException(TableName table) {
        super("table '" + table + "': credentials are never shown");
    }
}
