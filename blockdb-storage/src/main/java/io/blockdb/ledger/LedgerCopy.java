package io.blockdb.ledger;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerId;
import io.blockdb.base.LedgerPoint;
import io.blockdb.base.UnsupportedFormatException;
import io.blockdb.io.FileSystem;
import io.blockdb.io.RandomAccessBytes;
import io.blockdb.io.ReadableFile;
import io.blockdb.io.SequenceSet;
import io.blockdb.io.WritableFile;
import io.blockdb.segments.PackingMark;
import io.blockdb.segments.SegmentFile;
import io.blockdb.segments.SegmentReplacement;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Incrementally copies a ledger up to a given point into another directory, for a snapshot backup. It reads the copy
 * back, and verifies every block, the hash chain, the Merkle roots and the value digests. The source may grow during
 * the copy.
 * <ul>
 *   <li>The target never loses a value. A value that is erased in the source after it was copied stays in the target.
 *   <li>The range that an earlier run copied is verified again, in both source and target. A corrupt segment of the
 *       target is replaced, but only after the whole source has been found intact.
 *   <li>A sealed segment without salted values is never overwritten, so source and target can share it through a hard
 *       link. But one flipped bit then destroys both. So a link is made only if space is short, and never replaces a
 *       file of the target. A later run with enough space replaces the link by a copy.
 *   <li>A compressed segment reads as its original bytes, so either side may have either form. It is copied in
 *       compressed form, and replaces any partial copy in the target, unless the target would lose a value that way.
 *   <li>Values may be erased in the source during the copy. For every missing value, the copy must contain the entry
 *       that erased it.
 *   <li>A segment gets its final name only after it is completely written, synced and verified. After a crash, the next
 *       run resumes from there.
 * </ul>
 *
 * <p>Threading: not thread-safe.
 */
public final class LedgerCopy {
    private static final Logger LOG = LoggerFactory.getLogger(LedgerCopy.class);
    private static final String TEMPORARY = ".tmp";

    private final FileSystem fileSystem;
    private final Path source;
    private final Path target;
    private final LedgerId ledgerId;
    private final boolean link;
    private final long diskReserve;
    private final long headroom;
    private final LongConsumer progress;
    private final SortedMap<Long, File> files = new TreeMap<>();
    private final MissingValueCheck values = new MissingValueCheck();

    /** The number of missing values in each source segment, by segment number, as counted by {@link #checkSource}. */
    private final Map<Long, Long> missingInSource = new HashMap<>();

    /**
     * The numbers of the segments that stay uncompressed in the target for lack of space. Another backup has a hard
     * link to each of these files, so replacing one by a compressed copy would free nothing.
     */
    private final Set<Long> sharedWithBackups = new HashSet<>();

    private boolean targetHasPacked;

    /** How a segment came into the target directory. */
    public enum CopyMode {
        /** The target already had the complete segment. */
        KEPT,
        /** The target's segment is a hard link to the source's file. */
        LINKED,
        /** The segment was copied, either completely or from the end of the part that the target already had. */
        COPIED
    }

    /**
     * A segment of the copy.
     *
     * @param name the segment's path relative to the data directory
     * @param size the segment's logical length in bytes, regardless of compression and space reclamation
     */
    public record File(String name, long size, CopyMode how) {}

    /**
     * The result of a copy.
     *
     * @param files all segments of the copy
     * @param unexplained the sequence numbers of values that were missing or partly overwritten, but that no copied
     *     entry erased. The erasing entry comes after the end of the copy, so the copy must be extended
     * @param erasedKept the number of values that are still in the target although copied entries erased them
     * @param shared the number of segments that are hard links to the source's files, from this run or an earlier one,
     *     or that stay linked to another backup for lack of space
     */
    public record Result(List<File> files, SequenceSet unexplained, long erasedKept, int shared) {}

    /**
     * Prepares a copy, which {@link #run} performs.
     *
     * @param source the ledger directory to copy from
     * @param target the ledger directory to copy to, which must exist
     * @param link whether immutable segments may be hard-linked when space is short
     * @param diskReserve the number of bytes to keep free
     * @param headroom space counts as short if a copy would leave fewer than this many bytes free above the reserve
     * @param progress receives each increment of processed source bytes
     */
    public LedgerCopy(
            FileSystem fileSystem,
            Path source,
            Path target,
            LedgerId ledgerId,
            boolean link,
            long diskReserve,
            long headroom,
            LongConsumer progress) {
        this.fileSystem = fileSystem;
        this.source = source;
        this.target = target;
        this.ledgerId = ledgerId;
        this.link = link;
        this.diskReserve = diskReserve;
        this.headroom = headroom;
        this.progress = progress;
    }

    /**
     * Copies the blocks between two points. On return, the segments and their names are durable, and the target's
     * {@code HEAD} file records {@code through}. A further call from that point extends the copy, and its result covers
     * all calls.
     *
     * @param from the point up to which an earlier run has copied the ledger; the genesis point for an empty target
     * @param through the point up to which to copy, which must be synced in the source
     * @throws DivergedException if the target's blocks differ from the source's, or were copied from other files and
     *     so cannot be continued with the source's bytes
     * @throws CorruptionException if the source is corrupt, or the copy cannot be read back
     * @throws DiskFullException if the disk has too little free space
     */
    public Result run(LedgerPoint from, LedgerPoint through) throws IOException {
        try (SegmentPool pool =
                new SegmentPool(fileSystem, source, 2, through.place().segment())) {
            checkSame(pool, from);
            if (files.isEmpty() && !from.isGenesis()) {
                checkEarlier(pool, from, checkSource(pool, through));
            }
            LedgerPoint point = from;
            long last = through.place().segment();
            for (long number = from.place().segment(); number < last; number++) {
                try (Segment segment = pool.acquire(number)) {
                    point = copy(segment, point, null);
                }
                point = point.movedTo(Segment.beginOf(number + 1));
            }
            try (Segment segment = pool.acquire(last)) {
                copy(segment, point, through);
            }
        }
        fileSystem.syncDirectory(target);
        if (targetHasPacked) {
            PackingMark.PACKED.set(fileSystem, target, true);
        }
        HeadFormat.write(fileSystem, target, through);
        int shared = 0;
        for (long number : files.keySet()) {
            shared += isShared(number) || sharedWithBackups.contains(number) ? 1 : 0;
        }
        return new Result(List.copyOf(files.values()), values.unexplained(), values.erasedNotGone(), shared);
    }

    private boolean isShared(long number) throws IOException {
        String name = SegmentFormat.fileName(number);
        return fileSystem.isSameFile(source.resolve(name), target.resolve(name));
    }

    /** Returns whether a copy of a segment's file would leave at least {@code spareBytes} free above the reserve. */
    private boolean hasSpaceFor(Segment segment, long spareBytes) throws IOException {
        return fileSystem.usableSpace(target) - diskReserve >= fileSystem.size(segment.path()) + spareBytes;
    }

    /** Returns the point in a ledger directory's {@code HEAD} file, or the genesis point if there is no such file. */
    public static LedgerPoint recorded(FileSystem fileSystem, Path directory) throws IOException {
        return fileSystem.exists(directory.resolve(HeadFormat.FILE_NAME))
                ? HeadFormat.read(fileSystem, directory)
                : Ledger.GENESIS;
    }

    /**
     * Verifies the source up to {@code through}, and returns its missing and erased values. Corruption aborts the run,
     * because the target may be the only intact copy.
     */
    private MissingValueCheck checkSource(SegmentPool pool, LedgerPoint through) throws IOException {
        MissingValueCheck found = new MissingValueCheck();
        LedgerPoint point = Ledger.GENESIS;
        for (long number = 1; number <= through.place().segment(); number++) {
            try (Segment segment = pool.acquire(number)) {
                MissingValueCheck seen = new MissingValueCheck();
                point = check(segment, point, endIn(number, through), seen).movedTo(Segment.beginOf(number + 1));
                missingInSource.put(number, seen.missing());
                found.add(seen);
            } catch (CorruptionException e) {
                throw sourceCorrupt(e);
            }
        }
        return found;
    }

    private CorruptionException sourceCorrupt(CorruptionException corruption) {
        return corruption.toldAs(
                corruption.reason() + ". The database is damaged, so the earlier copy was kept. Do not delete it: run"
                        + " 'verify --repair --from-backup' with it. If it shares this file by a hard link, use another copy");
    }

    private static @Nullable LedgerPoint endIn(long segment, LedgerPoint end) {
        return segment == end.place().segment() ? end : null;
    }

    /**
     * Verifies the part of the target that an earlier run copied, up to {@code end}. A segment is copied again if a
     * restore would reject it. An intact segment may also be replaced, by {@link #renew}.
     */
    private void checkEarlier(SegmentPool pool, LedgerPoint end, MissingValueCheck inSource) throws IOException {
        MissingValueCheck all = new MissingValueCheck();
        Map<LedgerPoint, MissingValueCheck> withGaps = new HashMap<>();
        LedgerPoint point = Ledger.GENESIS;
        for (long number = 1; number <= end.place().segment(); number++) {
            Path file = target.resolve(SegmentFormat.fileName(number));
            LedgerPoint start = point;
            MissingValueCheck seen = new MissingValueCheck();
            boolean intact = true;
            try {
                point = check(file, number, start, endIn(number, end), seen);
                recordSegment(number, SegmentFile.sizeOf(fileSystem, file), CopyMode.KEPT);
                if (!seen.none()) {
                    withGaps.put(start, seen);
                }
                all.add(seen);
            } catch (CorruptionException | NoSuchFileException | UnsupportedFormatException corruption) {
                intact = false;
                point = recopy(pool, start, end, inSource, all);
            }
            if (intact && number < end.place().segment()) {
                renew(pool, start, point, seen);
            }
            progress.accept(number == end.place().segment() ? 0 : point.place().offset());
            point = point.movedTo(Segment.beginOf(number + 1));
        }
        for (Map.Entry<LedgerPoint, MissingValueCheck> gaps : withGaps.entrySet()) {
            if (!all.explains(gaps.getValue())) {
                recopy(pool, gaps.getKey(), end, inSource, all);
            }
        }
    }

    /**
     * Replaces an intact, sealed segment of the target by a copy of the source's file, if that removes a hard link to
     * the source or saves space through compression.
     *
     * @param end the point after the segment's last block
     * @param missingInTarget the values that the target's file lacks. The new copy must lack exactly these. If it
     *     lacked another value, the backup might not contain the entry that erased that value
     */
    private void renew(SegmentPool pool, LedgerPoint start, LedgerPoint end, MissingValueCheck missingInTarget)
            throws IOException {
        long number = start.place().segment();
        Path file = target.resolve(SegmentFormat.fileName(number));
        // This also deletes the leftover of an interrupted run, which may occupy the space that the copy needs.
        Path temporary = temporary(number);
        try (Segment segment = pool.acquire(number)) {
            if (missingInSource.getOrDefault(number, 0L) != missingInTarget.missing()
                    || !isWorthRenewing(segment, file)) {
                return;
            }
            // Report no bytes, because the caller already counts this segment as progress.
            copyBytes(segment, file, 0, segment.size(), temporary, bytes -> progress.accept(0));
            MissingValueCheck seen = new MissingValueCheck();
            if (check(temporary, number, start, null, seen).equals(end) && seen.lacksSameValues(missingInTarget)) {
                SegmentReplacement.keepAccess(fileSystem, file, temporary);
                fileSystem.rename(temporary, file);
                recordSegment(number, segment.size(), CopyMode.COPIED);
            } else {
                fileSystem.delete(temporary);
            }
        }
    }

    private boolean isWorthRenewing(Segment segment, Path file) throws IOException {
        if (isShared(segment.number())) {
            return hasSpaceFor(segment, headroom);
        }
        try (SegmentFile targetFile = SegmentFile.open(fileSystem, file)) {
            if (targetFile.isPacked() || !segment.file().isPacked()) {
                return false;
            }
        }
        if (!hasSpaceFor(segment, headroom) && fileSystem.hasOtherNames(file)) {
            sharedWithBackups.add(segment.number());
            return false;
        }
        // The compressed copy frees more space than it takes, so it needs no headroom.
        return hasSpaceFor(segment, 0);
    }

    /**
     * Copies a missing or corrupt segment of the target again, and returns the point after its last block. Writes a new
     * file instead of overwriting the old file, which may be a hard link to the source's segment.
     */
    private LedgerPoint recopy(
            SegmentPool pool, LedgerPoint start, LedgerPoint last, MissingValueCheck inSource, MissingValueCheck all)
            throws IOException {
        long number = start.place().segment();
        LedgerPoint end = endIn(number, last);
        Path file = target.resolve(SegmentFormat.fileName(number));
        Path temporary = temporary(number);
        try (Segment segment = pool.acquire(number)) {
            long length = end == null ? segment.size() : end.place().offset();
            copyBytes(segment, file, 0, length, temporary, progress);
            MissingValueCheck seen = new MissingValueCheck();
            LedgerPoint reached = check(temporary, number, start, end, seen);
            if (!inSource.explains(seen)) {
                fileSystem.delete(temporary);
                throw sourceCorrupt(
                        new CorruptionException(segment.name(), 0, 0, "a value is missing, but no entry erases it"));
            }
            fileSystem.rename(temporary, file);
            LOG.warn("{} was missing or damaged, and was copied again", file);
            recordSegment(number, length, CopyMode.COPIED);
            all.add(seen);
            return reached;
        }
    }

    /** Returns the temporary path under which a segment is written, after deleting any file that is left there. */
    private Path temporary(long number) throws IOException {
        Path temporary = target.resolve(SegmentFormat.fileName(number) + TEMPORARY);
        if (fileSystem.exists(temporary)) {
            fileSystem.delete(temporary);
        }
        return temporary;
    }

    private void recordSegment(long number, long size, CopyMode how) {
        File before = files.get(number);
        files.put(
                number,
                new File(Segment.displayName(number), size, how == CopyMode.KEPT && before != null ? before.how : how));
    }

    /**
     * Copies and verifies one segment from {@code start} on, reusing any valid prefix that the target already has.
     *
     * @param end the point at which the copy ends, or null to copy the segment including its seal
     * @return the point after the last copied block
     */
    private LedgerPoint copy(Segment segment, LedgerPoint start, @Nullable LedgerPoint end) throws IOException {
        Path file = target.resolve(SegmentFormat.fileName(segment.number()));
        long endOffset = end == null ? segment.size() : end.place().offset();
        ValidPrefix targetPrefix = validPrefix(file, segment.number(), start, end);
        checkSame(segment, targetPrefix.point());
        if (targetPrefix.whole()) {
            progress.accept(endOffset);
            recordSegment(segment.number(), endOffset, CopyMode.KEPT);
            return targetPrefix.point();
        }
        Path temporary = temporary(segment.number());
        boolean packed = end == null && segment.file().isPacked();
        long prefixLength = targetPrefix.point().place().offset();
        boolean linked = link
                && end == null
                && !fileSystem.exists(file)
                && !hasSpaceFor(segment, headroom)
                && !holdsSaltedValues(segment)
                && fileSystem.link(segment.path(), temporary);
        if (linked) {
            progress.accept(endOffset);
        } else {
            copyBytes(segment, file, packed ? 0 : prefixLength, endOffset, temporary, progress);
        }
        if (packed
                && prefixLength > SegmentFormat.HEADER_LENGTH
                && !hasAllValues(temporary, segment, targetPrefix.point())) {
            // The compressed file lacks a value that the target's prefix has. Keep that prefix, and copy the rest
            // uncompressed. Otherwise an interruption of this run would leave a backup that lacks the value, but has no
            // entry that erased it.
            copyBytes(segment, file, prefixLength, endOffset, temporary(segment.number()), progress);
        }
        LedgerPoint reached = check(temporary, segment.number(), start, end, values);
        fileSystem.rename(temporary, file);
        recordSegment(segment.number(), endOffset, linked ? CopyMode.LINKED : CopyMode.COPIED);
        return reached;
    }

    /**
     * Verifies the copy of a segment from its first block up to {@code end}, and returns whether no value is missing
     * there.
     */
    private boolean hasAllValues(Path copy, Segment original, LedgerPoint end) throws IOException {
        MissingValueCheck seen = new MissingValueCheck();
        check(copy, original.number(), original.header().start(0), end, seen);
        return seen.none();
    }

    /**
     * The valid prefix of a segment that the target already has.
     *
     * @param point the end of the prefix
     * @param whole whether the prefix is everything that is to be copied of the segment
     */
    private record ValidPrefix(LedgerPoint point, boolean whole) {}

    private ValidPrefix validPrefix(Path file, long number, LedgerPoint start, @Nullable LedgerPoint end)
            throws IOException {
        if (!fileSystem.exists(file)) {
            return new ValidPrefix(start, false);
        }
        try (Segment segment = openInTarget(file, number)) {
            MissingValueCheck seen = new MissingValueCheck();
            SegmentScanner scanner = new SegmentScanner(segment, ledgerId, start, endOffset(end), seen);
            LedgerPoint good = start;
            try {
                while (scanner.next() != null && seen.none()) {
                    good = scanner.point();
                }
            } catch (CorruptionException e) {
                LOG.warn("{} is valid up to block {} and is copied from there on: {}", file, good.blocks() - 1, e);
            }
            boolean whole = good.equals(scanner.point()) && (end == null ? scanner.sealed() : good.equals(end));
            if (whole) {
                values.add(seen);
            }
            return new ValidPrefix(good, whole);
        } catch (CorruptionException e) {
            LOG.warn("{} is copied again: {}", file, e.getMessage());
            return new ValidPrefix(start, false);
        }
    }

    private Segment openInTarget(Path file, long number) throws IOException {
        Segment segment = Segment.openFile(fileSystem, file, number);
        targetHasPacked |= segment.file().isPacked();
        return segment;
    }

    private static long endOffset(@Nullable LedgerPoint end) {
        return end == null ? Long.MAX_VALUE : end.place().offset();
    }

    private LedgerPoint check(
            Path file, long number, LedgerPoint start, @Nullable LedgerPoint end, MissingValueCheck seen)
            throws IOException {
        try (Segment segment = openInTarget(file, number)) {
            return check(segment, start, end, seen);
        }
    }

    private LedgerPoint check(Segment segment, LedgerPoint start, @Nullable LedgerPoint end, MissingValueCheck seen)
            throws IOException {
        SegmentScanner scanner = new SegmentScanner(segment, ledgerId, start, endOffset(end), seen).toEnd();
        if (end == null ? !scanner.sealed() : !scanner.point().equals(end)) {
            throw new CorruptionException(
                    segment.name(),
                    scanner.point().place().offset(),
                    0,
                    "it ends after block " + (scanner.point().blocks() - 1)
                            + (end == null ? ", without a seal" : ", expected " + end));
        }
        return scanner.point();
    }

    /** Returns whether a sealed segment has a salted value, which an erasure could overwrite. */
    private static boolean holdsSaltedValues(Segment segment) throws IOException {
        SegmentReader reader = new SegmentReader(segment, SegmentReader.WINDOW);
        long offset = SegmentFormat.HEADER_LENGTH;
        while (reader.kindAt(offset) == SegmentReader.Kind.BLOCK) {
            LedgerBlock block = reader.blockAt(offset);
            if (block.hasSaltedValues()) {
                return true;
            }
            offset += block.frameLength();
        }
        return false;
    }

    private void copyBytes(
            Segment segment, Path existing, long prefixLength, long length, Path temporary, LongConsumer read)
            throws IOException {
        long kept = prefixLength > SegmentFormat.HEADER_LENGTH && fileSystem.exists(existing) ? prefixLength : 0;
        if (kept > 0) {
            checkSameFile(segment, existing);
        }
        boolean compact = kept == 0 && segment.file().isRewritten() && length == segment.size();
        long needed = compact ? fileSystem.size(segment.path()) : length;
        long usable = fileSystem.usableSpace(target, diskReserve + needed);
        if (usable - diskReserve < needed) {
            throw new DiskFullException(target.toString(), needed, usable, diskReserve);
        }
        try (WritableFile out = fileSystem.create(temporary)) {
            if (kept > 0) {
                try (ReadableFile before = SegmentFile.open(fileSystem, existing)) {
                    copyRange(before::read, existing.toString(), 0, kept, out, read);
                }
            }
            if (compact) {
                segment.file().writeCompact(out, length, read);
            } else {
                copyRange(segment::read, segment.name(), kept, length, out, read);
            }
            out.sync();
        }
    }

    private static void copyRange(
            RandomAccessBytes from, String name, long start, long end, WritableFile out, LongConsumer read)
            throws IOException {
        long copied = RandomAccessBytes.copy(from, start, end, out, read);
        if (copied < end) {
            throw new CorruptionException(name, copied, 0, "the file ends here, expected " + end + " bytes");
        }
    }

    private void checkSame(SegmentPool pool, LedgerPoint point) throws IOException {
        if (!point.isGenesis()) {
            if (point.place().segment() > pool.last()) {
                throw diverged(point);
            }
            try (Segment segment = pool.acquire(point.place().segment())) {
                checkSame(segment, point);
            }
        }
    }

    /**
     * Throws {@link DivergedException} unless the source's segment has a block that ends exactly at {@code point}, a
     * point of the target.
     */
    private void checkSame(Segment segment, LedgerPoint point) throws IOException {
        if (point.place().offset() == SegmentFormat.HEADER_LENGTH) {
            return;
        }
        LedgerBlock block = new SegmentReader(segment, SegmentReader.SMALL_WINDOW)
                .blockEndingAt(point.place().offset());
        if (block == null || !block.pointBehind().equals(point)) {
            throw diverged(point);
        }
    }

    /**
     * Throws {@link DivergedException} unless the target's file was copied from this segment's file. Another cluster
     * member, or a database restored from a continuous backup, has the same blocks in frames with another nonce.
     */
    private void checkSameFile(Segment segment, Path copy) throws IOException {
        try (Segment copied = openInTarget(copy, segment.number())) {
            if (copied.header().nonce() != segment.header().nonce()) {
                throw new DivergedException(copy + " is not a copy of " + segment.path());
            }
        }
    }

    private DivergedException diverged(LedgerPoint point) {
        return new DivergedException(target + " has another block " + (point.blocks() - 1) + " than " + source
                + ": the two ledgers were written to separately");
    }
}
