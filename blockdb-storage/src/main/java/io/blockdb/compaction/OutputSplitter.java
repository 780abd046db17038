package io.blockdb.compaction;

import io.blockdb.manifest.SstableInfo;
import java.util.Arrays;
import java.util.List;

/**
 * Decides where the output files of a compaction end. An output ends at the full size, or when it overlaps too many
 * bytes of grandparents (the files one level below the output level). An output may also end early, at the end of a
 * grandparent. That keeps two outputs from overlapping the same grandparent, which their compactions would rewrite
 * twice.
 *
 * <p>Threading: not thread-safe.
 */
final class OutputSplitter {
    /** An output may end early, at the end of a grandparent, once it has the full size divided by this. */
    private static final int ALIGNED_DIVISOR = 3;

    private final CompactionOptions options;
    private final List<SstableInfo> grandparents;
    /** The position of the first grandparent that does not end before the current key. */
    private int next;

    /** The total size in bytes of the grandparents that end within the current output's key range. */
    private long overlapBytes;

    /**
     * Creates a splitter for one compaction.
     *
     * @param grandparents the overlapping files one level below the output level, disjoint and sorted by key
     */
    OutputSplitter(CompactionOptions options, List<SstableInfo> grandparents) {
        this.options = options;
        this.grandparents = grandparents;
    }

    /**
     * Returns whether a new output file must begin with {@code key[0, length)}. Keys must be passed in ascending order.
     *
     * @param outputBytes the size of the current output; 0 if it has no entry
     */
    boolean splitsBefore(byte[] key, int length, long outputBytes) {
        boolean aligned = false;
        while (next < grandparents.size() && endsBefore(grandparents.get(next), key, length)) {
            overlapBytes += grandparents.get(next++).fileSize();
            aligned = true;
        }
        long enough = aligned ? options.sstableSize() / ALIGNED_DIVISOR : options.sstableSize();
        boolean splits = outputBytes > 0 && (outputBytes >= enough || overlapBytes > options.grandparentBytesMax());
        if (splits || outputBytes == 0) {
            overlapBytes = 0;
        }
        return splits;
    }

    private static boolean endsBefore(SstableInfo file, byte[] key, int length) {
        byte[] largest = file.largestKey();
        return Arrays.compareUnsigned(largest, 0, largest.length, key, 0, length) < 0;
    }
}
