package io.blockdb.shards;

import io.blockdb.base.TableName;
import io.blockdb.db.KeyRange;
import java.util.Arrays;
import java.util.Comparator;

/**
 * The parameters of a range scan on the shards.
 *
 * @param table the table to scan
 * @param range the range of keys
 * @param reverse whether to scan in descending key order
 * @param keysOnly whether values may be omitted
 * @param expired whether to include expired entries
 */
public record ShardScanSpec(TableName table, KeyRange range, boolean reverse, boolean keysOnly, boolean expired) {
    /** Returns the remainder of this scan after a key, exclusive. */
    ShardScanSpec after(byte[] key) {
        KeyRange rest = reverse
                ? KeyRange.between(range.from(), key)
                : KeyRange.between(Arrays.copyOf(key, key.length + 1), range.to());
        return new ShardScanSpec(table, rest, reverse, keysOnly, expired);
    }

    Comparator<byte[]> order() {
        return reverse ? (a, b) -> Arrays.compareUnsigned(b, a) : Arrays::compareUnsigned;
    }
}
