package io.blockdb.ledger;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerPoint;
import io.blockdb.segments.FrameIndex;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds and reads single blocks by height or by sequence number.
 *
 * <p>Threading: any thread.
 */
final class BlockLookup {
    /** {@link #bodiesFrom} ends before its frames get longer than this. */
    private static final int READ_AHEAD_BYTES_MAX = 64 << 10;

    private final SegmentPool pool;

    /** Where the ledger is damaged, or null. */
    private final @Nullable CorruptionException damage;

    BlockLookup(SegmentPool pool, @Nullable CorruptionException damage) {
        this.pool = pool;
        this.damage = damage;
    }

    /** Reads the block at an offset, with or without the values that have their own frames. */
    @FunctionalInterface
    interface BlockReader {
        LedgerBlock read(SegmentReader reader, long offset) throws IOException;
    }

    /** Reads the block with a height, which must be below {@code head}. */
    LedgerBlock atHeight(@Nullable LedgerPoint head, long height, BlockReader reading) throws IOException {
        checkBelow("height", height, head == null ? 0 : head.blocks());
        return read(pool.segmentOfHeight(height), height, Long.MAX_VALUE, reading);
    }

    /** Reads the block that contains a sequence number, which must be below {@code head}. */
    LedgerBlock ofSequence(@Nullable LedgerPoint head, long sequence, BlockReader reading) throws IOException {
        checkBelow("sequence", sequence, head == null ? 0 : head.entries());
        return read(pool.segmentOfSequence(sequence), Long.MAX_VALUE, sequence, reading);
    }

    /**
     * Reads the bodies of the blocks from the nearest frame in the index up to the one that contains a sequence number.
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
     * Reads the body of the block that contains {@code first}, and those after it up to the one that contains {@code
     * last}. It stops early after many bytes, at the end of the segment, and before a block that cannot be read.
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

    /** The body of the next block if its frame ends before an offset of the same segment; otherwise null. */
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
            return null; // Whoever needs that block gets the failure then.
        }
    }

    private LedgerBlock read(long number, long height, long sequence, BlockReader reading) throws IOException {
        try (Segment segment = pool.acquire(number)) {
            SegmentReader reader = new SegmentReader(segment, SegmentReader.SMALL_WINDOW);
            FrameIndex index = pool.frames().checked(reader, height, sequence);
            return reading.read(reader, reader.find(index, height, sequence));
        }
    }

    private void checkBelow(String what, long found, long end) throws CorruptionException {
        if (found >= 0 && found < end) {
            return;
        }
        if (found >= 0 && damage != null) {
            throw damage.toldAs(damage.reason());
        }
        throw new IllegalArgumentException(what + " " + found + " is not in the ledger, which ends at " + end);
    }
}
