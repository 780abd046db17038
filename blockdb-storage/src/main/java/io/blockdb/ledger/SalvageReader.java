package io.blockdb.ledger;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerPoint;
import io.blockdb.io.FileSystem;
import io.blockdb.io.ReadableFile;
import io.blockdb.segments.SegmentFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Reads valid blocks from a segment that may be damaged. Invalid blocks are treated as missing, and a missing file as
 * empty.
 *
 * <p>Threading: one thread.
 */
final class SalvageReader implements Closeable {
    private final @Nullable Segment segment;
    private final @Nullable SegmentReader reader;

    private SalvageReader(@Nullable Segment segment) {
        this.segment = segment;
        this.reader = segment == null ? null : new SegmentReader(segment, SegmentReader.WINDOW);
    }

    /**
     * Opens the ledger's own segment with a given header, which may differ from the one in the file.
     *
     * @param path null if there is no readable file
     */
    static SalvageReader own(FileSystem fileSystem, @Nullable Path path, SegmentFormat.Header header)
            throws IOException {
        return new SalvageReader(
                path != null && fileSystem.exists(path) ? Segment.openAs(fileSystem, path, header) : null);
    }

    /** Whether a file begins with a valid segment header, of any segment and ledger. */
    static boolean hasHeader(FileSystem fileSystem, Path path) throws IOException {
        if (!fileSystem.exists(path)) {
            return false;
        }
        byte[] header = new byte[SegmentFormat.HEADER_LENGTH];
        try (ReadableFile file = SegmentFile.open(fileSystem, path)) {
            int length = file.read(0, header, 0, header.length);
            SegmentFormat.parseHeader(path.toString(), header, length, SegmentFormat.getLong(header, 16));
            return true;
        } catch (CorruptionException damaged) {
            return false;
        }
    }

    /**
     * Opens a copy of a segment. If it is a copy of another file, its blocks do not match the header's nonce and are
     * treated as missing.
     */
    static SalvageReader copy(FileSystem fileSystem, @Nullable Path path, SegmentFormat.Header header)
            throws IOException {
        if (path == null || !fileSystem.exists(path)) {
            return new SalvageReader(null);
        }
        return new SalvageReader(Segment.openAs(fileSystem, path, header));
    }

    /** The nonce in the head of a segment's first frame, or null if that head is damaged. */
    static @Nullable Long nonceOfFirstFrame(FileSystem fileSystem, Path path) throws IOException {
        byte[] head = new byte[FrameFormat.HEAD_LENGTH];
        try (ReadableFile file = SegmentFile.open(fileSystem, path)) {
            int length = file.read(SegmentFormat.HEADER_LENGTH, head, 0, head.length);
            boolean whole =
                    length == head.length && FrameFormat.isHeadOfAnySegment(head, 0, SegmentFormat.HEADER_LENGTH);
            return whole ? SegmentFormat.getLong(head, 8) : null;
        }
    }

    /** The block at a point, if it is valid, follows the point, and has all of its values; otherwise null. */
    @Nullable
    LedgerBlock blockAfter(LedgerPoint point) throws IOException {
        LedgerBlock block = blockAfterOrWithout(point);
        if (block == null) {
            return null;
        }
        MissingValueCheck values = new MissingValueCheck();
        values.block(block);
        return values.none() ? block : null;
    }

    /** Like {@link #blockAfter}, but values that can be erased may be missing or half overwritten. */
    @Nullable
    LedgerBlock blockAfterOrWithout(LedgerPoint point) throws IOException {
        SegmentReader frames = reader;
        if (frames == null) {
            return null;
        }
        try {
            long offset = point.place().offset();
            if (frames.kindAt(offset) != SegmentReader.Kind.BLOCK) {
                return null;
            }
            LedgerBlock block = checked(frames, offset);
            block.follow(point);
            return block;
        } catch (CorruptionException notOne) {
            return null;
        }
    }

    private static LedgerBlock checked(SegmentReader frames, long offset) throws IOException {
        LedgerBlock block = frames.blockAt(offset);
        block.checkLedger(frames.segment().header().ledgerId());
        block.checkEntriesRoot();
        new MissingValueCheck().block(block);
        return block;
    }

    /** The first valid block at or after a point, whatever block it follows; null if there is none. */
    @Nullable
    LedgerBlock nextGoodBehind(LedgerPoint point) throws IOException {
        SegmentReader frames = reader;
        if (frames == null) {
            return null;
        }
        FrameHeadSearch heads = search(frames, point.place().offset());
        for (long at; (at = heads.next()) >= 0; ) {
            try {
                LedgerBlock block = checked(frames, at);
                if (block.header().height() >= point.blocks()) {
                    return block;
                }
            } catch (CorruptionException notThis) {
                // The head is undamaged, but the block is not. The next one may be.
            }
        }
        return null;
    }

    private static FrameHeadSearch search(SegmentReader frames, long from) {
        Segment segment = frames.segment();
        return FrameHeadSearch.frames(segment::read, segment.header().nonce(), from);
    }

    /** The largest number of durable blocks that a frame head from an offset on states. */
    long durableBlocksBehind(long offset) throws IOException {
        SegmentReader frames = reader;
        if (frames == null) {
            return 0;
        }
        long durable = 0;
        FrameHeadSearch heads = search(frames, offset);
        for (long at; (at = heads.next()) >= 0; ) {
            try {
                durable = Math.max(durable, frames.headAt(at).durableBlocks());
            } catch (CorruptionException impossibleValues) {
                // Such a head is no evidence.
            }
        }
        return durable;
    }

    /** Whether the segment ends at a point with a valid seal. */
    boolean endsWithSeal(LedgerPoint point) throws IOException {
        SegmentReader frames = reader;
        if (frames == null) {
            return false;
        }
        long offset = point.place().offset();
        try {
            LedgerCursor.checkSeal(frames.segment(), frames.sealAt(offset), offset, point);
            LedgerCursor.checkEndsAt(frames.segment(), offset + SegmentFormat.SEAL_LENGTH);
            return true;
        } catch (CorruptionException notSealed) {
            return false;
        }
    }

    @Override
    public void close() throws IOException {
        Segment open = segment;
        if (open != null) {
            open.close();
        }
    }
}
