package io.blockdb.service;

import io.blockdb.base.TableName;
import io.blockdb.db.KeyRange;

/**
 * The parameters of a range scan.
 *
 * @param table the table to scan
 * @param range the range of keys to return
 * @param detail how much of each entry to read
 * @param reverse whether to scan in descending key order
 * @param expired whether to include expired entries
 * @param expected roughly how many keys the caller will read, which sets the fetch size for remote reads
 */
public record StoreScan(
        TableName table, KeyRange range, EntryDetail detail, boolean reverse, boolean expired, int expected) {
    /** The value of {@code expected} for a caller that will probably read the whole range. */
    public static final int MANY = 4_000;

    /** Returns an ascending scan of a whole range that omits expired entries. */
    public static StoreScan of(TableName table, KeyRange range, EntryDetail detail) {
        return new StoreScan(table, range, detail, false, false, MANY);
    }
}
