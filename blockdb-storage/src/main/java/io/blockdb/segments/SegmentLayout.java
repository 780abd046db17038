package io.blockdb.segments;

import io.blockdb.io.WritableFile;
import java.io.IOException;

/**
 * How a thin or packed file stores the bytes of its segment. Offsets count in the segment, and positions in the file.
 */
interface SegmentLayout {
    /** What damage has made unknown reads as this byte, so the checksums of the segment find it. */
    byte UNKNOWN = (byte) 0xff;

    /** The length of the segment. */
    long size() throws IOException;

    /** The length that the file was written with. Each replacement is shorter than the one before. */
    long fileSize();

    /** As {@link SegmentFile#readAtLeast}. */
    int read(long offset, byte[] target, int at, int least, int most) throws IOException;

    /** Stores the frame of an erased value, as far as the file has a place for it. */
    void overwrite(WritableFile out, long offset, byte[] erased) throws IOException;

    /** Whether a part is damaged that says where the bytes are. */
    boolean isDamaged() throws IOException;
}
