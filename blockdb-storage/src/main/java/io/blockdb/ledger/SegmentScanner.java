package io.blockdb.ledger;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerId;
import io.blockdb.base.LedgerPoint;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Reads and fully verifies the blocks of one segment in order. The file may have any name, such as a temporary one.
 * Each block must continue the chain, and match its Merkle root and its value digests.
 *
 * <p>Threading: not thread-safe.
 */
final class SegmentScanner {
    private final SegmentReader reader;
    private final long endOffset;
    private final MissingValueCheck values;
    private LedgerPoint point;
    private boolean sealed;

    /**
     * Creates a scanner, and checks that the segment belongs to the expected ledger.
     *
     * @param start the point at which to start. If that is the segment's start, the header must continue the chain
     *     there
     * @param endOffset the offset at which to stop, or {@link Long#MAX_VALUE} to read to the seal or the end of the
     *     data
     * @param values verifies the values, and collects the missing ones
     * @throws CorruptionException if the segment's header does not match {@code ledgerId} or {@code start}
     */
    SegmentScanner(Segment segment, LedgerId ledgerId, LedgerPoint start, long endOffset, MissingValueCheck values)
            throws CorruptionException {
        this.reader = new SegmentReader(segment, SegmentReader.WINDOW);
        this.endOffset = endOffset;
        this.values = values;
        this.point = start;
        SegmentFormat.Header header = segment.header();
        boolean atBegin = start.place().offset() == SegmentFormat.HEADER_LENGTH;
        if (!header.ledgerId().equals(ledgerId) || (atBegin && !header.follows(start))) {
            throw new CorruptionException(
                    segment.name(),
                    0,
                    SegmentFormat.HEADER_LENGTH,
                    "the segment does not begin after block %s of ledger %s, but after block %s of ledger %s"
                            .formatted(start.blocks() - 1, ledgerId, header.firstHeight() - 1, header.ledgerId()));
        }
    }

    /** Returns the point after the last block that was read. */
    LedgerPoint point() {
        return point;
    }

    /** Returns whether the scan has reached the segment's seal and verified it. */
    boolean sealed() {
        return sealed;
    }

    /**
     * Reads and verifies the next block, or returns null at the end of the scan.
     *
     * @throws CorruptionException if the block is corrupt, does not match its hashes, or does not follow the previous
     *     one
     */
    @Nullable
    LedgerBlock next() throws IOException {
        long offset = point.place().offset();
        if (offset >= endOffset) {
            return null;
        }
        switch (reader.kindAt(offset)) {
            case BLOCK -> {
                LedgerBlock block = reader.blockAt(offset);
                block.checkLedger(reader.segment().header().ledgerId());
                LedgerPoint next = block.follow(point);
                block.checkEntriesRoot();
                values.block(block);
                point = next;
                return block;
            }
            case SEAL -> {
                LedgerCursor.checkSeal(reader.segment(), reader.sealAt(offset), offset, point);
                LedgerCursor.checkEndsAt(reader.segment(), offset + SegmentFormat.SEAL_LENGTH);
                reader.segment().file().checkSpareParts(reader.segment().name());
                sealed = true;
                return null;
            }
            default -> {
                return null;
            }
        }
    }

    /** Verifies all remaining blocks, and returns this scanner. */
    SegmentScanner toEnd() throws IOException {
        while (next() != null) {
            // The loop needs no body, because next() verifies each block.
        }
        return this;
    }
}
