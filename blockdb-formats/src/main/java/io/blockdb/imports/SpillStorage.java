package io.blockdb.imports;

import java.io.IOException;
import java.nio.LongBuffer;

/** Provides off-heap memory for the key hashes that a dry run tracks, once they exceed their heap budget. */
public interface SpillStorage {
    /**
     * Allocates a zero-filled buffer, which is released when it becomes unreachable.
     *
     * @throws IOException if there is not enough space
     */
    LongBuffer allocate(int bytes) throws IOException;
}
