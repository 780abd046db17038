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
 * Copies a ledger up to a point into another directory, then reads the copy and verifies every block, the chain, the
 * roots and the digests of values. The source may grow in the meantime.
 *
 * <ul>
 *   <li>The target never loses a value. So a value that was erased in the source later stays in the target.
 *   <li>What an earlier run has copied is read again, in source and target. A damaged segment of the target is
 *       replaced, but only after the whole source was found intact.
 *   <li>A sealed segment without salted values is never overwritten, so source and target can share it through a hard
 *       link. But one flipped bit then destroys both. So a link is made only if the disk lacks ample room, and never in
 *       place of a file of the target. A later run with ample room replaces it by a copy.
 *   <li>A packed segment reads as the bytes from which it was made, so either side may have either form. It is copied
 *       packed, also in place of what the target has of it, unless it lacks a value of that part.
 *   <li>Values may be erased in the source during the copy. For every missing value the copy must contain the entry
 *       that erased it.
 *   <li>A segment gets its final name after it was completely written, verified and synced. After a crash the next run
 *       continues from there.
 * </ul>
 *
 * <p>Threading: one thread.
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

    /** How many values each segment of the source lacked when {@link #checkSource} read it. */
    private final Map<Long, Long> missingInSource = new HashMap<>();

    /**
     * The segments whose unpacked file stays in the target, because a copy would only take room while another backup
     * links to it.
     */
    private final Set<Long> sharedWithBackups = new HashSet<>();

    private boolean targetHasPacked;

    /** How a segment was handled. */
    public enum CopyMode {
        /** It was already complete. */
        KEPT,
        /** It is the same file as the source's. */
        LINKED,
        /** It was copied, completely or from the end of the existing part. */
        COPIED
    }

    /**
     * A segment of the copy.
     *
     * @param name its path relative to the data directory
     * @param size its length in bytes, before it was thinned or packed
     */
    public record File(String name, long size, CopyMode how) {}

    /**
     * The result of a copy.
     *
     * @param files all segments of the copy
     * @param unexplained sequence numbers of values that were missing or half overwritten, but that no entry of the
     *     copy erased. The entry is after the end of the copy, so the copy must be extended
     * @param erasedKept number of values that are still in the target although entries of the copy erased them
     * @param shared number of segments that are the same file in source and target, by a link of this run or an earlier
     *     one, or that stay linked to another backup for lack of room
     */
    public record Result(List<File> files, SequenceSet unexplained, long erasedKept, int shared) {}

    /**
     * @param source the ledger directory to copy from
     * @param target the ledger directory to copy to, which must exist
     * @param link whether segments that never change may be hard links
     * @param diskReserve number of bytes to keep free
     * @param headroom room is ample if a copy leaves this many bytes free above the reserve
     * @param progress receives the numbers of processed bytes of the source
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
     * Runs the copy. When this returns, the segments and their names are durable, and the record of a clean close has
     * the end of the copy. A further call from that end extends the copy, and its result covers all calls.
     *
     * @param from an earlier run has copied everything before this point; the genesis point if it has nothing
     * @param through the point up to which to copy, synced in the source
     * @throws DivergedException if the target has other blocks than the source
     * @throws CorruptionException if the source is damaged, or the copy cannot be read back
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

    /** Whether a copy of a segment's file would leave some bytes free above the reserve. */
    private boolean hasRoomFor(Segment segment, long left) throws IOException {
        return fileSystem.usableSpace(target) - diskReserve >= fileSystem.size(segment.path()) + left;
    }

    /** The point in a ledger directory's record of a clean close, or genesis if there is no record. */
    public static LedgerPoint recorded(FileSystem fileSystem, Path directory) throws IOException {
        return fileSystem.exists(directory.resolve(HeadFormat.FILE_NAME))
                ? HeadFormat.read(fileSystem, directory)
                : Ledger.GENESIS;
    }

    /**
     * Reads the source, and returns its erasures. The target may be the only good copy, so damage must stop the run.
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
                throw sourceDamaged(e);
            }
        }
        return found;
    }

    private CorruptionException sourceDamaged(CorruptionException damage) {
        return damage.toldAs(
                damage.reason() + ". The database is damaged, so the earlier copy was kept. Do not delete it: run"
                        + " 'verify --repair --from-backup' with it. If it shares this file by a hard link, use another copy");
    }

    private static @Nullable LedgerPoint endIn(long segment, LedgerPoint end) {
        return segment == end.place().segment() ? end : null;
    }

    /**
     * Reads the target up to a point, and replaces the segments that a restore would refuse, or that {@link #renew}
     * improves.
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
                done(number, SegmentFile.sizeOf(fileSystem, file), CopyMode.KEPT);
                if (!seen.none()) {
                    withGaps.put(start, seen);
                }
                all.add(seen);
            } catch (CorruptionException | NoSuchFileException | UnsupportedFormatException damage) {
                intact = false;
                point = mend(pool, start, end, inSource, all);
            }
            if (intact && number < end.place().segment()) {
                renew(pool, start, point, seen);
            }
            progress.accept(number == end.place().segment() ? 0 : point.place().offset());
            point = point.movedTo(Segment.beginOf(number + 1));
        }
        for (Map.Entry<LedgerPoint, MissingValueCheck> gaps : withGaps.entrySet()) {
            if (!all.explains(gaps.getValue())) {
                mend(pool, gaps.getKey(), end, inSource, all);
            }
        }
    }

    /**
     * Replaces an intact, sealed segment of the target by a copy of the source's file, if that ends a hard link or
     * saves room.
     *
     * @param end the point after the segment's last block
     * @param held the values that the target's file lacks. The copy must lack no other, because the earlier backup may
     *     have no entry that explains it
     */
    private void renew(SegmentPool pool, LedgerPoint start, LedgerPoint end, MissingValueCheck held)
            throws IOException {
        long number = start.place().segment();
        Path file = target.resolve(SegmentFormat.fileName(number));
        // This also deletes what an interrupted run has left, which may take the room.
        Path temporary = temporary(number);
        try (Segment segment = pool.acquire(number)) {
            if (missingInSource.getOrDefault(number, 0L) != held.missing() || !isWorthRenewing(segment, file)) {
                return;
            }
            // The caller counts this segment in the progress.
            copyBytes(segment, file, 0, segment.size(), temporary, bytes -> progress.accept(0));
            MissingValueCheck seen = new MissingValueCheck();
            if (check(temporary, number, start, null, seen).equals(end) && seen.lacksSameValues(held)) {
                SegmentReplacement.keepAccess(fileSystem, file, temporary);
                fileSystem.rename(temporary, file);
                done(number, segment.size(), CopyMode.COPIED);
            } else {
                fileSystem.delete(temporary);
            }
        }
    }

    private boolean isWorthRenewing(Segment segment, Path file) throws IOException {
        if (isShared(segment.number())) {
            return hasRoomFor(segment, headroom);
        }
        try (SegmentFile held = SegmentFile.open(fileSystem, file)) {
            if (held.isPacked() || !segment.file().isPacked()) {
                return false;
            }
        }
        if (!hasRoomFor(segment, headroom) && fileSystem.hasOtherNames(file)) {
            sharedWithBackups.add(segment.number());
            return false;
        }
        // The packed copy frees more than it takes.
        return hasRoomFor(segment, 0);
    }

    /** Writes a new file, because the old one may be a link to a file of the source. Returns where its blocks end. */
    private LedgerPoint mend(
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
                throw sourceDamaged(
                        new CorruptionException(segment.name(), 0, 0, "a value is missing, but no entry erases it"));
            }
            fileSystem.rename(temporary, file);
            LOG.warn("{} was missing or damaged, and was copied again", file);
            done(number, length, CopyMode.COPIED);
            all.add(seen);
            return reached;
        }
    }

    /** A free name for a segment that is being written. */
    private Path temporary(long number) throws IOException {
        Path temporary = target.resolve(SegmentFormat.fileName(number) + TEMPORARY);
        if (fileSystem.exists(temporary)) {
            fileSystem.delete(temporary);
        }
        return temporary;
    }

    private void done(long number, long size, CopyMode how) {
        File before = files.get(number);
        files.put(
                number,
                new File(Segment.displayName(number), size, how == CopyMode.KEPT && before != null ? before.how : how));
    }

    /**
     * Copies a segment, starting at a point.
     *
     * @param end the end of the copy, or null for the segment's seal
     * @return the point after its last block
     */
    private LedgerPoint copy(Segment segment, LedgerPoint start, @Nullable LedgerPoint end) throws IOException {
        Path file = target.resolve(SegmentFormat.fileName(segment.number()));
        long endOffset = end == null ? segment.size() : end.place().offset();
        ValidPrefix held = held(file, segment.number(), start, end);
        checkSame(segment, held.point());
        if (held.whole()) {
            progress.accept(endOffset);
            done(segment.number(), endOffset, CopyMode.KEPT);
            return held.point();
        }
        Path temporary = temporary(segment.number());
        boolean packed = end == null && segment.file().isPacked();
        long heldLength = held.point().place().offset();
        boolean linked = link
                && end == null
                && !fileSystem.exists(file)
                && !hasRoomFor(segment, headroom)
                && !holdsSaltedValues(segment)
                && fileSystem.link(segment.path(), temporary);
        if (linked) {
            progress.accept(endOffset);
        } else {
            copyBytes(segment, file, packed ? 0 : heldLength, endOffset, temporary, progress);
        }
        if (packed && heldLength > SegmentFormat.HEADER_LENGTH && !hasAllValues(temporary, segment, held.point())) {
            // If this run breaks off, the earlier backup has no entry that explains the missing value.
            copyBytes(segment, file, heldLength, endOffset, temporary(segment.number()), progress);
        }
        LedgerPoint reached = check(temporary, segment.number(), start, end, values);
        fileSystem.rename(temporary, file);
        done(segment.number(), endOffset, linked ? CopyMode.LINKED : CopyMode.COPIED);
        return reached;
    }

    /** Checks the copy of a segment from its first block up to a point. */
    private boolean hasAllValues(Path copy, Segment original, LedgerPoint end) throws IOException {
        MissingValueCheck seen = new MissingValueCheck();
        check(copy, original.number(), original.header().start(0), end, seen);
        return seen.none();
    }

    /**
     * The valid part of a segment in the target.
     *
     * @param point the end of the valid part
     * @param whole whether the segment is complete
     */
    private record ValidPrefix(LedgerPoint point, boolean whole) {}

    private ValidPrefix held(Path file, long number, LedgerPoint start, @Nullable LedgerPoint end) throws IOException {
        if (!fileSystem.exists(file)) {
            return new ValidPrefix(start, false);
        }
        try (Segment segment = openInTarget(file, number)) {
            MissingValueCheck seen = new MissingValueCheck();
            SegmentScanner walk = new SegmentScanner(segment, ledgerId, start, endOffset(end), seen);
            LedgerPoint good = start;
            try {
                while (walk.next() != null && seen.none()) {
                    good = walk.point();
                }
            } catch (CorruptionException e) {
                LOG.warn("{} is valid up to block {} and is copied from there on: {}", file, good.blocks() - 1, e);
            }
            boolean whole = good.equals(walk.point()) && (end == null ? walk.sealed() : good.equals(end));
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
        SegmentScanner walk = new SegmentScanner(segment, ledgerId, start, endOffset(end), seen).toEnd();
        if (end == null ? !walk.sealed() : !walk.point().equals(end)) {
            throw new CorruptionException(
                    segment.name(),
                    walk.point().place().offset(),
                    0,
                    "it ends after block " + (walk.point().blocks() - 1)
                            + (end == null ? ", without a seal" : ", expected " + end));
        }
        return walk.point();
    }

    /** Whether a sealed segment has a value with a salt, which can be erased. */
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

    private void copyBytes(Segment segment, Path held, long heldLength, long length, Path temporary, LongConsumer read)
            throws IOException {
        long kept = heldLength > SegmentFormat.HEADER_LENGTH && fileSystem.exists(held) ? heldLength : 0;
        boolean compact = kept == 0 && segment.file().isRewritten() && length == segment.size();
        long needed = compact ? fileSystem.size(segment.path()) : length;
        long usable = fileSystem.usableSpace(target, diskReserve + needed);
        if (usable - diskReserve < needed) {
            throw new DiskFullException(target.toString(), needed, usable, diskReserve);
        }
        try (WritableFile out = fileSystem.create(temporary)) {
            if (kept > 0) {
                try (ReadableFile before = SegmentFile.open(fileSystem, held)) {
                    copyRange(before::read, held.toString(), 0, kept, out, read);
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

    /** Checks that the source has the same block before a point as the target, at the same location. */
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

    private DivergedException diverged(LedgerPoint point) {
        return new DivergedException(target + " has another block " + (point.blocks() - 1) + " than " + source
                + ": the two ledgers were written to separately");
    }
}
