package io.blockdb.segments;

import io.blockdb.io.WritableFile;
import java.io.IOException;

/**
 * Maps the bytes of a segment to a thin or compressed file. An <i>offset</i> counts in the original segment, and a
 * <i>position</i> in the file.
 */
interface SegmentLayout {
    /**
     * The byte that is returned for ranges that corruption has made unreadable, so that the segment's own checksums
     * detect them.
     */
    byte UNKNOWN = (byte) 0xff;

    /** Returns the length of the original segment in bytes. */
    long size() throws IOException;

    /**
     * Returns the file's length in bytes according to its header. Each replacement of a segment's file is shorter than
     * its predecessor.
     */
    long fileSize();

    /**
     * Reads at least {@code least} bytes from a segment offset, or fewer if the segment ends first. Continues up to
     * {@code most} bytes as long as that needs no further decompression. Returns the number of bytes read.
     */
    int read(long offset, byte[] target, int at, int least, int most) throws IOException;

    /**
     * Overwrites the stored bytes of the value at a segment offset, so that it reads as the frame {@code erased}. Bytes
     * that the file does not store, or cannot locate, are skipped.
     */
    void overwrite(WritableFile out, long offset, byte[] erased) throws IOException;

    /** Returns whether the file's headers, or the metadata that maps offsets to positions, are corrupt. */
    boolean isDamaged() throws IOException;
}
