package io.blockdb.db.diff;

import java.util.Arrays;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * One end of a period in one ledger.
 *
 * @param entries the first sequence that comes after it
 * @param time decides what has expired
 * @param late in place of {@code entries}, for the keys of transactions over shards that write after the cut of their
 *     commit
 */
public record DiffBound(long entries, long time, NavigableMap<byte[], Long> late) {
    /** Before the first entry. */
    public static final DiffBound BEGINNING = new DiffBound(0, 0, new TreeMap<>(Arrays::compareUnsigned));

    long entriesOf(byte[] key) {
        return late.getOrDefault(key, entries);
    }

    /** The first sequence that comes after it for all keys. */
    long end() {
        return late.values().stream().reduce(entries, Math::max);
    }
}
