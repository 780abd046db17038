package io.blockdb.ledger;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerPoint;
import io.blockdb.io.FileSystem;
import io.blockdb.io.ReadableFile;
import io.blockdb.segments.SegmentFile;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Performs crash recovery when a ledger is opened: finds the end of the ledger, validates it, and truncates any torn
 * write.
 *
 * <ol>
 *   <li>Segments are numbered from 1 without gaps. A segment is sealed and synced before the next one is created, so
 *       every segment except the last must end with its seal.
 *   <li>A last segment without a valid header contains no frame, because the header is synced first. It is moved to
 *       quarantine. The same happens to a first segment without a valid block 0; the ledger is then empty.
 *   <li>The points that the {@code HEAD} file and the manifest record as synced must exist: the block that ends at each
 *       point is read and compared. The ledger must also contain all signed blocks, because blocks are synced before
 *       they are signed.
 *   <li>{@link TailScan} finds the end. A torn tail is copied to quarantine, synced there, and then truncated. If the
 *       caller is going to replay all blocks after its known point, the scan skips most of those that are known to be
 *       synced, and the replay detects any corruption in them.
 *   <li>Frames that are not known to be synced are rewritten in place and synced, as is the seal of the last segment.
 *       After a failed fsync, the operating system treats unwritten pages as clean, so neither another fsync nor
 *       reading them proves that they are on disk.
 * </ol>
 *
 * <p>In read-only mode nothing is modified, and another process may append concurrently. An unreadable end may then be
 * a write in progress, and evidence of a longer ledger may be newer than the data that was read. So corruption is
 * reported only if a second attempt finds it at the same location. A corrupt ledger can be read up to the corruption.
 */
final class LedgerRecovery {
    private final FileSystem fileSystem;
    private final Path directory;
    private final boolean readOnly;
    private final boolean maySkip;
    private final List<String> notes = new ArrayList<>();
    private final TailRepair repair;
    private final SegmentPool pool;

    /**
     * The points up to which the ledger is known to have been synced: the point in the {@code HEAD} file, and the point
     * that the caller supplied.
     */
    private final List<LedgerPoint> evidence = new ArrayList<>();

    private final SignedEvidence signed;
    private @Nullable LedgerPoint recorded;
    private long last;
    private @Nullable String unfinished;

    private LedgerRecovery(
            FileSystem fileSystem,
            Path directory,
            Path quarantine,
            boolean readOnly,
            boolean maySkip,
            SegmentPool pool,
            SignedEvidence signed) {
        this.fileSystem = fileSystem;
        this.directory = directory;
        this.readOnly = readOnly;
        this.maySkip = maySkip;
        this.signed = signed;
        this.repair = new TailRepair(fileSystem, directory, quarantine, notes);
        this.pool = pool;
    }

    /**
     * The state of the ledger after recovery.
     *
     * @param end the point after the last block, or null if the ledger is empty
     * @param durableBlocks the number of blocks known to be synced
     * @param checkedFrom the height from which all blocks are hashed and their chain is checked
     * @param skipped whether recovery has left a part of that check to its caller's replay
     * @param lastSegment the number of the last segment, or 0 if there is none
     * @param sealed whether the last segment is sealed
     * @param clean whether the ledger ends where its {@code HEAD} file says, without a torn write
     * @param damage in read-only mode, the corruption after the readable part; otherwise null
     * @param unfinished in read-only mode, a message about a torn or ongoing write after the end; null if there is none
     * @param notes messages about what recovery found and did, one sentence each
     */
    record RecoveryResult(
            @Nullable LedgerPoint end,
            long durableBlocks,
            long checkedFrom,
            boolean skipped,
            long lastSegment,
            boolean sealed,
            boolean clean,
            @Nullable CorruptionException damage,
            @Nullable String unfinished,
            List<String> notes) {}

    /**
     * Validates the end of the ledger and, unless {@code readOnly} is set, repairs it.
     *
     * @param maySkip whether recovery may skip synced blocks, because the caller checks all blocks after {@code known}
     * @param known a point up to which the ledger is known to be synced, or null
     * @param signed supplies the number of signed blocks, which the ledger must contain
     */
    static RecoveryResult run(
            FileSystem fileSystem,
            Path directory,
            Path quarantine,
            boolean readOnly,
            boolean maySkip,
            @Nullable LedgerPoint known,
            SignedEvidence signed)
            throws IOException {
        CorruptionException before = null;
        String missing = null;
        for (; ; ) {
            try (SegmentPool pool = new SegmentPool(fileSystem, directory, 2, 0)) {
                LedgerRecovery recovery =
                        new LedgerRecovery(fileSystem, directory, quarantine, readOnly, maySkip, pool, signed);
                try {
                    return recovery.find(known);
                } catch (CorruptionException e) {
                    if (!readOnly) {
                        throw e;
                    }
                    if (before != null && before.isAt(e)) {
                        return recovery.readablePart(e);
                    }
                    before = e;
                } catch (NoSuchFileException e) {
                    // A writer that opens the ledger concurrently may delete a last segment that has no header. So a
                    // reader retries once for each missing file.
                    String file = String.valueOf(e.getMessage());
                    if (!readOnly || file.equals(missing)) {
                        throw e;
                    }
                    missing = file;
                }
            }
        }
    }

    private RecoveryResult find(@Nullable LedgerPoint known) throws IOException {
        listSegments();
        readRecord();
        if (known != null && !known.isGenesis()) {
            evidence.add(known);
        }
        long durable = 0;
        for (LedgerPoint point : evidence) {
            durable = Math.max(durable, point.blocks());
        }
        CorruptionException headerError = last == 0 ? null : headerProblem();
        if (headerError != null) {
            return dropLastSegment(headerError, durable);
        }
        if (last > 0) {
            return scanLast(durable);
        }
        durable = Math.max(durable, signed.beyond(0));
        if (durable > 0) {
            throw new CorruptionException(
                    "ledger/",
                    0,
                    0,
                    "there is no segment, but " + durable
                            + " blocks were known to be on disk. If ledger/ has a volume of its own, is it mounted? Check that before any repair");
        }
        return uninitialized();
    }

    private RecoveryResult uninitialized() {
        return new RecoveryResult(null, 0, 0, false, 0, false, false, null, unfinished, notes);
    }

    private void listSegments() throws IOException {
        long expected = 1;
        String stray = null;
        for (String name : SegmentPool.names(fileSystem, directory)) {
            long number = SegmentFormat.fileNumber(name);
            if (number == expected && stray == null) {
                expected++;
            } else if (number >= 0 && stray == null) {
                stray = name;
            }
        }
        last = expected - 1;
        pool.setLast(last);
        if (stray != null) {
            throw new CorruptionException(
                    Segment.displayName(expected), 0, 0, "this segment is missing, but a later one exists: " + stray);
        }
    }

    private void readRecord() throws IOException {
        if (!fileSystem.exists(directory.resolve(HeadFormat.FILE_NAME))) {
            return;
        }
        try {
            LedgerPoint point = HeadFormat.read(fileSystem, directory);
            recorded = point;
            evidence.add(point);
        } catch (CorruptionException e) {
            notes.add("The record of the last clean close is damaged and was not used: " + e.getMessage());
        }
    }

    private @Nullable CorruptionException headerProblem() throws IOException {
        try {
            pool.acquire(last).close();
            return null;
        } catch (CorruptionException e) {
            return e;
        }
    }

    /**
     * Recovers a ledger whose last segment has no valid header, by moving that segment to quarantine (or ignoring it,
     * in read-only mode). Throws {@code headerError} instead if there is evidence that the segment contained blocks.
     */
    private RecoveryResult dropLastSegment(CorruptionException headerError, long durable) throws IOException {
        Path path = directory.resolve(SegmentFormat.fileName(last));
        if (holdsFrames(path)) {
            throw headerError;
        }
        LedgerPoint end = last == 1 ? null : endOfSealed(last - 1);
        long blocks = end == null ? 0 : end.blocks();
        if (durable > blocks || signed.beyond(blocks) > blocks) {
            throw headerError;
        }
        checkEvidence(last - 1);
        if (readOnly) {
            unfinished = "The last segment has no valid header and no block: " + headerError.getMessage();
        } else {
            notes.add("The last segment had no valid header and no block, and was moved to quarantine: "
                    + headerError.getMessage());
            repair.remove(path, true);
        }
        last--;
        return new RecoveryResult(end, blocks, blocks, false, last, last > 0, false, null, unfinished, notes);
    }

    private boolean holdsFrames(Path path) throws IOException {
        try (ReadableFile file = SegmentFile.open(fileSystem, path)) {
            return FrameHeadSearch.framesOfAnySegment(file::read, SegmentFormat.HEADER_LENGTH)
                            .next()
                    >= 0;
        }
    }

    private RecoveryResult scanLast(long durable) throws IOException {
        try (Segment segment = pool.acquire(last)) {
            LedgerPoint begin = beginOf(segment);
            LedgerPoint start = begin;
            for (LedgerPoint point : checkEvidence(last)) {
                if (point.place().segment() == last && point.blocks() > start.blocks()) {
                    start = point;
                }
            }
            LedgerPoint late = maySkip ? TailScan.lateStart(segment, start) : start;
            TailScan.Result scan =
                    new TailScan(segment, late, Math.max(durable, late.blocks())).run(this::evidenceBeyond);
            CorruptionException torn = scan.torn();
            if (torn != null) {
                String note = "A write was torn: " + torn.getMessage() + ". The ledger ends before it, after "
                        + scan.end().blocks() + " blocks.";
                if (readOnly) {
                    unfinished = note;
                } else {
                    notes.add(note);
                }
            }
            if (scan.end().isGenesis()) {
                if (!readOnly) {
                    segment.file().close(); // Windows may refuse to delete an open file.
                    repair.remove(segment.path(), torn != null);
                }
                return uninitialized();
            }
            if (!readOnly) {
                repair.settle(segment, scan);
            }
            boolean clean = torn == null
                    && recorded != null
                    && recorded.blocks() == scan.end().blocks();
            long synced = readOnly ? scan.durableBlocks() : scan.end().blocks();
            return new RecoveryResult(
                    scan.end(),
                    synced,
                    start.blocks(),
                    !late.equals(start),
                    last,
                    scan.sealOffset() >= 0,
                    clean,
                    null,
                    unfinished,
                    notes);
        }
    }

    /**
     * Returns the number of blocks that are known to be synced according to signatures, as
     * {@link SignedEvidence#beyond} does. In read-only mode, also rereads the {@code HEAD} file. A value that another
     * process is erasing looks like a torn write, but that process has first recorded in {@code HEAD} that the value's
     * block is synced.
     */
    private long evidenceBeyond(long blocks) throws IOException {
        long beyond = signed.beyond(blocks);
        if (readOnly && fileSystem.exists(directory.resolve(HeadFormat.FILE_NAME))) {
            try {
                return Math.max(beyond, HeadFormat.read(fileSystem, directory).blocks());
            } catch (CorruptionException e) {
                return beyond; // readRecord() reports a corrupt HEAD file.
            }
        }
        return beyond;
    }

    /** Returns the point at the start of a segment, after checking that the segment follows the previous one. */
    private LedgerPoint beginOf(Segment segment) throws IOException {
        long number = segment.number();
        if (number == 1) {
            return Ledger.GENESIS;
        }
        LedgerPoint end = endOfSealed(number - 1);
        SegmentPool.checkFollows(segment, pool.header(number - 1), end);
        return end.movedTo(Segment.beginOf(number));
    }

    /**
     * Returns the point after the last block of a segment that has a successor. Throws unless the segment ends with a
     * matching seal.
     */
    private LedgerPoint endOfSealed(long number) throws IOException {
        try (Segment segment = pool.acquire(number)) {
            try {
                long offset = segment.size() - SegmentFormat.SEAL_LENGTH;
                if (offset < SegmentFormat.HEADER_LENGTH) {
                    throw new CorruptionException(segment.name(), 0, 0, "the segment is truncated");
                }
                SegmentFormat.Seal seal = new SegmentReader(segment, SegmentReader.SMALL_WINDOW).sealAt(offset);
                LedgerPoint end = pointAfterBlock(segment, offset);
                LedgerCursor.checkSeal(segment, seal, offset, end);
                return end;
            } catch (CorruptionException e) {
                throw earliestCorruption(segment, e);
            }
        }
    }

    /**
     * Returns the earliest corruption in a segment in which {@code e} was detected. The first corrupt block may be long
     * before the offset of {@code e}.
     */
    private CorruptionException earliestCorruption(Segment segment, CorruptionException e) throws IOException {
        CorruptionException bad =
                new TailScan(segment, beginOf(segment), 0).readablePrefix().bad();
        if (bad == null || bad.offset() >= e.offset()) {
            return e;
        }
        return bad.toldAs(bad.reason() + " (this is damage, not a torn write; noticed at offset " + e.offset() + ", "
                + e.reason() + ")");
    }

    private static LedgerPoint pointAfterBlock(Segment segment, long end) throws IOException {
        LedgerBlock block = new SegmentReader(segment, SegmentReader.SMALL_WINDOW).blockEndingAt(end);
        if (block == null) {
            throw new CorruptionException(
                    segment.name(), end, 0, "no valid block ends here, but one was known to be on disk");
        }
        // Skip salted values. An invalid one may only be partly erased, and the _erasures entries that would show this
        // have not been read yet.
        block.checkValueFrames(false);
        return block.pointBehind();
    }

    /**
     * Checks that the ledger contains each point that is known to be synced, and returns all those points.
     *
     * @param through the number of the last segment whose points are checked
     */
    private List<LedgerPoint> checkEvidence(long through) throws IOException {
        for (LedgerPoint point : evidence) {
            long number = point.place().segment();
            if (number < 1 || number > through || point.isGenesis()) {
                continue;
            }
            try (Segment segment = pool.acquire(number)) {
                checkPoint(segment, point);
            }
        }
        return evidence;
    }

    private void checkPoint(Segment segment, LedgerPoint point) throws IOException {
        long offset = point.place().offset();
        LedgerPoint found;
        try {
            found = offset == SegmentFormat.HEADER_LENGTH ? beginOf(segment) : pointAfterBlock(segment, offset);
        } catch (CorruptionException e) {
            throw earliestCorruption(segment, e);
        }
        if (!found.equals(point)) {
            throw new CorruptionException(
                    segment.name(),
                    offset,
                    0,
                    "the ledger was replaced by another one: expected " + point + ", found " + found);
        }
    }

    /**
     * Returns the result for a corrupt ledger in read-only mode. The ledger then ends at the first corruption in the
     * newest segment that still follows its predecessor, or else at the end of that segment.
     */
    private RecoveryResult readablePart(CorruptionException corruption) throws IOException {
        notes.add("The ledger is damaged and can be read only up to the damage: " + corruption.getMessage());
        for (long number = last; number >= 1; number--) {
            try (Segment segment = pool.acquire(number)) {
                LedgerPoint end = new TailScan(segment, beginOf(segment), 0)
                        .readablePrefix()
                        .end();
                return new RecoveryResult(
                        end.isGenesis() ? null : end,
                        end.blocks(),
                        end.blocks(),
                        false,
                        number,
                        true,
                        false,
                        corruption,
                        null,
                        notes);
            } catch (CorruptionException e) {
                if (e != corruption) {
                    corruption.addSuppressed(e);
                }
            }
        }
        return new RecoveryResult(null, 0, 0, false, 0, false, false, corruption, null, notes);
    }
}
