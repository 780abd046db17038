package io.blockdb.ledger;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerPoint;
import java.io.Closeable;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Reads blocks in order from a point of the ledger on, and checks that each follows the previous one: height, sequence,
 * previous hash, ledger and time. Continues across segments.
 *
 * <p>Threading: one thread at a time; writers may append at the same time.
 */
public final class LedgerCursor implements Closeable {
    private final SegmentPool pool;
    /** The height at which reading ends, exclusive. */
    private final long endHeight;

    /** The erased values, which are removed from the blocks; null to return the blocks unchanged. */
    private final @Nullable ErasedValues erased;

    /**
     * The damage at {@link #endHeight}, if the ledger continues there and this cursor must report it; otherwise null.
     */
    private final @Nullable CorruptionException damage;

    private LedgerPoint point;
    private final CurrentSegmentReader reader = new CurrentSegmentReader(this::open);
    private boolean fromDisk;
    private boolean replaying;
    private long valuesCheckedFrom = Long.MAX_VALUE;
    private int window = SegmentReader.WINDOW;

    /** The offset in the current segment up to which a replay has unpacked it. */
    private long unpackedTo;

    LedgerCursor(
            SegmentPool pool,
            LedgerPoint start,
            @Nullable LedgerPoint end,
            @Nullable ErasedValues erased,
            @Nullable CorruptionException damage) {
        this.pool = pool;
        this.point = start;
        this.endHeight = end == null ? 0 : end.blocks();
        this.erased = erased;
        this.damage = damage;
    }

    /**
     * Makes the cursor bypass the system's cache if the file system allows that, so that it returns what is on the
     * disk. The blocks to read must be synced.
     */
    public LedgerCursor fromDisk() {
        fromDisk = true;
        return this;
    }

    /** Makes the cursor use a small read window, which is faster for one or two blocks. */
    public LedgerCursor fewBlocks() {
        window = SegmentReader.SMALL_WINDOW;
        return this;
    }

    /**
     * Makes the cursor verify the checksums of all values without a salt, from a height on. Earlier blocks may lack the
     * values that have their own frames, because the index needs only their places.
     */
    LedgerCursor replayingWithChecksFrom(long height) {
        replaying = true;
        valuesCheckedFrom = height;
        return this;
    }

    /** The point after the last block read. */
    public LedgerPoint point() {
        return point;
    }

    /**
     * Reads the next block, or returns null at the end.
     *
     * @throws CorruptionException if a block is damaged, missing or does not follow the previous one
     */
    public @Nullable LedgerBlock next() throws IOException {
        if (point.blocks() >= endHeight) {
            CorruptionException behind = damage;
            if (behind != null) {
                throw behind.toldAs(behind.reason());
            }
            return null;
        }
        for (; ; ) {
            SegmentReader frames = readerOf(point.place().segment());
            long offset = point.place().offset();
            if (replaying && offset >= unpackedTo) {
                // An open waits for the replay, and unpacking costs about as much as the rest of it.
                unpackedTo = frames.segment().file().unpackAhead(offset);
            }
            switch (frames.kindAt(offset)) {
                case BLOCK -> {
                    boolean bodyOnly = replaying
                            && point.blocks() < valuesCheckedFrom
                            && frames.segment().file().isPacked();
                    LedgerBlock block = bodyOnly ? frames.bodyAt(offset) : frames.blockAt(offset);
                    block.checkLedger(frames.segment().header().ledgerId());
                    if (point.blocks() >= valuesCheckedFrom) {
                        block.checkValueFrames(false);
                    }
                    if (erased != null) {
                        block.hideErased(erased);
                    }
                    point = block.follow(point);
                    pool.frames().note(frames.segment(), block.header(), offset);
                    return block;
                }
                case SEAL -> passSeal(frames, offset);
                default ->
                    throw new CorruptionException(
                            frames.segment().name(),
                            offset,
                            0,
                            "the segment ends without a seal after block " + (point.blocks() - 1)
                                    + ", but the ledger continues to " + (endHeight - 1));
            }
        }
    }

    private void passSeal(SegmentReader frames, long offset) throws IOException {
        Segment sealed = frames.segment();
        checkSeal(sealed, frames.sealAt(offset), offset, point);
        checkEndsAt(sealed, offset + SegmentFormat.SEAL_LENGTH);
        SegmentFormat.Header before = sealed.header();
        long next = before.fileNumber() + 1;
        SegmentPool.checkFollows(readerOf(next).segment(), before, point);
        point = point.movedTo(Segment.beginOf(next));
        unpackedTo = 0;
    }

    /** Checks that a segment ends directly after its seal. This must be the case if another segment follows. */
    static void checkEndsAt(Segment segment, long end) throws IOException {
        long size = segment.size();
        if (size != end) {
            throw new CorruptionException(
                    segment.name(),
                    end,
                    0,
                    "the segment is sealed and must end here, at " + end + " bytes, but it has " + size);
        }
    }

    /** Checks a seal against the point where it was found. */
    static void checkSeal(Segment segment, SegmentFormat.Seal seal, long offset, LedgerPoint point)
            throws CorruptionException {
        SegmentFormat.Seal expected = segment.header().sealAt(point);
        if (!seal.equals(expected)) {
            throw new CorruptionException(
                    segment.name(),
                    offset,
                    SegmentFormat.SEAL_LENGTH,
                    "seal mismatch: expected " + expected + ", found " + seal);
        }
    }

    private Segment open(long number) throws IOException {
        return fromDisk ? pool.openUncached(number) : pool.acquire(number);
    }

    private SegmentReader readerOf(long number) throws IOException {
        return reader.at(number, window);
    }

    @Override
    public void close() throws IOException {
        Segment uncached = fromDisk ? reader.detach() : null;
        if (uncached != null) {
            pool.keepUncached(uncached);
        }
        reader.close();
    }
}
