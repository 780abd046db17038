package io.blockdb.db;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A half-open range of keys, in unsigned lexicographic byte order. The arrays are not copied, and {@code equals}
 * compares them by identity.
 *
 * @param from the lower bound, inclusive; null for no lower bound
 * @param to the upper bound, exclusive; null for no upper bound
 */
public record KeyRange(byte @Nullable [] from, byte @Nullable [] to) {
    private static final KeyRange ALL = new KeyRange(null, null);

    /** Returns the range of all keys. */
    public static KeyRange all() {
        return ALL;
    }

    /** Returns the range from {@code from}, inclusive, to {@code to}, exclusive. Null leaves that end unbounded. */
    public static KeyRange between(byte @Nullable [] from, byte @Nullable [] to) {
        return new KeyRange(from, to);
    }

    /** Returns the range of all keys that begin with a prefix. An empty prefix matches all keys. */
    public static KeyRange prefix(byte[] prefix) {
        int end = prefix.length;
        while (end > 0 && prefix[end - 1] == (byte) 0xff) {
            end--;
        }
        if (end == 0) {
            return new KeyRange(prefix.length == 0 ? null : prefix, null);
        }
        byte[] upperBound = Arrays.copyOf(prefix, end);
        upperBound[end - 1]++;
        return new KeyRange(prefix, upperBound);
    }

    /** Returns whether a key is in this range. */
    public boolean contains(byte[] key) {
        return (from == null || Arrays.compareUnsigned(key, from) >= 0)
                && (to == null || Arrays.compareUnsigned(key, to) < 0);
    }
}
