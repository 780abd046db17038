package io.blockdb.service;

import io.blockdb.base.TableName;
import io.blockdb.db.KeyRange;

/**
 * Which keys to list, and how.
 *
 * @param table the table
 * @param range the keys
 * @param detail how much of each entry is read
 * @param reverse whether the greatest key comes first
 * @param expired whether expired entries count as present
 * @param expected about how many keys will be read. It decides how many are fetched from elsewhere at once
 */
public record StoreScan(
        TableName table, KeyRange range, EntryDetail detail, boolean reverse, boolean expired, int expected) {
    /** For a caller who will probably read all keys. */
    public static final int MANY = 4_000;

    /** All present keys of a range, in ascending order. */
    public static StoreScan of(TableName table, KeyRange range, EntryDetail detail) {
        return new StoreScan(table, range, detail, false, false, MANY);
    }
}
