package io.blockdb.memtable;

import io.blockdb.base.TableName;

/** An entry whose place {@link Memtable#prefetch} looks for. */
public interface KeyedEntry {
    /** The table. */
    TableName table();

    /** The key. It is the same array at each call, and nobody changes it. */
    byte[] key();
}
