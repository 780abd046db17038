package io.blockdb.manifest;

import io.blockdb.base.LedgerId;
import io.blockdb.base.LedgerPoint;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * One version of the index on disk, like LevelDB's Version: the live SSTables by level, and the ledger point up to
 * which they contain all entries. Each edit creates a new version.
 *
 * <p>Invariants of every version:
 * <ol>
 *   <li>Level 0 contains the flushed files, newest first by largest sequence. They may overlap.
 *   <li>In each level from 1 on, the files are sorted by key and do not overlap. So all revisions of a key in a level
 *       are in one file, and a lookup opens at most one file of the level. The disadvantage is that the revisions of
 *       one key cannot be split between files, however many there are.
 *   <li>For each key, the revisions in a file of level 0 are newer than those in later files of level 0, and the
 *       revisions in a level are newer than those in the levels below. So a read searches level 0 in order and then the
 *       levels below, and the first revision at or below its sequence is the right one. Flushes and compactions must
 *       ensure this invariant, because it cannot be checked with key ranges. The constructor checks the other two.
 * </ol>
 *
 * <p>Threading: immutable.
 */
public final class IndexVersion {
    /**
     * The number of levels. The last level has no size limit. With the default settings, the second-to-last level has a
     * target size of 2.5 TB.
     */
    public static final int LEVELS = 7;

    private static final Comparator<SstableInfo> NEWEST_FIRST =
            Comparator.comparingLong(SstableInfo::largestSequence).reversed();
    private static final Comparator<SstableInfo> BY_KEY =
            (a, b) -> Arrays.compareUnsigned(a.smallestKey(), b.smallestKey());

    private final long number;
    private final List<List<SstableInfo>> levels;
    private final long[] levelBytes;
    private final @Nullable LedgerId ledgerId;
    private final long totalBytes;
    private final @Nullable LedgerPoint reached;
    private final long nextFileNumber;
    private final long erasuresDoneThrough;
    private final @Nullable ExpiryIndex expiries;
    private final boolean allowsCodedSstables;

    /**
     * Creates a version with these files, which may be given in any order.
     *
     * @throws IllegalArgumentException if the files or numbers violate an invariant
     */
    IndexVersion(
            long number,
            Collection<SstableInfo> files,
            @Nullable LedgerId ledgerId,
            @Nullable LedgerPoint reached,
            long nextFileNumber,
            long erasuresDoneThrough,
            @Nullable ExpiryIndex expiries,
            boolean allowsCodedSstables) {
        this.allowsCodedSstables = allowsCodedSstables;
        this.expiries = expiries;
        this.number = number;
        this.ledgerId = ledgerId;
        this.reached = reached;
        this.nextFileNumber = nextFileNumber;
        this.erasuresDoneThrough = erasuresDoneThrough;
        this.levels = byLevel(files);
        this.levelBytes = new long[LEVELS];
        for (int level = 0; level < LEVELS; level++) {
            for (SstableInfo file : levels.get(level)) {
                levelBytes[level] += file.fileSize();
            }
        }
        this.totalBytes = Arrays.stream(levelBytes).sum();
        if (number < 0 || nextFileNumber < 1 || erasuresDoneThrough < 0) {
            throw new IllegalArgumentException("version " + number + ": next file number " + nextFileNumber
                    + ", erasures done through " + erasuresDoneThrough);
        }
        if ((ledgerId == null) != (reached == null)) {
            throw new IllegalArgumentException("ledger " + ledgerId + " is reached at " + reached);
        }
        requireNumbers();
        requireOrder();
    }

    private static List<List<SstableInfo>> byLevel(Collection<SstableInfo> files) {
        List<List<SstableInfo>> levels = new ArrayList<>(LEVELS);
        for (int level = 0; level < LEVELS; level++) {
            int wanted = level;
            levels.add(files.stream()
                    .filter(file -> file.level() == wanted)
                    .sorted(level == 0 ? NEWEST_FIRST : BY_KEY)
                    .toList());
        }
        return List.copyOf(levels);
    }

    private void requireNumbers() {
        Set<Long> numbers = new HashSet<>();
        for (SstableInfo file : files()) {
            if (file.fileNumber() >= nextFileNumber) {
                throw new IllegalArgumentException(file + ": the next file number is " + nextFileNumber);
            }
            if (!numbers.add(file.fileNumber())) {
                throw new IllegalArgumentException(file + ": there is another file with this number");
            }
        }
    }

    private void requireOrder() {
        for (int level = 0; level < LEVELS; level++) {
            List<SstableInfo> files = levels.get(level);
            for (int i = 1; i < files.size(); i++) {
                SstableInfo before = files.get(i - 1);
                SstableInfo file = files.get(i);
                if (level == 0
                        ? before.largestSequence() == file.largestSequence()
                        : Arrays.compareUnsigned(before.largestKey(), file.smallestKey()) >= 0) {
                    throw new IllegalArgumentException(file + " overlaps " + before);
                }
            }
        }
    }

    /**
     * Returns version 0, which stands for an index without a manifest: it has no files, covers no part of the ledger,
     * and numbers its files from 1.
     */
    public static IndexVersion empty() {
        return new IndexVersion(0, List.of(), null, null, 1, 0, null, false);
    }

    // ---- Content

    /** Number of the version, which increases with each edit; 0 only in {@link #empty}. */
    public long number() {
        return number;
    }

    /** The files of a level, in an immutable list. Level 0 is sorted with the newest first, the others by key. */
    public List<SstableInfo> level(int level) {
        return levels.get(level);
    }

    /** All files, level by level. */
    public List<SstableInfo> files() {
        List<SstableInfo> all = new ArrayList<>();
        levels.forEach(all::addAll);
        return all;
    }

    /** Returns the id of the ledger from which the SSTables were derived; null exactly if {@link #reached} is null. */
    public @Nullable LedgerId ledgerId() {
        return ledgerId;
    }

    /**
     * Returns the index's watermark: the SSTables contain every entry before this ledger point, and none after it. Null
     * if the index has not recorded a point yet.
     */
    public @Nullable LedgerPoint reached() {
        return reached;
    }

    /** Returns a file number that is greater than that of every SSTable that is or was live. */
    public long nextFileNumber() {
        return nextFileNumber;
    }

    /** Returns the sequence below which every entry of {@code _erasures} has been carried out on disk. */
    public long erasuresDoneThrough() {
        return erasuresDoneThrough;
    }

    /**
     * Returns the index of the expiry times in the SSTables, or null if it is unknown, as in a manifest of format
     * version 1. The caller must not modify it.
     */
    public @Nullable ExpiryIndex expiries() {
        return totalBytes == 0 ? new ExpiryIndex() : expiries;
    }

    /**
     * Returns whether the index may have SSTables of version 2, with coded values. Its manifest then has version 3,
     * which makes BlockDB 0.6 and older releases rebuild the index.
     */
    public boolean allowsCodedSstables() {
        return allowsCodedSstables;
    }

    /** Sum of the file sizes of a level, in bytes. */
    public long totalBytes(int level) {
        return levelBytes[level];
    }

    /** Sum of all file sizes, in bytes. */
    public long totalBytes() {
        return totalBytes;
    }

    /**
     * The only file of a level that may contain the key, or null. Uses a binary search and allocates nothing.
     *
     * @param level at least 1; for level 0, call {@link SstableInfo#covers} for each file
     */
    public @Nullable SstableInfo fileFor(int level, byte[] indexKey) {
        if (level < 1) {
            throw new IllegalArgumentException("level " + level + " is not sorted by key");
        }
        List<SstableInfo> files = levels.get(level);
        int at = firstEndingAtOrAfter(files, indexKey);
        if (at == files.size()) {
            return null;
        }
        SstableInfo file = files.get(at);
        return Arrays.compareUnsigned(file.smallestKey(), indexKey) <= 0 ? file : null;
    }

    /** Returns the files of a level whose key ranges overlap {@code [from, to]}, in the level's order. */
    public List<SstableInfo> overlapping(int level, byte[] from, byte[] to) {
        List<SstableInfo> files = levels.get(level);
        if (files.isEmpty()) {
            return files;
        }
        if (level == 0) {
            return files.stream().filter(file -> file.overlaps(from, to)).toList();
        }
        int first = firstEndingAtOrAfter(files, from);
        int end = first;
        while (end < files.size() && files.get(end).overlaps(from, to)) {
            end++;
        }
        return files.subList(first, end);
    }

    private static int firstEndingAtOrAfter(List<SstableInfo> files, byte[] indexKey) {
        int low = 0;
        int high = files.size();
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (Arrays.compareUnsigned(files.get(middle).largestKey(), indexKey) < 0) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    // ---- Edits

    /**
     * Returns the first version of an index, which has no files. It is written to disk before the first SSTable, so
     * that an SSTable without a manifest always means that the manifest was lost.
     */
    public static IndexVersion begun() {
        return new IndexVersion(1, List.of(), null, null, 1, 0, null, false);
    }

    /**
     * Returns the version after a flush. Its {@link #expiries} are unknown until {@link #withExpiries} sets them.
     *
     * @param added the new level-0 files, with all entries between {@link #reached} and the new point; empty if there
     *     are none
     * @param ledger the id of the ledger from which the files were derived
     * @param newReached the new watermark, which must not be before {@link #reached}
     */
    public IndexVersion afterFlush(Collection<SstableInfo> added, LedgerId ledger, LedgerPoint newReached) {
        if (ledgerId != null && !ledger.equals(ledgerId)) {
            throw new IllegalArgumentException(
                    "an index of ledger " + ledgerId + " cannot contain entries of ledger " + ledger);
        }
        if (reached != null && newReached.blocks() < reached.blocks()) {
            throw new IllegalArgumentException(
                    "reached goes back from block " + reached.blocks() + " to " + newReached.blocks());
        }
        for (SstableInfo file : added) {
            if (file.level() != 0) {
                throw new IllegalArgumentException(file + ": flushed files belong to level 0");
            }
        }
        List<SstableInfo> files = files();
        files.addAll(added);
        return new IndexVersion(
                number + 1,
                files,
                ledger,
                newReached,
                nextNumberAfter(added),
                erasuresDoneThrough,
                null,
                allowsCodedSstables);
    }

    /**
     * Returns the version after a compaction or trivial move, in which {@code added} replaces {@code removed}. Both
     * must have the same entries.
     *
     * @throws IllegalArgumentException if a removed file is not in this version, or the numbers of entries differ
     */
    public IndexVersion afterCompaction(Collection<SstableInfo> removed, Collection<SstableInfo> added) {
        Set<SstableInfo> gone = new HashSet<>(removed);
        List<SstableInfo> files = files();
        files.removeIf(gone::remove);
        if (!gone.isEmpty()) {
            throw new IllegalArgumentException("not in version " + number + ": " + gone);
        }
        if (entries(removed) != entries(added)) {
            throw new IllegalArgumentException(entries(removed) + " entries would be replaced by " + entries(added));
        }
        files.addAll(added);
        return new IndexVersion(
                number + 1,
                files,
                ledgerId,
                reached,
                nextNumberAfter(added),
                erasuresDoneThrough,
                expiries,
                allowsCodedSstables);
    }

    /**
     * Returns the version after erased entries were removed from one SSTable, which happens only in a secondary index.
     *
     * @param file a file of this version
     * @param left the file's replacement in the same level; empty if no entry remains
     */
    public IndexVersion afterErasing(SstableInfo file, List<SstableInfo> left) {
        List<SstableInfo> files = files();
        if (!files.remove(file) || entries(left) >= file.entries()) {
            throw new IllegalArgumentException(file + " cannot be replaced by " + left);
        }
        assert left.stream().allMatch(rest -> rest.level() == file.level()) : file + " becomes " + left;
        files.addAll(left);
        return new IndexVersion(
                number + 1,
                files,
                ledgerId,
                reached,
                nextNumberAfter(left),
                erasuresDoneThrough,
                expiries,
                allowsCodedSstables);
    }

    /**
     * Returns the version that replaces a corrupt index: it has no files. It keeps the watermark, as evidence of how
     * far the ledger was synced. The next open sees that entries are missing, and rebuilds the index.
     */
    public IndexVersion givenUp() {
        return new IndexVersion(
                number + 1,
                List.of(),
                ledgerId,
                reached,
                nextFileNumber,
                erasuresDoneThrough,
                null,
                allowsCodedSstables);
    }

    /**
     * Returns the version that records further erasures as carried out on disk.
     *
     * @param ledger the id of the ledger that contains the erasures
     * @param begin the first point of the ledger, which becomes the watermark if the index has none yet
     * @param through the sequence below which every erasure has been carried out; not less than
     *     {@link #erasuresDoneThrough}
     */
    public IndexVersion afterErasures(LedgerId ledger, LedgerPoint begin, long through) {
        if ((ledgerId != null && !ledger.equals(ledgerId)) || through < erasuresDoneThrough) {
            throw new IllegalArgumentException("an index of ledger " + ledgerId + ", erasures done through "
                    + erasuresDoneThrough + ", cannot record those of ledger " + ledger + " through " + through);
        }
        return new IndexVersion(
                number + 1,
                files(),
                ledger,
                reached == null ? begin : reached,
                nextFileNumber,
                through,
                expiries,
                allowsCodedSstables);
    }

    /**
     * Returns the version for a copy of the database. No erasure counts as carried out in it, because the copied ledger
     * may still contain erased values.
     */
    public IndexVersion withoutErasures() {
        return new IndexVersion(number, files(), ledgerId, reached, nextFileNumber, 0, expiries, allowsCodedSstables);
    }

    /** Returns the next version, with an expiry index that covers all its SSTables. */
    public IndexVersion withExpiries(ExpiryIndex all) {
        return new IndexVersion(
                number + 1, files(), ledgerId, reached, nextFileNumber, erasuresDoneThrough, all, allowsCodedSstables);
    }

    /** Returns the next version, which {@link #allowsCodedSstables}, or this one if it already does. */
    public IndexVersion allowingCodedSstables() {
        return allowsCodedSstables
                ? this
                : new IndexVersion(
                        number + 1, files(), ledgerId, reached, nextFileNumber, erasuresDoneThrough, expiries, true);
    }

    private static long entries(Collection<SstableInfo> files) {
        return files.stream().mapToLong(SstableInfo::entries).sum();
    }

    private long nextNumberAfter(Collection<SstableInfo> added) {
        long next = nextFileNumber;
        for (SstableInfo file : added) {
            next = Math.max(next, file.fileNumber() + 1);
        }
        return next;
    }

    @Override
    public String toString() {
        StringBuilder text = new StringBuilder("version ").append(number).append(", files by level");
        for (List<SstableInfo> level : levels) {
            text.append(' ').append(level.size());
        }
        return text.append(", reached ").append(reached).toString();
    }
}
