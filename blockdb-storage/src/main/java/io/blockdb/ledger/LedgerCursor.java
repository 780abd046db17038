package io.blockdb.ledger;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerPoint;
import java.io.Closeable;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Reads the ledger's blocks sequentially from a given point, across segments. Checks that each block continues the
 * chain: its height, sequence, previous hash, ledger id and timestamp.
 *
 * <p>Threading: not thread-safe. Blocks may be appended concurrently.
 */
public final class LedgerCursor implements Closeable {
    private final SegmentPool pool;
    /** The height at which reading ends, exclusive. */
    private final long endHeight;

    /** The erased values to blank in the returned blocks, or null to return the blocks unchanged. */
    private final @Nullable ErasedValues erased;

    /** The corruption to throw on reaching {@link #endHeight}, or null to end normally there. */
    private final @Nullable CorruptionException corruption;

    private LedgerPoint point;
    private final CurrentSegmentReader reader = new CurrentSegmentReader(this::open);
    private boolean fromDisk;
    private boolean replaying;
    private long valuesCheckedFrom = Long.MAX_VALUE;
    private int window = SegmentReader.WINDOW;

    /** The offset up to which the current segment has been decompressed in advance during a replay. */
    private long decompressedTo;

    LedgerCursor(
            SegmentPool pool,
            LedgerPoint start,
            @Nullable LedgerPoint end,
            @Nullable ErasedValues erased,
            @Nullable CorruptionException corruption) {
        this.pool = pool;
        this.point = start;
        this.endHeight = end == null ? 0 : end.blocks();
        this.erased = erased;
        this.corruption = corruption;
    }

    /**
     * Makes the cursor bypass the page cache if the file system allows that, so that it returns what is really on disk.
     * The blocks to be read must be synced.
     */
    public LedgerCursor fromDisk() {
        fromDisk = true;
        return this;
    }

    /** Makes the cursor use a small read buffer, which is faster for one or two blocks. */
    public LedgerCursor fewBlocks() {
        window = SegmentReader.SMALL_WINDOW;
        return this;
    }

    /**
     * Configures the cursor for replay at startup. From {@code height} on, it verifies the checksums of all unsalted
     * values. Earlier blocks may lack the values that have their own frames, because the index needs only their
     * locations.
     */
    LedgerCursor replayingWithChecksFrom(long height) {
        replaying = true;
        valuesCheckedFrom = height;
        return this;
    }

    /** Returns the point after the last block that was read. */
    public LedgerPoint point() {
        return point;
    }

    /**
     * Reads the next block, or returns null at the end.
     *
     * @throws CorruptionException if the block is corrupt, missing, or does not follow the previous one
     */
    public @Nullable LedgerBlock next() throws IOException {
        if (point.blocks() >= endHeight) {
            CorruptionException atEnd = corruption;
            if (atEnd != null) {
                throw atEnd.toldAs(atEnd.reason());
            }
            return null;
        }
        for (; ; ) {
            SegmentReader frames = readerOf(point.place().segment());
            long offset = point.place().offset();
            if (replaying && offset >= decompressedTo) {
                // Decompress ahead in parallel. Startup waits for the replay, and decompression is about half of its
                // cost.
                decompressedTo = frames.segment().file().unpackAhead(offset);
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
        decompressedTo = 0;
    }

    /**
     * Checks that a segment's length is {@code end}, the offset after its seal. This must hold for every segment that
     * has a successor.
     */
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

    /** Checks that a seal's counts, heights and hash match a segment whose blocks end at {@code point}. */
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
