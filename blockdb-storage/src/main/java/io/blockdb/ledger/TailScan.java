package io.blockdb.ledger;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerPoint;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Scans the last segment to find the end of the ledger, and distinguishes a torn write from corruption.
 *
 * <ol>
 *   <li>The ledger consists of consecutive valid frames, up to a seal, the end of the file, or trailing zeros. A frame
 *       is valid if the checksums of its head, its body and each of its value frames are correct.
 *   <li>After the first invalid frame, the rest of the segment is searched for frame heads ({@link FrameHeadSearch}).
 *   <li>Evidence that a block was synced comes from the caller (the {@code HEAD} file, the manifest and signatures),
 *       and from the durable_blocks field of every valid frame head. That includes the heads of the invalid frame and
 *       of later ones, even if the rest of their frame is corrupt.
 *   <li>If the ledger ends or has an invalid frame before the last synced block, it is corrupt. Otherwise the invalid
 *       frame is a torn write that was never acknowledged, and the ledger ends before it.
 *   <li>A valid frame that does not follow the previous one always means corruption.
 *   <li>An invalid salted value is a torn write only if its block is not known to be synced. In a synced block it is
 *       either partly erased or corrupt. Readers decide that later, from the entries of {@code _erasures}.
 * </ol>
 *
 * <p>One case is undecidable: the last block after a crash, if there is no evidence that it was synced. A flipped bit
 * in it looks the same as a torn write. The block is truncated, saved in quarantine and reported.
 */
final class TailScan {
    /** The height of a valid block, and the offset of its frame in the segment. */
    record Frame(long height, long offset) {}

    /**
     * Where the ledger ends, and what {@link TailRepair} must repair.
     *
     * @param end the point after the last valid block
     * @param durableBlocks the number of blocks known to be synced
     * @param frames the last valid frames, including all that are not known to be synced
     * @param sealOffset the offset of the segment's seal, or -1 if it has none
     * @param torn the error found in the torn write after {@code end}, or null if nothing is torn
     */
    record Result(
            LedgerPoint end,
            long durableBlocks,
            List<Frame> frames,
            long sealOffset,
            @Nullable CorruptionException torn) {}

    /** The distance in bytes from the end of the file at which {@link #lateStart} probes first. */
    private static final long FIRST_PROBE_DISTANCE = 512 << 10;

    private final SegmentReader reader;
    private LedgerPoint point;
    private long durableBlocks;
    private long sealOffset = -1;
    private final Deque<Frame> frames = new ArrayDeque<>();

    /**
     * The point before the first block that has an invalid salted value and is not known to be synced, or null if there
     * is none. The ledger is truncated there unless later evidence shows that the block was synced.
     */
    private @Nullable LedgerPoint possiblyTornFrom;

    private @Nullable CorruptionException saltedValueError;

    /**
     * Prepares a scan of {@code segment}.
     *
     * @param start the point in this segment at which to start
     * @param durableBlocks the number of blocks that other evidence shows to be synced
     */
    TailScan(Segment segment, LedgerPoint start, long durableBlocks) {
        this.reader = new SegmentReader(segment, SegmentReader.WINDOW);
        this.point = start;
        this.durableBlocks = durableBlocks;
    }

    /**
     * Returns a synced point near the end of a segment, so that recovery need not scan the earlier frames for torn
     * writes. It probes frames at doubling distances from the end. It stops at the first probed frame that was synced
     * according to the durable_blocks field of a frame probed before.
     *
     * @return {@code start} if no such point is found after it, or if a probed frame is invalid
     */
    static LedgerPoint lateStart(Segment segment, LedgerPoint start) throws IOException {
        SegmentReader reader = new SegmentReader(segment, SegmentReader.SMALL_WINDOW);
        long size = segment.size() & -Long.BYTES;
        long durable = 0;
        try {
            for (long back = FIRST_PROBE_DISTANCE; size - back > start.place().offset(); back *= 2) {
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
            return start; // The full scan finds this frame again, and classifies it as torn or corrupt.
        }
    }

    /**
     * Scans to the end of the segment's valid frames, and classifies anything invalid after them.
     *
     * @param signed called with the ledger's apparent block count, for further evidence of synced blocks
     * @throws CorruptionException if a synced block is missing or invalid, or a valid block breaks the chain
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
        LedgerPoint possiblyTorn = possiblyTornFrom;
        durableBlocks = Math.max(durableBlocks, signed.beyond((possiblyTorn == null ? point : possiblyTorn).blocks()));
        if (possiblyTorn != null && durableBlocks <= possiblyTorn.blocks()) {
            torn = saltedValueError;
            point = possiblyTorn;
            sealOffset = -1;
            frames.removeIf(frame -> frame.height() >= possiblyTorn.blocks());
        }
        if (durableBlocks > point.blocks()) {
            throw corruption(torn);
        }
        return new Result(point, durableBlocks, List.copyOf(frames), sealOffset, torn);
    }

    /**
     * The readable prefix of a segment.
     *
     * @param end the point after the last readable block
     * @param bad the corruption that follows {@code end}, or null if the segment is readable up to its seal or the end
     *     of its data
     */
    record Prefix(LedgerPoint end, @Nullable CorruptionException bad) {}

    /** Scans up to the first invalid frame, without deciding whether that is a torn write or corruption. */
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

    /**
     * Reads the next block, and verifies the checksums of its unsalted values. Returns null at the seal, or at the end
     * of an unsealed segment.
     */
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
        if (before.blocks() >= durableBlocks && possiblyTornFrom == null) {
            try {
                block.checkValueFrames(true);
            } catch (CorruptionException e) {
                possiblyTornFrom = before;
                saltedValueError = e;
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

    private CorruptionException corruption(@Nullable CorruptionException bad) {
        String evidence = "this is damage, not a torn write: block " + point.blocks() + " is missing or damaged, but "
                + durableBlocks + " blocks were known to be on disk";
        String file = reader.segment().name();
        if (bad == null) {
            return new CorruptionException(file, point.place().offset(), 0, "the ledger ends here; " + evidence);
        }
        return bad.toldAs(bad.reason() + " (" + evidence + ")");
    }
}
