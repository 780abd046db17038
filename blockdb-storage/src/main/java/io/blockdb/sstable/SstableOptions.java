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
     * For level 0. A read asks the filters of all its files, so each lets only about 0.01 % of the absent keys pass.
     */
    private static final SstableOptions FLUSHED = new SstableOptions(4096, 16, 24, true);

    /** For level 1. Its size is bounded, so a filter that lets only 0.1 % pass costs a large index little memory. */
    private static final SstableOptions LEVEL_1 = new SstableOptions(4096, 16, 16, true);

    /**
     * For the levels from 2 on, which are much larger than the cache. Longer pages compress better, and need fewer
     * index pages.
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

    /** The options for a new file in a level of the index of keys. */
    public static SstableOptions ofLevel(int level) {
        return level == 0 ? FLUSHED : level == 1 ? LEVEL_1 : DEEP;
    }

    private static void requireRange(String what, int value, int least, int most) {
        if (value < least || value > most) {
            throw new IllegalArgumentException(what + " must be " + least + " to " + most + ", but is " + value);
        }
    }
}
