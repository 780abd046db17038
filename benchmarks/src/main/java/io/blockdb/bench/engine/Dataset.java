package io.blockdb.bench.engine;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.SplittableRandom;

/**
 * Keys and values, the same for every engine and every run of one seed.
 *
 * <p>Keys are like those of db_bench: a big-endian number of 8 bytes, padded to 16 bytes. A value begins with its key's
 * number, so that reads can be checked. It compresses to about half, because its second half repeats the first.
 *
 * <p>Threading: immutable, any thread.
 */
public final class Dataset {
    /** The seed of all runs. */
    public static final long SEED = 1;

    /** Length of a key, in bytes. */
    static final int KEY_SIZE = 16;

    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);
    private static final int ROUNDS = 4;
    /**
     * Approximate size of the pool of values. It is large enough that a value rarely occurs twice in data that is
     * compressed together.
     */
    private static final int POOL_BYTES = 4 << 20;
    /** The upper byte of the number in a value is the number of times that its key was written. */
    private static final int GENERATION_SHIFT = 56;

    private final long entries;
    private final int valueSize;
    private final long seed;
    private final byte[] pool;
    private final int halfBits;

    /**
     * @param entries number of keys
     * @param valueSize length of a value, at least 16
     */
    public Dataset(long entries, int valueSize, long seed) {
        this.entries = entries;
        this.valueSize = valueSize;
        this.seed = seed;
        this.pool = new byte[Math.max(1, POOL_BYTES / valueSize) * valueSize];
        int bits = Math.max(2, 64 - Long.numberOfLeadingZeros(Math.max(1, entries - 1)));
        this.halfBits = (bits + 1) / 2;
        fillPool(new SplittableRandom(seed));
    }

    private void fillPool(SplittableRandom random) {
        int half = valueSize / 2;
        for (int at = 0; at < pool.length; at += valueSize) {
            for (int i = Long.BYTES; i < half; i++) {
                pool[at + i] = (byte) random.nextInt();
            }
            for (int i = half; i < valueSize; i++) {
                pool[at + i] = pool[at + Long.BYTES + (i - half) % Math.max(1, half - Long.BYTES)];
            }
        }
    }

    /** Length of all entries in bytes. */
    long bytes() {
        return entries * entryBytes();
    }

    /** Length of an entry in bytes, key and value. */
    long entryBytes() {
        return KEY_SIZE + (long) valueSize;
    }

    /** The key number at a position of the random order, which contains each number once. */
    public long shuffled(long place) {
        long number = place;
        do {
            number = encrypt(number);
        } while (number >= entries);
        return number;
    }

    /** A Feistel network: a permutation of all numbers of {@code 2 * halfBits} bits. */
    private long encrypt(long number) {
        long mask = (1L << halfBits) - 1;
        long left = number >>> halfBits;
        long right = number & mask;
        for (int round = 0; round < ROUNDS; round++) {
            long next = left ^ (mix(right + seed + round * 0x9e3779b97f4a7c15L) & mask);
            left = right;
            right = next;
        }
        return left << halfBits | right;
    }

    private static long mix(long value) {
        long mixed = (value ^ value >>> 32) * 0xd6e8feb86659fd93L;
        return (mixed ^ mixed >>> 32) * 0xd6e8feb86659fd93L >>> 16;
    }

    /** Creates a key. */
    public static byte[] keyOf(long number) {
        byte[] key = new byte[KEY_SIZE];
        Arrays.fill(key, Long.BYTES, KEY_SIZE, (byte) '0');
        LONG.set(key, 0, number);
        return key;
    }

    /** Creates a key that is never written, between those that are. */
    public static byte[] missingKey(long number) {
        byte[] key = keyOf(number);
        key[KEY_SIZE - 1] = '.';
        return key;
    }

    /** Creates a value for a key. Values of different generations differ. */
    public byte[] value(long number, int generation) {
        long drawn = mix(number * 31 + generation + seed) >>> 1;
        int at = (int) (drawn % (pool.length / valueSize)) * valueSize;
        byte[] value = Arrays.copyOfRange(pool, at, at + valueSize);
        LONG.set(value, 0, number | (long) generation << GENERATION_SHIFT);
        return value;
    }

    /** Checks that a value belongs to the key. */
    void check(long number, byte[] value) {
        long found = (long) LONG.get(value, 0) & (1L << GENERATION_SHIFT) - 1;
        if (value.length != valueSize || found != number) {
            throw new IllegalStateException(
                    "key " + number + " has the value of key " + found + ", " + value.length + " bytes");
        }
    }
}
