package io.blockdb.db;

import io.blockdb.base.TableName;
import io.blockdb.db.format.SystemTables;

/**
 * Thrown on reading a system table whose values are never returned: {@code _credentials}, which has password and token
 * hashes, and {@code _parts}, which has uncommitted cross-shard writes. Backups and cluster members still store those
 * values.
 */
public final class WithheldException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** Creates the exception for the table that was read. */
    public WithheldException(TableName table) {
        super("table '" + table + "': "
                + (table.equals(SystemTables.PARTS) ? "the prepared writes of cross-shard transactions" : "credentials")
                + " are never shown");
    }
}
