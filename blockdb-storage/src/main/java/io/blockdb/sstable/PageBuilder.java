package io.blockdb.sstable;

import io.blockdb.base.ByteWriter;
import java.util.Arrays;

/**
 * Builds the uncompressed bytes of data or index pages, one page after the other, with prefix compression and restart
 * points ({@link SstableFormat}). The caller must add entries in order.
 *
 * <p>Threading: not thread-safe.
 */
final class PageBuilder {
    private final int restartInterval;
    private final ByteWriter raw;
    private int[] restarts = new int[64];
    private int restartCount;
    private int entriesSinceRestart;
    private int entries;
    private int firstKeyLength;
    private int prefixLength;

    private byte[] lastKey = new byte[64];
    private int lastKeyLength;
    private long lastSequence;

    PageBuilder(int pageSize, int restartInterval) {
        this.raw = new ByteWriter(pageSize + (pageSize >> 2));
        this.restartInterval = restartInterval;
    }

    /**
     * Adds an entry.
     *
     * @param shared number of bytes that its key shares with {@link #lastKey}; ignored for the first entry of a page
     */
    void add(
            byte[] key,
            int keyAt,
            int keyLength,
            int shared,
            long sequence,
            byte[] value,
            int valueAt,
            int valueLength) {
        int common = shared;
        if (entries == 0 || entriesSinceRestart == restartInterval) {
            common = 0;
            entriesSinceRestart = 0;
            if (restartCount == restarts.length) {
                restarts = Arrays.copyOf(restarts, restartCount * 2);
            }
            restarts[restartCount++] = raw.size();
        }
        if (entries == 0) {
            firstKeyLength = keyLength;
        }
        prefixLength = entries == 0 ? keyLength : Math.min(prefixLength, shared);
        raw.varint(common).varint(keyLength - common).varint(valueLength).varint(sequence);
        raw.bytes(key, keyAt + common, keyLength - common).bytes(value, valueAt, valueLength);
        entries++;
        entriesSinceRestart++;
        rememberLast(key, keyAt, keyLength, sequence);
    }

    private void rememberLast(byte[] key, int keyAt, int keyLength, long sequence) {
        if (lastKey.length < keyLength) {
            lastKey = new byte[keyLength + (keyLength >> 1)];
        }
        System.arraycopy(key, keyAt, lastKey, 0, keyLength);
        lastKeyLength = keyLength;
        lastSequence = sequence;
    }

    boolean isEmpty() {
        return entries == 0;
    }

    int entries() {
        return entries;
    }

    /** Returns the length of the prefix that all keys of the page share. The page must not be empty. */
    int prefixLength() {
        return prefixLength;
    }

    /**
     * Returns the page's size in bytes for comparison with the target size. It excludes the first key, which every page
     * stores in full. Otherwise long keys with a long common prefix would each get their own page.
     */
    int fill() {
        return raw.size() + 4 * restartCount + 4 - firstKeyLength;
    }

    /** Returns an upper bound for the bytes that one more entry would add to {@link #fill}. */
    int growth(int keyLength, int shared, int valueLength) {
        int written = entriesSinceRestart == restartInterval ? keyLength + 4 : keyLength - shared;
        return written + valueLength + 16;
    }

    /**
     * Returns the buffer with the key of the last entry added, even if that was to the previous page. Only
     * {@link #lastKeyLength} bytes are valid.
     */
    byte[] lastKey() {
        return lastKey;
    }

    int lastKeyLength() {
        return lastKeyLength;
    }

    long lastSequence() {
        return lastSequence;
    }

    /** Appends the restart offsets, and returns the page's bytes, which are valid until {@link #reset}. */
    ByteWriter finish() {
        for (int i = 0; i < restartCount; i++) {
            raw.i32(restarts[i]);
        }
        return raw.i32(restartCount);
    }

    /** Starts the next page. The last key and sequence remain available. */
    void reset() {
        raw.clear();
        restartCount = 0;
        entriesSinceRestart = 0;
        entries = 0;
        firstKeyLength = 0;
    }
}
