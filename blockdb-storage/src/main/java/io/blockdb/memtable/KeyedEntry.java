package io.blockdb.memtable;

import io.blockdb.base.TableName;

/** An entry that is about to be inserted into a memtable, as far as {@link Memtable#prefetch} needs it. */
public interface KeyedEntry {
    TableName table();

    /** Returns the key. Every call must return the same array, which must not be modified. */
    byte[] key();
}
