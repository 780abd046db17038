package io.blockdb.sstable;

import java.io.IOException;

/**
 * Random access to the bytes of a file, through a memory map or with positional reads. Thread safety depends on the
 * implementation.
 */
@FunctionalInterface
interface ByteSource {
    /** Copies {@code length} bytes from {@code position} to {@code target} at {@code offset}, or throws. */
    void read(long position, byte[] target, int offset, int length) throws IOException;
}
