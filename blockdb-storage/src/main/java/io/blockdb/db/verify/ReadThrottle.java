package io.blockdb.db.verify;

import java.io.IOException;

/**
 * Receives the number of bytes read, and may block to slow down the reader. Threading: any thread, unless stated
 * otherwise.
 */
@FunctionalInterface
interface ReadThrottle {
    /** No speed limit. */
    ReadThrottle FREE = bytes -> {};

    /** Called after {@code bytes} bytes were read. */
    void read(long bytes) throws IOException;
}
