package io.blockdb.sstable;

/**
 * Settings for writing an SSTable. Readers do not need them, so a database can have files with different settings.
 *
 * @param pageSize target size of a raw page in bytes, 64 to 1 MiB. A page has at least one entry, so it can be larger
 * @param restartInterval number of entries from one complete key to the next, 1 to 1,024. A larger interval saves
 *     space, a smaller one makes searches faster
 * @param filterBitsPerKey bits of the filter for each distinct key: 4 to 32. With 12, about 0.5 % of absent keys pass
 *     the filter
 * @param compress whether to compress pages with LZ4 if that saves an eighth
 */
public record SstableOptions(int pageSize, int restartInterval, int filterBitsPerKey, boolean compress) {
    /** Pages of 4 KiB, a restart every 16 entries, 12 filter bits for each key, compressed. */
    public static final SstableOptions DEFAULT = new SstableOptions(4096, 16, 12, true);

    /**
     * The options for level 0. A get probes the Bloom filter of every level-0 file, so these filters get more bits, for
     * a false positive rate of about 0.01 %.
     */
    private static final SstableOptions FLUSHED = new SstableOptions(4096, 16, 24, true);

    /**
     * The options for level 1. The level's size is bounded, so a Bloom filter with only 0.1 % false positives costs
     * little memory even in a large index.
     */
    private static final SstableOptions LEVEL_1 = new SstableOptions(4096, 16, 16, true);

    /**
     * The options for level 2 and deeper, which are much larger than the page cache. Longer pages compress better, and
     * need fewer index pages.
     */
    private static final SstableOptions DEEP = new SstableOptions(8192, 16, 12, true);

    /**
     * Checks the ranges.
     *
     * @throws IllegalArgumentException if a value is out of range
     */
    public SstableOptions {
        requireRange("page size", pageSize, 64, 1 << 20);
        requireRange("restart interval", restartInterval, 1, 1024);
        requireRange("filter bits per key", filterBitsPerKey, 4, 32);
    }

    /** Returns the options for a new SSTable in a level of the primary index. */
    public static SstableOptions ofLevel(int level) {
        return level == 0 ? FLUSHED : level == 1 ? LEVEL_1 : DEEP;
    }

    private static void requireRange(String what, int value, int least, int most) {
        if (value < least || value > most) {
            throw new IllegalArgumentException(what + " must be " + least + " to " + most + ", but is " + value);
        }
    }
}
