package io.blockdb.db;

import io.blockdb.base.TableName;

/**
 * Thrown on reading a system table whose values are never returned: {@code _credentials}, which has password and token
 * hashes, and {@code _parts}, which has uncommitted cross-shard writes. Backups and cluster members still store those
 * values.
 */
public final class WithheldException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** Creates the exception for the table that was read. */
    public WithheldException(TableName table) {
        super("table '" + table + "': credentials are never shown");
    }
}
