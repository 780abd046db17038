package io.blockdb.compaction;

/**
 * Settings that decide when and how levels are compacted. Sizes are in bytes.
 *
 * @param level0Threshold number of SSTables in level 0 that starts a compaction, at least 1
 * @param sstableSize approximate size of an SSTable, at least 1
 */
public record CompactionOptions(int level0Threshold, long sstableSize) {
    /** The target size of level 1, in full-size SSTables. */
    private static final int LEVEL_1_SSTABLES = 4;

    /** Growth factor from one level to the next. */
    private static final int LEVEL_GROWTH = 10;

    /**
     * The soft limit on the input of one compaction, in full-size SSTables, so that it takes seconds and not minutes.
     */
    private static final int INPUT_SSTABLES_MAX = 25;

    /**
     * The maximum overlap of one output file with the level below it, in full-size SSTables. It bounds the cost of
     * compacting that file later.
     */
    private static final int GRANDPARENT_SSTABLES_MAX = 10;

    /**
     * An SSTable counts as small below the full size divided by this. Small SSTables are merged instead of being moved.
     */
    private static final int SMALL_DIVISOR = 8;

    /**
     * Checks the ranges.
     *
     * @throws IllegalArgumentException if a value is out of range
     */
    public CompactionOptions {
        if (level0Threshold < 1 || sstableSize < 1) {
            throw new IllegalArgumentException("a compaction starts at " + level0Threshold
                    + " files of level 0 and creates files of " + sstableSize + " bytes: both must be at least 1");
        }
    }

    /**
     * Returns the number of level-0 files at which their compaction takes priority over deeper levels, and write
     * throttling begins.
     */
    int level0Urgent() {
        return 4 * level0Threshold;
    }

    /** Returns the number of level-0 files at which writes stall, because a read must search all of them. */
    public int level0Max() {
        return 3 * level0Urgent();
    }

    /** Returns the target size in bytes of level 1 or a deeper level. */
    long levelBytesMax(int level) {
        long bytes = saturated(sstableSize, LEVEL_1_SSTABLES);
        for (int i = 1; i < level; i++) {
            bytes = saturated(bytes, LEVEL_GROWTH);
        }
        return bytes;
    }

    long inputBytesMax() {
        return saturated(sstableSize, INPUT_SSTABLES_MAX);
    }

    long grandparentBytesMax() {
        return saturated(sstableSize, GRANDPARENT_SSTABLES_MAX);
    }

    boolean isSmall(long fileSize) {
        return fileSize < sstableSize / SMALL_DIVISOR;
    }

    private static long saturated(long bytes, int factor) {
        return bytes > Long.MAX_VALUE / factor ? Long.MAX_VALUE : bytes * factor;
    }
}
