package io.blockdb.io;

/**
 * A file whose reads bypass caches, so that they return what is really on the disk.
 *
 * <p>Threading: one thread at a time.
 */
public interface UncachedFile extends ReadableFile {
    /** Whether reads really go to the disk. False if the file system does not allow it, and reads are normal ones. */
    boolean isDirect();

    /**
     * Forgets what was read ahead, and frees its memory. The next direct read goes to the disk, and fails if the file
     * has lost its name.
     */
    default void dropWindow() {}
}
