package io.blockdb.db.verify;

import java.io.IOException;

/**
 * Receives the number of bytes that a verification has read, and may block to limit its speed.
 *
 * <p>Threading: an instance that limits the speed must be thread-safe. One that reports progress is called only by the
 * verifying thread.
 */
@FunctionalInterface
interface ReadThrottle {
    /** A throttle that never blocks. */
    ReadThrottle FREE = bytes -> {};

    /** Called after {@code bytes} bytes were read. */
    void read(long bytes) throws IOException;
}
