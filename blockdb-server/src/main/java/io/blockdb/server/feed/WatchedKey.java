package io.blockdb.server.feed;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A slice of a byte array, used as a hash map key. An instance stored in a map owns its array, whereas a reusable
 * lookup instance can point into any array. Instances are comparable, so that a map stays fast even if an attacker
 * causes many hash collisions.
 *
 * <p>Threading: not thread-safe.
 */
final class WatchedKey implements Comparable<WatchedKey> {
    /** The hash of an empty slice, from which {@link #hash(int, byte)} starts. */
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

    /** Returns the hash of a slice extended by one byte, given the hash before that byte. */
    static int hash(int before, byte more) {
        return 31 * before + more;
    }

    /**
     * Points this instance at another slice, whose hash is already known. Must not be called on an instance that is
     * stored in a map.
     */
    WatchedKey set(byte[] newArray, int newFrom, int newLength, int newHash) {
        array = newArray;
        from = newFrom;
        length = newLength;
        hash = newHash;
        return this;
    }

    /** Points this lookup instance at another slice, and computes its hash. */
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
