package io.blockdb.sstable;

import java.util.Arrays;

/**
 * Reusable memory for a page that will not be cached. New arrays are in no cache of the processor, so filling them
 * takes longer than decompressing a page.
 *
 * <p>Threading: one thread at a time.
 */
final class PageBuffer {
    /** A longer frame gets new arrays, so that one large value does not keep its memory. */
    private static final int LENGTH = 9 << 10;

    private final byte[] stored = new byte[LENGTH];
    private final byte[] raw = new byte[LENGTH];
    private int rawLength;

    /** Zeros for a frame as it is stored. A copy from a truncated file stops early, and must then fail its checksum. */
    byte[] stored(int length) {
        if (length > LENGTH) {
            return new byte[length];
        }
        Arrays.fill(stored, 0, length, (byte) 0);
        return stored;
    }

    /** Room for the content of the next frame. The previous content becomes invalid. */
    byte[] raw(int length) {
        rawLength = length;
        return length > LENGTH ? new byte[length] : raw;
    }

    /** The length of the last content. */
    int rawLength() {
        return rawLength;
    }
}
