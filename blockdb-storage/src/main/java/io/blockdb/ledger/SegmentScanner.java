package io.blockdb.ledger;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerId;
import io.blockdb.base.LedgerPoint;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Reads and verifies the blocks of one segment in order, from a file with any name. Each block must follow the previous
 * one and match its own hashes: the entries root and the digests of values.
 *
 * <p>Threading: one thread.
 */
final class SegmentScanner {
    private final SegmentReader reader;
    private final long endOffset;
    private final MissingValueCheck values;
    private LedgerPoint point;
    private boolean sealed;

    /**
     * @param start where to start; at the start of the segment, its header is checked as well
     * @param endOffset where to stop; {@link Long#MAX_VALUE} for the seal or the end of the data
     * @param values checks the values
     * @throws CorruptionException if the segment does not belong to this start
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

    /** The point after the last block read. */
    LedgerPoint point() {
        return point;
    }

    /** Whether the seal was reached. */
    boolean sealed() {
        return sealed;
    }

    /**
     * Reads and checks the next block; null at the end.
     *
     * @throws CorruptionException if the block is damaged, does not match its hashes, or does not follow the previous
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

    /** Reads to the end. */
    SegmentScanner toEnd() throws IOException {
        while (next() != null) {
            // next() checks each block.
        }
        return this;
    }
}
