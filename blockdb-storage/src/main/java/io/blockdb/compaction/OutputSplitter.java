package io.blockdb.compaction;

import io.blockdb.manifest.SstableInfo;
import java.util.Arrays;
import java.util.List;

/**
 * Decides where the outputs of a compaction end. An output ends at the full size, or when it overlaps too many bytes of
 * the grandparents. It ends earlier where a grandparent ends. Otherwise two outputs would overlap one grandparent, and
 * their compactions would rewrite it twice.
 *
 * <p>Threading: one thread at a time.
 */
final class OutputSplitter {
    /** An output may end with a grandparent once it has this fraction of the full size. */
    private static final int ALIGNED_PART = 3;

    private final CompactionOptions options;
    private final List<SstableInfo> grandparents;
    /** The first grandparent that does not end before the current key. */
    private int next;

    /** Total size of the grandparents that the current output has passed, in bytes. */
    private long passed;

    /** @param grandparents disjoint and sorted by key */
    OutputSplitter(CompactionOptions options, List<SstableInfo> grandparents) {
        this.options = options;
        this.grandparents = grandparents;
    }

    /**
     * Whether {@code key[0, length)} begins a new output. It must not be less than the previous keys.
     *
     * @param outputBytes the size of the current output; 0 if it has no entry
     */
    boolean splitsBefore(byte[] key, int length, long outputBytes) {
        boolean aligned = false;
        while (next < grandparents.size() && endsBefore(grandparents.get(next), key, length)) {
            passed += grandparents.get(next++).fileSize();
            aligned = true;
        }
        long enough = aligned ? options.sstableSize() / ALIGNED_PART : options.sstableSize();
        boolean splits = outputBytes > 0 && (outputBytes >= enough || passed > options.grandparentBytesMax());
        if (splits || outputBytes == 0) {
            passed = 0;
        }
        return splits;
    }

    private static boolean endsBefore(SstableInfo file, byte[] key, int length) {
        byte[] largest = file.largestKey();
        return Arrays.compareUnsigned(largest, 0, largest.length, key, 0, length) < 0;
    }
}
