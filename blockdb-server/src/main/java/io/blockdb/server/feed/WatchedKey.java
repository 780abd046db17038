package io.blockdb.server.feed;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A range of bytes used as a map key. A key in a map owns its array; a key for lookups can refer to any array. Keys are
 * comparable, so that a map stays fast even if an attacker creates many with the same hash.
 *
 * <p>Threading: one thread at a time.
 */
final class WatchedKey implements Comparable<WatchedKey> {
    /** The hash of an empty range. */
    static final int SEED = 1;

    private byte[] array;
    private int from;
    private int length;
    private int hash;

    WatchedKey(byte[] owned) {
        this.array = owned;
        this.length = owned.length;
        this.hash = Arrays.hashCode(owned);
    }

    /** Extends a hash by one byte. */
    static int hash(int before, byte more) {
        return 31 * before + more;
    }

    /** Refers to other bytes from now on. Must not be called on a key that is in a map. */
    WatchedKey set(byte[] newArray, int newFrom, int newLength, int newHash) {
        array = newArray;
        from = newFrom;
        length = newLength;
        hash = newHash;
        return this;
    }

    /** Refers to other bytes from now on, and computes their hash. */
    WatchedKey set(byte[] newArray, int newFrom, int newLength) {
        int computed = SEED;
        for (int i = 0; i < newLength; i++) {
            computed = hash(computed, newArray[newFrom + i]);
        }
        return set(newArray, newFrom, newLength, computed);
    }

    @Override
    public int compareTo(WatchedKey other) {
        return Arrays.compare(array, from, from + length, other.array, other.from, other.from + other.length);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof WatchedKey key && key.hash == hash && compareTo(key) == 0;
    }

    @Override
    public int hashCode() {
        return hash;
    }
}
