package io.blockdb.db;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A range of keys, in the order of their unsigned bytes.
 *
 * @param from lower bound, inclusive; null for none
 * @param to upper bound, exclusive; null for none
 */
public record KeyRange(byte @Nullable [] from, byte @Nullable [] to) {
    private static final KeyRange ALL = new KeyRange(null, null);

    /** All keys. */
    public static KeyRange all() {
        return ALL;
    }

    /** The keys from {@code from}, inclusive, to {@code to}, exclusive. Null means no bound. */
    public static KeyRange between(byte @Nullable [] from, byte @Nullable [] to) {
        return new KeyRange(from, to);
    }

    /** The keys that begin with a prefix. */
    public static KeyRange prefix(byte[] prefix) {
        int end = prefix.length;
        while (end > 0 && prefix[end - 1] == (byte) 0xff) {
            end--;
        }
        if (end == 0) {
            return new KeyRange(prefix.length == 0 ? null : prefix, null);
        }
        byte[] behind = Arrays.copyOf(prefix, end);
        behind[end - 1]++;
        return new KeyRange(prefix, behind);
    }

    /** Whether a key is in the range. */
    public boolean contains(byte[] key) {
        return (from == null || Arrays.compareUnsigned(key, from) >= 0)
                && (to == null || Arrays.compareUnsigned(key, to) < 0);
    }
}
