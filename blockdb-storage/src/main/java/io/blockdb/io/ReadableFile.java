package io.blockdb.io;

import java.io.Closeable;
import java.io.IOException;

/**
 * A file that is open for positional reads. Reads see all earlier writes, through any handle.
 *
 * <p>Threading: thread-safe. Closing the file makes concurrent reads fail with an {@link IOException}.
 */
public interface ReadableFile extends Closeable {
    /**
     * Reads {@code length} bytes from {@code position}, or fewer if the file ends before.
     *
     * @return the number of bytes read; 0 at or after the end of the file
     */
    int read(long position, byte[] target, int offset, int length) throws IOException;

    /** Returns the file's current length in bytes. */
    long size() throws IOException;

    /** Closes the file. Idempotent. */
    @Override
    void close() throws IOException;
}
