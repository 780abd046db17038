package io.blockdb.db.diff;

import java.util.Arrays;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The start or end of a diff's period in one ledger.
 *
 * @param entries the first sequence after this bound
 * @param time the time at which expiry is evaluated, in microseconds since the epoch
 * @param late overrides {@code entries} for single keys. It is needed where a cross-shard transaction committed before
 *     this point in time, but its writes reached this shard afterwards
 */
public record DiffBound(long entries, long time, NavigableMap<byte[], Long> late) {
    /** The bound before the ledger's first entry. */
    public static final DiffBound BEGINNING = new DiffBound(0, 0, new TreeMap<>(Arrays::compareUnsigned));

    long entriesOf(byte[] key) {
        return late.getOrDefault(key, entries);
    }

    /** Returns the first sequence that is after this bound for every key, including those in {@code late}. */
    long end() {
        return late.values().stream().reduce(entries, Math::max);
    }
}
