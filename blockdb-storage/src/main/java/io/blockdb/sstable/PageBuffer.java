package io.blockdb.sstable;

import java.util.Arrays;

/**
 * Reusable buffers for reading a page that will not be cached. A new array is not in the CPU cache, so filling one
 * takes longer than decompressing the page.
 *
 * <p>Threading: not thread-safe.
 */
final class PageBuffer {
    /**
     * The size of each reusable buffer. A longer frame gets new arrays, so that one large value does not keep memory
     * allocated.
     */
    private static final int LENGTH = 9 << 10;

    private final byte[] stored = new byte[LENGTH];
    private final byte[] raw = new byte[LENGTH];
    private int rawLength;

    /**
     * Returns a zeroed buffer for a frame as it is stored on disk. Zeroing matters because a copy from a truncated file
     * stops early, and stale bytes must not make the checksum pass.
     */
    byte[] stored(int length) {
        if (length > LENGTH) {
            return new byte[length];
        }
        Arrays.fill(stored, 0, length, (byte) 0);
        return stored;
    }

    /** Returns a buffer for the decompressed content of the next frame. The previous content becomes invalid. */
    byte[] raw(int length) {
        rawLength = length;
        return length > LENGTH ? new byte[length] : raw;
    }

    /** Returns the length in bytes that was last passed to {@link #raw}. */
    int rawLength() {
        return rawLength;
    }
}
