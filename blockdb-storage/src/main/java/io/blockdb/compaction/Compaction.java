package io.blockdb.compaction;

import io.blockdb.manifest.IndexVersion;
import io.blockdb.manifest.SstableInfo;
import java.util.ArrayList;
import java.util.List;

/**
 * The plan of one compaction, which moves SSTables from one level to the next and merges them with the overlapping
 * SSTables there.
 *
 * @param level the source level
 * @param upper the input files of the source level, at least one
 * @param lower the files of the next level whose key ranges overlap those of {@code upper}
 * @param grandparents the files of the level below {@link #outputLevel} that overlap the inputs. The outputs will have
 *     to be merged with them later
 * @param isTrivialMove whether the files can change their level without being rewritten, because those in {@code upper}
 *     are disjoint and {@code lower} is empty
 */
public record Compaction(
        int level,
        List<SstableInfo> upper,
        List<SstableInfo> lower,
        List<SstableInfo> grandparents,
        boolean isTrivialMove) {

    /** Makes immutable copies of the lists. */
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

    /** Returns all input files: those of the source level, followed by those of the next level. */
    public List<SstableInfo> inputs() {
        List<SstableInfo> inputs = new ArrayList<>(upper);
        inputs.addAll(lower);
        return inputs;
    }

    /** Sum of the sizes of {@link #inputs}. */
    public long inputBytes() {
        return bytes(upper) + bytes(lower);
    }

    /** Sum of the entries of {@link #inputs}. */
    public long inputEntries() {
        return entries(upper) + entries(lower);
    }

    static long entries(List<SstableInfo> files) {
        return files.stream().mapToLong(SstableInfo::entries).sum();
    }

    static long bytes(List<SstableInfo> files) {
        long sum = 0;
        for (SstableInfo file : files) {
            sum += file.fileSize();
        }
        return sum;
    }

    /** Returns the result of a trivial move: the input files, relabelled with the next level. */
    public List<SstableInfo> moved() {
        if (!isTrivialMove) {
            throw new IllegalStateException("the files of this compaction must be merged, not moved");
        }
        return upper.stream().map(file -> file.movedTo(outputLevel())).toList();
    }

    /**
     * Returns the version in which this compaction's inputs are replaced by its outputs.
     *
     * @param version the version for which the compaction was picked, or a later one after further flushes
     * @param outputs the files written by {@link CompactionJob}, or the result of {@link #moved}
     */
    public IndexVersion applyTo(IndexVersion version, List<SstableInfo> outputs) {
        return version.afterCompaction(inputs(), outputs);
    }
}
