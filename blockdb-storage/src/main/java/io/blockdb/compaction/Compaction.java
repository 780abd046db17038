package io.blockdb.compaction;

import io.blockdb.manifest.IndexVersion;
import io.blockdb.manifest.SstableInfo;
import java.util.ArrayList;
import java.util.List;

/**
 * One compaction: moves SSTables of a level to the next level, and merges them with SSTables there.
 *
 * @param level the source level
 * @param upper the files of the source level, at least one
 * @param lower the files of the next level whose key ranges overlap them
 * @param grandparents the files of the level after {@link #outputLevel} whose key ranges overlap these files. The
 *     output will have to be merged with them later
 * @param isTrivialMove whether the files can change their level without being rewritten, because {@code upper} are
 *     disjoint and {@code lower} is empty
 */
public record Compaction(
        int level,
        List<SstableInfo> upper,
        List<SstableInfo> lower,
        List<SstableInfo> grandparents,
        boolean isTrivialMove) {

    /** Copies the lists. */
    public Compaction {
        assert !upper.isEmpty() && isAllIn(level, upper) : upper;
        assert isAllIn(level + 1, lower) : lower;
        assert isAllIn(level + 2, grandparents) : grandparents;
        upper = List.copyOf(upper);
        lower = List.copyOf(lower);
        grandparents = List.copyOf(grandparents);
    }

    private static boolean isAllIn(int level, List<SstableInfo> files) {
        return files.stream().allMatch(file -> file.level() == level);
    }

    /** The level of the output. */
    public int outputLevel() {
        return level + 1;
    }

    /** All input files, upper first. */
    public List<SstableInfo> inputs() {
        List<SstableInfo> inputs = new ArrayList<>(upper);
        inputs.addAll(lower);
        return inputs;
    }

    /** Sum of the sizes of {@link #inputs}. */
    public long inputBytes() {
        return bytes(upper) + bytes(lower);
    }

    static long bytes(List<SstableInfo> files) {
        long sum = 0;
        for (SstableInfo file : files) {
            sum += file.fileSize();
        }
        return sum;
    }

    /** The output of a trivial move: the upper files, in the next level. */
    public List<SstableInfo> moved() {
        if (!isTrivialMove) {
            throw new IllegalStateException("the files of this compaction must be merged, not moved");
        }
        return upper.stream().map(file -> file.movedTo(outputLevel())).toList();
    }

    /**
     * The version after this compaction.
     *
     * @param version the version for which it was picked, or a later one after further flushes
     * @param outputs the files written by {@link CompactionJob}, or {@link #moved}
     */
    public IndexVersion applyTo(IndexVersion version, List<SstableInfo> outputs) {
        return version.afterCompaction(inputs(), outputs);
    }
}
