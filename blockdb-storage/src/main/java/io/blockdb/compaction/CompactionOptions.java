package io.blockdb.compaction;

/**
 * Settings that decide when and how levels are compacted. Sizes are in bytes.
 *
 * @param level0Threshold number of SSTables in level 0 that starts a compaction, at least 1
 * @param sstableSize approximate size of an SSTable, at least 1
 */
public record CompactionOptions(int level0Threshold, long sstableSize) {
    /** Maximum size of level 1, in full SSTables. */
    private static final int LEVEL_1_SSTABLES = 4;

    /** Growth factor from one level to the next. */
    private static final int LEVEL_GROWTH = 10;

    /** Maximum input of a compaction in full SSTables, if possible, so that it takes seconds and not minutes. */
    private static final int INPUT_SSTABLES_MAX = 25;

    /**
     * Maximum overlap of an output with the level below it, in full SSTables. It limits the later compaction of the
     * output.
     */
    private static final int GRANDPARENT_SSTABLES_MAX = 10;

    /** An SSTable below this fraction of the full size is small. Small SSTables are merged instead of moved. */
    private static final int SMALL_PART = 8;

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

    /** With this many files, level 0 goes before deeper work, and writers begin to be slowed. */
    int level0Urgent() {
        return 4 * level0Threshold;
    }

    /** Writers stop when level 0 has this many files, because a read must search all of them. */
    public int level0Max() {
        return 3 * level0Urgent();
    }

    /** Target size of a level from 1 on, in bytes. */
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
        return fileSize < sstableSize / SMALL_PART;
    }

    private static long saturated(long bytes, int factor) {
        return bytes > Long.MAX_VALUE / factor ? Long.MAX_VALUE : bytes * factor;
    }
}
