package io.blockdb.io;

/**
 * A file whose reads bypass the page cache, so that they return what is really on disk.
 *
 * <p>Threading: not thread-safe.
 */
public interface UncachedFile extends ReadableFile {
    /**
     * Returns whether reads really use direct I/O. False if the file system does not allow that, so that reads go
     * through the page cache.
     */
    boolean isDirect();

    /**
     * Discards the read-ahead buffer and releases its memory. The next direct read goes to the disk, and fails if the
     * file has since been deleted or replaced.
     */
    default void dropWindow() {}
}
