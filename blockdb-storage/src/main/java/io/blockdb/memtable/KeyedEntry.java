package io.blockdb.memtable;

import io.blockdb.base.TableName;

/**
 * The table and key of an entry that is about to be inserted into a memtable. {@link Memtable#prefetch} uses them to
 * find its position in advance.
 */
public interface KeyedEntry {
    TableName table();

    /** Returns the key. Every call must return the same array, which must not be modified. */
    byte[] key();
}
