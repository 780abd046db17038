package io.blockdb.compaction;

import io.blockdb.manifest.SstableInfo;
import java.util.Arrays;
import java.util.List;

/**
 * A range of keys, inclusive: the smallest range that contains the keys of some files.
 *
 * @param from the smallest index key; must not be modified
 * @param to the largest index key; must not be modified
 */
record CompactionRange(byte[] from, byte[] to) {
    static CompactionRange of(SstableInfo file) {
        return new CompactionRange(file.smallestKey(), file.largestKey());
    }

    /** The range of at least one file. */
    static CompactionRange of(List<SstableInfo> files) {
        CompactionRange range = of(files.get(0));
        for (SstableInfo file : files) {
            range = range.with(file);
        }
        return range;
    }

    /** This range, extended by the range of a file. */
    CompactionRange with(SstableInfo file) {
        return new CompactionRange(
                Arrays.compareUnsigned(file.smallestKey(), from) < 0 ? file.smallestKey() : from,
                Arrays.compareUnsigned(file.largestKey(), to) > 0 ? file.largestKey() : to);
    }

    boolean overlaps(SstableInfo file) {
        return file.overlaps(from, to);
    }
}
