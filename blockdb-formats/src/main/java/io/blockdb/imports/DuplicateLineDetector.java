package io.blockdb.imports;

import io.blockdb.imports.rows.OperationLine;
import java.util.Arrays;

/**
 * Detects input lines that have the same table, key and value as a recent line, by comparing 64-bit hashes. It covers
 * at least the last 65,536 lines, using two generations of hash tables that take 4 MB in total.
 *
 * <p>Not thread-safe.
 */
final class DuplicateLineDetector {
    private static final int REMEMBERED = 1 << 16;

    private static final long FNV_OFFSET = 0xcbf29ce484222325L;
    private static final long FNV_PRIME = 0x100000001b3L;

    /**
     * The current generation of recent lines: an open-addressing hash table that is at most half full. Each slot has
     * two elements, the hash of an operation and its line number. Line number 0 marks a free slot.
     */
    private long[] young = new long[4 * REMEMBERED];

    /**
     * The previous generation of recent lines: the former {@link #young} table, which was moved here when it became
     * full.
     */
    private long[] old = new long[4 * REMEMBERED];

    private int size;

    /**
     * Records an operation, and returns the number of the first line that had the same table, key and value, or 0 if no
     * recent line had them.
     */
    long earlier(OperationLine operation) {
        long hash = hash(operation);
        int slot = slot(young, hash);
        if (young[slot + 1] != 0) {
            return young[slot + 1];
        }
        long earlier = old[slot(old, hash) + 1];
        if (size == REMEMBERED) {
            long[] recycled = old;
            old = young;
            young = recycled;
            Arrays.fill(young, 0);
            size = 0;
            slot = slot(young, hash);
        }
        young[slot] = hash;
        young[slot + 1] = earlier == 0 ? operation.line() : earlier;
        size++;
        return earlier;
    }

    /**
     * Returns the array index of the slot that holds the hash, or of the free slot where the hash belongs (linear
     * probing).
     */
    private static int slot(long[] table, long hash) {
        int slot = (int) (hash >>> 32) & table.length - 2;
        while (table[slot + 1] != 0 && table[slot] != hash) {
            slot = slot + 2 & table.length - 2;
        }
        return slot;
    }

    private static long hash(OperationLine operation) {
        return add((hashOfKey(operation) ^ operation.key().length) * FNV_PRIME, operation.value());
    }

    /** Returns a 64-bit hash of the operation's table and key. */
    static long hashOfKey(OperationLine operation) {
        return hash(operation.table().hashCode(), operation.key());
    }

    /** Returns a 64-bit FNV-1a hash of the bytes, seeded with the number. */
    static long hash(long number, byte[] bytes) {
        return add((FNV_OFFSET ^ number) * FNV_PRIME, bytes);
    }

    /** Continues a 64-bit FNV-1a hash with further bytes. */
    private static long add(long begin, byte[] bytes) {
        long hash = begin;
        for (byte b : bytes) {
            hash = (hash ^ b & 0xff) * FNV_PRIME;
        }
        return hash;
    }
}
