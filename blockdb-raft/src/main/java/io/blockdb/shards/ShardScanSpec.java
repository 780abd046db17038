package io.blockdb.shards;

import io.blockdb.base.TableName;
import io.blockdb.db.KeyRange;
import java.util.Arrays;
import java.util.Comparator;

/**
 * Which keys to list, and how.
 *
 * @param table the table
 * @param range the keys
 * @param reverse whether the greatest key comes first
 * @param keysOnly whether no values are needed
 * @param expired whether expired entries count as present
 */
public record ShardScanSpec(TableName table, KeyRange range, boolean reverse, boolean keysOnly, boolean expired) {
    /** The rest of this listing behind a key. */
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
