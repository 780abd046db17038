package io.blockdb.compaction;

import io.blockdb.manifest.SstableInfo;
import java.util.Arrays;
import java.util.List;

/**
 * Measures how much an output overlaps the level below it, in bytes, while the output is written in key order.
 *
 * <p>Threading: one thread at a time.
 */
final class GrandparentOverlapTracker {
    private final List<SstableInfo> grandparents;
    /** The first grandparent that does not end before the current key. */
    private int next;

    private long met;
    private boolean begun;

    /** Creates a meter for these files, which must be disjoint and sorted by key. */
    GrandparentOverlapTracker(List<SstableInfo> grandparents) {
        this.grandparents = grandparents;
    }

    /** Starts a new output with the next key. */
    void beginFile() {
        begun = false;
        met = 0;
    }

    /**
     * Moves to {@code key[0, length)}, which must not be less than the previous keys.
     *
     * @return total size of the grandparents that the output has passed, in bytes
     */
    long moveTo(byte[] key, int length) {
        while (next < grandparents.size() && endsBefore(grandparents.get(next), key, length)) {
            if (begun) {
                met += grandparents.get(next).fileSize();
            }
            next++;
        }
        begun = true;
        return met;
    }

    private static boolean endsBefore(SstableInfo file, byte[] key, int length) {
        byte[] largest = file.largestKey();
        return Arrays.compareUnsigned(largest, 0, largest.length, key, 0, length) < 0;
    }
}
