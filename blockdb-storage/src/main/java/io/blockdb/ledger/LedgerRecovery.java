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
 * Checks and repairs the end of the ledger when it is opened.
 *
 * <ol>
 *   <li>Segments are numbered from 1 without gaps. A segment is sealed and synced before the next one is created, so
 *       every segment except the last must end with its seal.
 *   <li>A last segment without a valid header contains no frame, because the header is synced first. It is moved to
 *       quarantine. The same happens to a first segment without a valid block 0; the ledger is then empty.
 *   <li>Points that are known to be synced (from the record of a clean close and the manifest) must exist: the block
 *       that ends at each point is read and compared. The ledger must also have at least as many blocks as were signed,
 *       because blocks are synced before they are signed.
 *   <li>{@link TailScan} finds the end. A torn tail is copied to quarantine, synced there, and then removed from the
 *       segment. If the caller reads all blocks after its known point anyway, the scan skips most of those that are
 *       known to be synced, and the caller finds any damage in them.
 *   <li>Frames that are not known to be synced are written again to the same place and synced. The same is done for the
 *       seal of the last segment. This is necessary because after a failed sync the system treats unwritten pages as
 *       clean, so neither another sync nor reading them proves that they are on disk.
 * </ol>
 *
 * <p>In read-only mode nothing is changed, and another process may append at the same time. So an unreadable end is
 * either torn or being written. Evidence of a longer ledger may be newer than what was read. Therefore damage counts
 * only if a second run finds it at the same place. A damaged ledger can be read up to the damage.
 */
final class LedgerRecovery {
    private final FileSystem fileSystem;
    private final Path directory;
    private final boolean readOnly;
    private final boolean maySkip;
    private final List<String> notes = new ArrayList<>();
    private final TailRepair repair;
    private final SegmentPool pool;

    /** Points that are known to be synced. */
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
     * The state of the ledger.
     *
     * @param end the point after the last block, null if there is no block
     * @param durableBlocks number of blocks known to be synced
     * @param checkedFrom the height from which all blocks are hashed and their chain is checked
     * @param skipped whether recovery has left a part of that check to its caller
     * @param lastSegment number of the last segment, 0 if there is none
     * @param sealed whether the last segment is sealed
     * @param clean whether the ledger ends where the last clean close recorded it
     * @param damage the damage after the readable part, in read-only mode; otherwise null
     * @param unfinished in read-only mode, why the data after the end cannot be read: it is torn or being written; null
     *     if there is none
     * @param notes what recovery found and did, one sentence each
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
     * Checks the ledger and, unless read-only, repairs its end.
     *
     * @param maySkip whether the caller checks all blocks after {@code known}
     * @param known a point of the ledger that another source knows to be synced, or null
     * @param signed the minimum length of the ledger, known from a signature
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
                        return recovery.beforeDamage(e);
                    }
                    before = e;
                } catch (NoSuchFileException e) {
                    // A writer that opens the ledger removes a last segment without a header.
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
        CorruptionException headless = last == 0 ? null : headerProblem();
        if (headless != null) {
            return withoutLast(headless, durable);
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
     * Handles a last segment without a valid header: moves it to quarantine, unless there is evidence that it contained
     * blocks.
     */
    private RecoveryResult withoutLast(CorruptionException headless, long durable) throws IOException {
        Path path = directory.resolve(SegmentFormat.fileName(last));
        if (holdsFrames(path)) {
            throw headless;
        }
        LedgerPoint end = last == 1 ? null : endOfSealed(last - 1);
        long blocks = end == null ? 0 : end.blocks();
        if (durable > blocks || signed.beyond(blocks) > blocks) {
            throw headless;
        }
        checkEvidence(last - 1);
        if (readOnly) {
            unfinished = "The last segment has no valid header and no block: " + headless.getMessage();
        } else {
            notes.add("The last segment had no valid header and no block, and was moved to quarantine: "
                    + headless.getMessage());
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
     * The signed evidence. In read-only mode also the newest record of the ledger's end: a writer makes one before it
     * overwrites an erased value, which looks like a torn write while it happens.
     */
    private long evidenceBeyond(long blocks) throws IOException {
        long beyond = signed.beyond(blocks);
        if (readOnly && fileSystem.exists(directory.resolve(HeadFormat.FILE_NAME))) {
            try {
                return Math.max(beyond, HeadFormat.read(fileSystem, directory).blocks());
            } catch (CorruptionException e) {
                return beyond; // Noted when the record was read first.
            }
        }
        return beyond;
    }

    /** The point at the start of a segment, checked against the end of the previous one. */
    private LedgerPoint beginOf(Segment segment) throws IOException {
        long number = segment.number();
        if (number == 1) {
            return Ledger.GENESIS;
        }
        LedgerPoint end = endOfSealed(number - 1);
        SegmentPool.checkFollows(segment, pool.header(number - 1), end);
        return end.movedTo(Segment.beginOf(number));
    }

    /** The point at the end of a segment that has a successor, before the seal. The segment must end with the seal. */
    private LedgerPoint endOfSealed(long number) throws IOException {
        try (Segment segment = pool.acquire(number)) {
            try {
                long offset = segment.size() - SegmentFormat.SEAL_LENGTH;
                if (offset < SegmentFormat.HEADER_LENGTH) {
                    throw new CorruptionException(segment.name(), 0, 0, "the segment is truncated");
                }
                SegmentFormat.Seal seal = new SegmentReader(segment, SegmentReader.SMALL_WINDOW).sealAt(offset);
                LedgerPoint end = pointBehindBlock(segment, offset);
                LedgerCursor.checkSeal(segment, seal, offset, end);
                return end;
            } catch (CorruptionException e) {
                throw closer(segment, e);
            }
        }
    }

    /**
     * Finds the first bad block of a segment in which damage was found. The place where the damage was noticed may be
     * much later.
     */
    private CorruptionException closer(Segment segment, CorruptionException e) throws IOException {
        CorruptionException bad =
                new TailScan(segment, beginOf(segment), 0).readablePrefix().bad();
        if (bad == null || bad.offset() >= e.offset()) {
            return e;
        }
        return bad.toldAs(bad.reason() + " (this is damage, not a torn write; noticed at offset " + e.offset() + ", "
                + e.reason() + ")");
    }

    private static LedgerPoint pointBehindBlock(Segment segment, long end) throws IOException {
        LedgerBlock block = new SegmentReader(segment, SegmentReader.SMALL_WINDOW).blockEndingAt(end);
        if (block == null) {
            throw new CorruptionException(
                    segment.name(), end, 0, "no valid block ends here, but one was known to be on disk");
        }
        // Salted values are skipped, because they may be partly erased. That is unknown before the entries are read.
        block.checkValueFrames(false);
        return block.pointBehind();
    }

    /**
     * Compares the points that are known to be synced with the ledger.
     *
     * @param through later segments are not checked
     * @return the evidence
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
            found = offset == SegmentFormat.HEADER_LENGTH ? beginOf(segment) : pointBehindBlock(segment, offset);
        } catch (CorruptionException e) {
            throw closer(segment, e);
        }
        if (!found.equals(point)) {
            throw new CorruptionException(
                    segment.name(),
                    offset,
                    0,
                    "the ledger was replaced by another one: expected " + point + ", found " + found);
        }
    }

    /** In read-only mode, finds the part before the damage. */
    private RecoveryResult beforeDamage(CorruptionException damage) throws IOException {
        notes.add("The ledger is damaged and can be read only up to the damage: " + damage.getMessage());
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
                        damage,
                        null,
                        notes);
            } catch (CorruptionException e) {
                if (e != damage) {
                    damage.addSuppressed(e);
                }
            }
        }
        return new RecoveryResult(null, 0, 0, false, 0, false, false, damage, null, notes);
    }
}
