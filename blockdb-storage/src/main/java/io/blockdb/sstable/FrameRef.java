package io.blockdb.sstable;

/**
 * The location of a frame (a checksummed page, filter chunk or properties record) in an SSTable.
 *
 * @param offset the file offset at which the frame begins
 * @param length the length in bytes of the frame's fixed-size head and its stored content together
 */
record FrameRef(long offset, int length) {
    /** Offset of the first byte after the frame. */
    long end() {
        return offset + length;
    }
}
