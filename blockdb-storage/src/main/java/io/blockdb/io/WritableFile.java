package io.blockdb.io;

import java.io.Closeable;
import java.io.IOException;

/**
 * A file that is open for positional writes.
 *
 * <p>Threading: not thread-safe, except that {@link #sync} may run concurrently with {@link #write}. A sync covers the
 * writes that returned before it was called.
 */
public interface WritableFile extends Closeable {
    /**
     * Writes all {@code length} bytes at {@code position}, which may be after the end of the file; the gap is filled
     * with zeros.
     */
    void write(long position, byte[] source, int offset, int length) throws IOException;

    /** Truncates the file to {@code size} bytes. */
    void truncate(long size) throws IOException;

    /**
     * Makes the file's content and length durable (fsync). A failed sync must not be retried, because the retry could
     * succeed although data was lost.
     */
    void sync() throws IOException;

    /** Returns the file's current length in bytes. */
    long size() throws IOException;

    /** Closes the file without syncing it. Idempotent. */
    @Override
    void close() throws IOException;
}
