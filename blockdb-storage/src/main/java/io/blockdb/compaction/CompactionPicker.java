package io.blockdb.compaction;

import io.blockdb.manifest.IndexVersion;
import io.blockdb.manifest.SstableInfo;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the next compaction, using levelled compaction: level 0 has a limit on its number of files, and each deeper
 * level has a target size. The deeper level that exceeds its target most is compacted first. Level 0 accumulates files
 * meanwhile, because each of its compactions rewrites level 1. Once it has so many that writes are throttled, it takes
 * priority.
 *
 * <p>Every choice follows these rules:
 * <ol>
 *   <li>A level-0 file is compacted only together with every older overlapping level-0 file, and with all level-1 files
 *       that overlap their key range. So the newer revisions of a key always stay above the older ones.
 *   <li>Files that overlap neither an older level-0 file nor the next level are moved without being rewritten (a
 *       trivial move). So data that is inserted in key order is written only once. Small files are merged instead,
 *       because otherwise their number would keep growing.
 *   <li>A compaction reads at most 25 full-size files, unless a single file and its overlap are larger. To keep
 *       overlaps small, an output is ended when it overlaps 10 full-size files of the level below it
 *       ({@link OutputSplitter}), and a file with a larger overlap is not moved trivially.
 *   <li>From level 1 on, the file with the smallest overlap relative to its size is chosen, together with other files
 *       in the same key range.
 * </ol>
 *
 * <p>Choosing files round-robin by key was rejected, because the position must be stored, and it rewrites more data if
 * keys are unevenly distributed.
 *
 * <p>The same version always gives the same choice. Threading: immutable.
 */
public final class CompactionPicker {
    private static final int LAST_LEVEL = IndexVersion.LEVELS - 1;

    /**
     * How many bytes of an early level-0 compaction each read pays for. Compacting that much takes longer than a read
     * loses to the extra level-0 files. But a caller waits for the read, while the compaction runs in the background.
     */
    private static final int BYTES_PER_READ = 256;

    /**
     * The minimum number of reads before level 0 is compacted early. Even the smallest compaction costs several fsyncs.
     */
    private static final int READS_MIN = 100_000;

    /**
     * The multiple of its target size at which a deeper level is compacted first, even if level 0 has so many files
     * that writes are throttled. Otherwise the deeper level could starve.
     */
    private static final int FILL_MAX = 8;

    private final CompactionOptions options;

    public CompactionPicker(CompactionOptions options) {
        this.options = options;
    }

    /** The next compaction, or null if no level exceeds its limit. */
    public @Nullable Compaction pick(IndexVersion version) {
        int fullest = 1;
        for (int level = 2; level < LAST_LEVEL; level++) {
            if (fill(version, level) > fill(version, fullest)) {
                fullest = level;
            }
        }
        boolean urgent = version.level(0).size() >= options.level0Urgent() && fill(version, fullest) < FILL_MAX;
        if (isOver(version, fullest) && !urgent) {
            return pickSorted(version, fullest);
        }
        if (!isOver(version, 0)) {
            return null;
        }
        Compaction compaction = pickLevel0(version);
        // If level 1 is large, shrink it first. Otherwise only a few level-0 files would fit into the compaction that
        // rewrites it.
        boolean tooLarge = Compaction.bytes(compaction.lower()) > options.inputBytesMax() / 3 * 2;
        return tooLarge && isOver(version, 1) ? pickSorted(version, 1) : compaction;
    }

    /**
     * Returns the compaction debt: the bytes that must move down until no level exceeds its limit. A byte counts once
     * for each level that it leaves. Overlapping data that must be rewritten is not counted. The result is 0 if and
     * only if there is nothing to pick.
     */
    public long compactionDebt(IndexVersion version) {
        long debt = 0;
        long arriving = 0;
        for (int level = 0; level < LAST_LEVEL; level++) {
            long bytes = version.totalBytes(level) + arriving;
            if (level == 0) {
                arriving = isOver(version, 0) ? bytes : 0;
            } else {
                arriving = Math.max(0, bytes - options.levelBytesMax(level));
            }
            debt += arriving;
        }
        return debt;
    }

    private boolean isOver(IndexVersion version, int level) {
        return level == 0
                ? version.level(0).size() >= options.level0Threshold()
                : version.totalBytes(level) > options.levelBytesMax(level);
    }

    /** Returns the size of level 1 or a deeper level, as a multiple of its target size. */
    private double fill(IndexVersion version, int level) {
        return (double) version.totalBytes(level) / options.levelBytesMax(level);
    }

    // ---- Level 0

    /**
     * Returns the number of reads of a version after which it pays to compact level 0 early, because each read searches
     * all level-0 files. Returns 0 if it never pays.
     */
    public static long readsWorthCompacting(IndexVersion version) {
        int runs = version.level(0).size() + Math.min(1, version.level(1).size());
        return runs < 2 ? 0 : Math.max(READS_MIN, (version.totalBytes(0) + version.totalBytes(1)) / BYTES_PER_READ);
    }

    /** Picks a compaction of level 0, whether or not it is over its limit. The level must not be empty. */
    public Compaction pickLevel0(IndexVersion version) {
        List<SstableInfo> oldestFirst = new ArrayList<>(version.level(0));
        Collections.reverse(oldestFirst);
        List<SstableInfo> movable = movable(version, oldestFirst);
        if (!movable.isEmpty() && !options.isSmall(Compaction.bytes(movable) / movable.size())) {
            return move(version, 0, movable);
        }
        List<SstableInfo> upper = mergeable(version, oldestFirst);
        if (upper.size() == 1 && movable.contains(upper.get(0))) {
            // The file is small, but there is nothing to merge it with.
            return move(version, 0, upper);
        }
        return merge(version, 0, upper);
    }

    /**
     * Returns the level-0 files that allow a trivial move: they overlap no older level-0 file, nothing in level 1, and
     * not too much of level 2.
     */
    private List<SstableInfo> movable(IndexVersion version, List<SstableInfo> oldestFirst) {
        List<SstableInfo> movable = new ArrayList<>();
        for (int i = 0; i < oldestFirst.size(); i++) {
            SstableInfo file = oldestFirst.get(i);
            CompactionRange range = CompactionRange.of(file);
            boolean alone = oldestFirst.subList(0, i).stream().noneMatch(range::overlaps);
            if (alone && isMovable(version, 0, file)) {
                movable.add(file);
            }
        }
        return movable;
    }

    /**
     * Chooses the level-0 files to merge. Begins with the oldest, and adds, from old to new, each file that is small or
     * overlaps the chosen ones, together with the older files that it overlaps. Stops before the input would exceed its
     * size limit.
     */
    private List<SstableInfo> mergeable(IndexVersion version, List<SstableInfo> oldestFirst) {
        List<SstableInfo> chosen = List.of(oldestFirst.get(0));
        CompactionRange range = CompactionRange.of(chosen);
        for (int newest = 1; newest < oldestFirst.size(); newest++) {
            SstableInfo file = oldestFirst.get(newest);
            if (!range.overlaps(file) && !options.isSmall(file.fileSize())) {
                continue;
            }
            List<SstableInfo> more = closure(oldestFirst.subList(0, newest + 1), range.with(file));
            CompactionRange wider = CompactionRange.of(more);
            long bytes = Compaction.bytes(more) + Compaction.bytes(below(version, 0, wider));
            if (bytes > options.inputBytesMax()) {
                break;
            }
            chosen = more;
            range = wider;
        }
        return chosen;
    }

    /** Returns the files that overlap a key range, directly or through a chain of other overlapping files. */
    private static List<SstableInfo> closure(List<SstableInfo> files, CompactionRange initialRange) {
        CompactionRange range = initialRange;
        List<SstableInfo> inside = List.of();
        while (true) {
            List<SstableInfo> found = files.stream().filter(range::overlaps).toList();
            if (found.size() == inside.size()) {
                return found;
            }
            inside = found;
            range = CompactionRange.of(found);
        }
    }

    // ---- Level 1 and deeper

    private Compaction pickSorted(IndexVersion version, int level) {
        SstableInfo best = null;
        double least = Double.POSITIVE_INFINITY;
        List<SstableInfo> movable = new ArrayList<>();
        long surplus = version.totalBytes(level) - options.levelBytesMax(level);
        for (SstableInfo file : version.level(level)) {
            double ratio = (double) Compaction.bytes(below(version, level, CompactionRange.of(file))) / file.fileSize();
            if (ratio < least) {
                best = file;
                least = ratio;
            }
            if (surplus > 0 && isMovable(version, level, file)) {
                movable.add(file);
                surplus -= file.fileSize();
            }
        }
        if (!movable.isEmpty()) {
            return move(version, level, movable);
        }
        if (best == null) {
            throw new IllegalStateException("level " + level + " is over its size without a file");
        }
        return merge(version, level, widened(version, level, best));
    }

    /**
     * Returns a file together with its neighbours in the same level, if those add no input from the next level and fit
     * the size limit. Otherwise returns the file alone.
     */
    private List<SstableInfo> widened(IndexVersion version, int level, SstableInfo file) {
        List<SstableInfo> lower = below(version, level, CompactionRange.of(file));
        if (lower.isEmpty()) {
            return List.of(file);
        }
        CompactionRange range = CompactionRange.of(lower).with(file);
        List<SstableInfo> upper = version.overlapping(level, range.from(), range.to());
        boolean addsLowerFiles =
                below(version, level, CompactionRange.of(upper)).size() > lower.size();
        boolean tooMuch = Compaction.bytes(upper) + Compaction.bytes(lower) > options.inputBytesMax();
        return addsLowerFiles || tooMuch ? List.of(file) : upper;
    }

    // ---- All levels

    private boolean isMovable(IndexVersion version, int level, SstableInfo file) {
        CompactionRange range = CompactionRange.of(file);
        return below(version, level, range).isEmpty()
                && Compaction.bytes(below(version, level + 1, range)) <= options.grandparentBytesMax();
    }

    /** Returns the files of level {@code level + 1} that overlap a key range; none if {@code level} is the last. */
    private static List<SstableInfo> below(IndexVersion version, int level, CompactionRange range) {
        return level < LAST_LEVEL ? version.overlapping(level + 1, range.from(), range.to()) : List.of();
    }

    private static Compaction move(IndexVersion version, int level, List<SstableInfo> upper) {
        assert leavesNoOlderRevision(version, level, upper) : upper;
        assert upper.stream()
                        .allMatch(file ->
                                below(version, level, CompactionRange.of(file)).isEmpty())
                : upper;
        return new Compaction(level, upper, List.of(), List.of(), true);
    }

    private static Compaction merge(IndexVersion version, int level, List<SstableInfo> upper) {
        assert leavesNoOlderRevision(version, level, upper) : upper;
        CompactionRange range = CompactionRange.of(upper);
        List<SstableInfo> lower = below(version, level, range);
        for (SstableInfo file : lower) {
            range = range.with(file);
        }
        return new Compaction(level, upper, lower, below(version, level + 1, range), false);
    }

    /**
     * Returns whether the files that leave a level include every older file of that level that they overlap. Otherwise
     * a read would find the older revision of a key first. This matters only in level 0, where files overlap.
     */
    private static boolean leavesNoOlderRevision(IndexVersion version, int level, List<SstableInfo> leaving) {
        for (SstableInfo file : leaving) {
            for (SstableInfo other : version.overlapping(level, file.smallestKey(), file.largestKey())) {
                if (other.largestSequence() < file.largestSequence() && !leaving.contains(other)) {
                    return false;
                }
            }
        }
        return true;
    }

    /**
     * An inclusive range of index keys: the smallest range that covers a set of SSTables.
     *
     * @param from the smallest index key; must not be modified
     * @param to the largest index key; must not be modified
     */
    private record CompactionRange(byte[] from, byte[] to) {
        static CompactionRange of(SstableInfo file) {
            return new CompactionRange(file.smallestKey(), file.largestKey());
        }

        /** Returns the smallest range that covers all the files, of which there must be at least one. */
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
}
