package io.blockdb.imports;

import io.blockdb.imports.rows.OperationLine;
import java.util.Arrays;

/**
 * Finds lines of an import that repeat the key and value of a recent line. It remembers at least the last 65,536 lines,
 * in 4 MB.
 *
 * <p>Threading: one thread at a time.
 */
final class DuplicateLineDetector {
    private static final int REMEMBERED = 1 << 16;

    private static final long FNV_OFFSET = 0xcbf29ce484222325L;
    private static final long FNV_PRIME = 0x100000001b3L;

    /** A hash table with open addressing, at most half full: the hash of an operation, then the number of its line. */
    private long[] young = new long[4 * REMEMBERED];

    /** The table that was full before {@link #young} was started. */
    private long[] old = new long[4 * REMEMBERED];

    private int size;

    /** Remembers an operation. Returns the first line that had the same key and value, or 0. */
    long earlier(OperationLine operation) {
        long hash = hash(operation);
        int slot = slot(young, hash);
        if (young[slot + 1] != 0) {
            return young[slot + 1];
        }
        long earlier = old[slot(old, hash) + 1];
        if (size == REMEMBERED) {
            long[] forgotten = old;
            old = young;
            young = forgotten;
            Arrays.fill(young, 0);
            size = 0;
            slot = slot(young, hash);
        }
        young[slot] = hash;
        young[slot + 1] = earlier == 0 ? operation.line() : earlier;
        size++;
        return earlier;
    }

    /** The slot of a hash, or the free slot for it. */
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

    /** A hash of the table and the key. */
    static long hashOfKey(OperationLine operation) {
        return hash(operation.table().hashCode(), operation.key());
    }

    /** A hash of a number and some bytes. */
    static long hash(long number, byte[] bytes) {
        return add((FNV_OFFSET ^ number) * FNV_PRIME, bytes);
    }

    /** FNV-1a. */
    private static long add(long begin, byte[] bytes) {
        long hash = begin;
        for (byte b : bytes) {
            hash = (hash ^ b & 0xff) * FNV_PRIME;
        }
        return hash;
    }
}
