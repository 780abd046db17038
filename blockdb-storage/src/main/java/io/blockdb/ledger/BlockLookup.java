package io.blockdb.ledger;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerPoint;
import io.blockdb.segments.FrameIndex;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds and reads single blocks by height or by sequence number. A block's <i>body</i> is the block without the values
 * that have their own frames.
 *
 * <p>Threading: thread-safe.
 */
final class BlockLookup {
    /**
     * The maximum total length in bytes of the frames that one call of {@link #bodiesFrom} covers. The first frame is
     * read even if it is longer.
     */
    private static final int READ_AHEAD_BYTES_MAX = 64 << 10;

    private final SegmentPool pool;

    /** The corruption that follows the readable part of a read-only ledger, or null if there is none. */
    private final @Nullable CorruptionException corruption;

    BlockLookup(SegmentPool pool, @Nullable CorruptionException corruption) {
        this.pool = pool;
        this.corruption = corruption;
    }

    /**
     * Reads the block at an offset of a segment. The implementation decides whether to include the values that have
     * their own frames.
     */
    @FunctionalInterface
    interface BlockReader {
        LedgerBlock read(SegmentReader reader, long offset) throws IOException;
    }

    /**
     * Reads the block at {@code height}, which must be before {@code head}, the end of the ledger (null if the ledger
     * is empty).
     */
    LedgerBlock atHeight(@Nullable LedgerPoint head, long height, BlockReader blockReader) throws IOException {
        checkBelow("height", height, head == null ? 0 : head.blocks());
        return read(pool.segmentOfHeight(height), height, Long.MAX_VALUE, blockReader);
    }

    /**
     * Reads the block that contains {@code sequence}, which must be before {@code head}, the end of the ledger (null if
     * the ledger is empty).
     */
    LedgerBlock ofSequence(@Nullable LedgerPoint head, long sequence, BlockReader blockReader) throws IOException {
        checkBelow("sequence", sequence, head == null ? 0 : head.entries());
        return read(pool.segmentOfSequence(sequence), Long.MAX_VALUE, sequence, blockReader);
    }

    /**
     * Reads consecutive blocks without their separately framed values. It starts at the nearest block that the
     * segment's frame index lists, and ends with the block that contains {@code sequence}.
     */
    List<LedgerBlock> bodiesUpTo(@Nullable LedgerPoint head, long sequence) throws IOException {
        checkBelow("sequence", sequence, head == null ? 0 : head.entries());
        long number = pool.segmentOfSequence(sequence);
        try (Segment segment = pool.acquire(number)) {
            SegmentReader reader = new SegmentReader(segment, SegmentReader.SMALL_WINDOW);
            FrameIndex index = pool.frames().checked(reader, Long.MAX_VALUE, sequence);
            long last = reader.find(index, Long.MAX_VALUE, sequence);
            List<LedgerBlock> bodies = new ArrayList<>();
            for (long offset = index.atSequence(sequence).offset(); offset <= last; ) {
                LedgerBlock body = reader.bodyAt(offset);
                bodies.add(body);
                offset += body.frameLength();
            }
            return bodies;
        }
    }

    /**
     * Reads consecutive blocks without their separately framed values, from the block that contains sequence
     * {@code first} to the one that contains {@code last}. Stops early at {@link #READ_AHEAD_BYTES_MAX}, at the end of
     * the segment, and before a later block that is unreadable.
     */
    List<LedgerBlock> bodiesFrom(@Nullable LedgerPoint head, long first, long last) throws IOException {
        long entries = head == null ? 0 : head.entries();
        checkBelow("sequence", first, entries);
        try (Segment segment = pool.acquire(pool.segmentOfSequence(first))) {
            SegmentReader reader = new SegmentReader(segment, SegmentReader.SMALL_WINDOW);
            long begin = reader.find(pool.frames().checked(reader, Long.MAX_VALUE, first), Long.MAX_VALUE, first);
            List<LedgerBlock> bodies = new ArrayList<>();
            for (LedgerBlock body = reader.bodyAt(begin); body != null; ) {
                bodies.add(body);
                body = body.holds(Math.max(first, Math.min(last, entries - 1)))
                        ? null
                        : bodyAfter(body, reader, begin + READ_AHEAD_BYTES_MAX);
            }
            return bodies;
        }
    }

    /**
     * Reads the block after {@code block}, without its separately framed values. Returns null if that block is not in
     * this segment, extends beyond offset {@code end}, is unreadable, or does not continue the heights and sequences.
     */
    private static @Nullable LedgerBlock bodyAfter(LedgerBlock block, SegmentReader reader, long end) {
        long offset = block.place().offset() + block.frameLength();
        try {
            if (offset >= end
                    || reader.kindAt(offset) != SegmentReader.Kind.BLOCK
                    || offset + reader.headAt(offset).frameLength() > end) {
                return null;
            }
            LedgerBlock next = reader.bodyAt(offset);
            boolean follows = next.header().height() == block.header().height() + 1
                    && next.header().firstSequence() == block.header().firstSequence() + block.entryCount();
            return follows ? next : null;
        } catch (IOException unreadable) {
            return null; // A later read that needs this block reports the failure.
        }
    }

    private LedgerBlock read(long number, long height, long sequence, BlockReader blockReader) throws IOException {
        try (Segment segment = pool.acquire(number)) {
            SegmentReader reader = new SegmentReader(segment, SegmentReader.SMALL_WINDOW);
            FrameIndex index = pool.frames().checked(reader, height, sequence);
            return blockReader.read(reader, reader.find(index, height, sequence));
        }
    }

    private void checkBelow(String what, long found, long end) throws CorruptionException {
        if (found >= 0 && found < end) {
            return;
        }
        if (found >= 0 && corruption != null) {
            throw corruption.toldAs(corruption.reason());
        }
        throw new IllegalArgumentException(what + " " + found + " is not in the ledger, which ends at " + end);
    }
}
