package io.blockdb.ledger;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerPoint;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds the end of the ledger in its last segment, and distinguishes a torn write from damage.
 *
 * <ol>
 *   <li>The ledger consists of consecutive valid frames, up to a seal, the end of the file, or zeros up to its end. A
 *       frame is valid if the checksums of its head, its body and each of its value frames are correct.
 *   <li>After the first invalid frame, the rest of the segment is searched for frame heads ({@link FrameHeadSearch}).
 *   <li>Evidence that a block was synced is what the caller knows (from the record of a clean close, the manifest and
 *       signatures), and durable_blocks of every valid head: of the invalid frame, and of all frames before and after
 *       it, even if the rest of the frame is damaged.
 *   <li>An invalid frame or an end before the last synced block is damage. Otherwise it is a torn write that was never
 *       acknowledged, and the ledger ends before it.
 *   <li>A valid frame that does not follow the previous one is always damage.
 *   <li>An invalid salted value is a torn write only if its block is not known to be synced. In a synced block it is
 *       either partly erased or damaged. Readers can decide that later, because they know the entries.
 * </ol>
 *
 * <p>One case cannot be decided: the last block after a crash, if there is no evidence that it was synced. A flipped
 * bit in it looks the same as a torn write. The block is removed, saved in quarantine and reported.
 */
final class TailScan {
    /** The location of a frame in the segment. */
    record Frame(long height, long offset) {}

    /**
     * The result of the scan.
     *
     * @param end the point after the last valid block
     * @param durableBlocks number of blocks known to be synced
     * @param frames the last valid frames; at least those that are not known to be synced
     * @param sealOffset offset of the segment's seal, -1 if it has none
     * @param torn why the tail cannot be read; null if nothing is torn
     */
    record Result(
            LedgerPoint end,
            long durableBlocks,
            List<Frame> frames,
            long sealOffset,
            @Nullable CorruptionException torn) {}

    /** The distance from the end of the file at which {@link #lateStart} looks first. */
    private static final long FIRST_LOOK = 512 << 10;

    private final SegmentReader reader;
    private LedgerPoint point;
    private long durableBlocks;
    private long sealOffset = -1;
    private final Deque<Frame> frames = new ArrayDeque<>();

    /**
     * The point before the first block that has an invalid salted value and is not known to be synced; null if there is
     * none.
     */
    private @Nullable LedgerPoint doubtfulFrom;

    private @Nullable CorruptionException doubt;

    /**
     * @param start a point in this segment
     * @param durableBlocks number of blocks that other sources know to be synced
     */
    TailScan(Segment segment, LedgerPoint start, long durableBlocks) {
        this.reader = new SegmentReader(segment, SegmentReader.WINDOW);
        this.point = start;
        this.durableBlocks = durableBlocks;
    }

    /**
     * Finds a point near the end of a segment that is known to be synced, so that no write before it can be torn. Looks
     * at frames further and further from the end, until one is covered by the durable_blocks of a later one.
     *
     * @return {@code start} if there is no such point after it, or if a frame on the way is invalid
     */
    static LedgerPoint lateStart(Segment segment, LedgerPoint start) throws IOException {
        SegmentReader reader = new SegmentReader(segment, SegmentReader.SMALL_WINDOW);
        long size = segment.size() & -Long.BYTES;
        long durable = 0;
        try {
            for (long back = FIRST_LOOK; size - back > start.place().offset(); back *= 2) {
                long at = FrameHeadSearch.frames(segment::read, segment.header().nonce(), size - back)
                        .next();
                if (at >= 0) {
                    FrameFormat.Head head = reader.headAt(at);
                    if (head.height() < durable) {
                        return reader.blockAt(at).pointBehind();
                    }
                    durable = Math.max(durable, head.durableBlocks());
                }
            }
            return start;
        } catch (CorruptionException e) {
            return start; // The scan will find it again, and say what it is.
        }
    }

    /**
     * Runs the scan.
     *
     * @param signed called with the apparent end of the ledger
     * @throws CorruptionException if the segment is damaged
     */
    Result run(SignedEvidence signed) throws IOException {
        CorruptionException torn = null;
        for (boolean more = true; more; ) {
            LedgerBlock block;
            try {
                block = nextBlock();
            } catch (CorruptionException e) {
                torn = e;
                searchFrom(point.place().offset());
                break;
            }
            more = block != null;
            if (block != null) {
                add(block);
            }
        }
        LedgerPoint doubtful = doubtfulFrom;
        durableBlocks = Math.max(durableBlocks, signed.beyond((doubtful == null ? point : doubtful).blocks()));
        if (doubtful != null && durableBlocks <= doubtful.blocks()) {
            torn = doubt;
            point = doubtful;
            sealOffset = -1;
            frames.removeIf(frame -> frame.height() >= doubtful.blocks());
        }
        if (durableBlocks > point.blocks()) {
            throw damage(torn);
        }
        return new Result(point, durableBlocks, List.copyOf(frames), sealOffset, torn);
    }

    /**
     * The readable part of a segment.
     *
     * @param end the point after the last readable block
     * @param bad the damage after it, or null if there is none up to the seal or the end of the file
     */
    record Prefix(LedgerPoint end, @Nullable CorruptionException bad) {}

    /** Reads up to the first damage, regardless of what is known to be synced. */
    Prefix readablePrefix() throws IOException {
        try {
            for (LedgerBlock block; (block = nextBlock()) != null; ) {
                add(block);
            }
            return new Prefix(point, null);
        } catch (CorruptionException e) {
            return new Prefix(point, e);
        }
    }

    /** Reads the next valid frame; null at the seal or the end of an unsealed segment. */
    private @Nullable LedgerBlock nextBlock() throws IOException {
        long offset = point.place().offset();
        switch (reader.kindAt(offset)) {
            case BLOCK -> {
                LedgerBlock block = reader.blockAt(offset);
                block.checkValueFrames(false);
                return block;
            }
            case SEAL -> {
                LedgerCursor.checkSeal(reader.segment(), reader.sealAt(offset), offset, point);
                reader.expectZeros(offset + SegmentFormat.SEAL_LENGTH);
                sealOffset = offset;
                return null;
            }
            default -> {
                return null;
            }
        }
    }

    private void add(LedgerBlock block) throws CorruptionException {
        block.checkLedger(reader.segment().header().ledgerId());
        LedgerPoint before = point;
        point = block.follow(before);
        frames.add(new Frame(block.header().height(), block.place().offset()));
        durableBlocks = Math.max(durableBlocks, block.durableBlocks());
        while (!frames.isEmpty() && frames.getFirst().height() < durableBlocks) {
            frames.removeFirst();
        }
        if (before.blocks() >= durableBlocks && doubtfulFrom == null) {
            try {
                block.checkValueFrames(true);
            } catch (CorruptionException e) {
                doubtfulFrom = before;
                doubt = e;
            }
        }
    }

    private void searchFrom(long badOffset) throws IOException {
        Segment segment = reader.segment();
        FrameHeadSearch heads =
                FrameHeadSearch.frames(segment::read, segment.header().nonce(), badOffset);
        for (long at; (at = heads.next()) >= 0; ) {
            durableBlocks = Math.max(durableBlocks, reader.headAt(at).durableBlocks());
        }
    }

    private CorruptionException damage(@Nullable CorruptionException bad) {
        String evidence = "this is damage, not a torn write: block " + point.blocks() + " is missing or damaged, but "
                + durableBlocks + " blocks were known to be on disk";
        String file = reader.segment().name();
        if (bad == null) {
            return new CorruptionException(file, point.place().offset(), 0, "the ledger ends here; " + evidence);
        }
        return bad.toldAs(bad.reason() + " (" + evidence + ")");
    }
}
