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
 * Reads the valid blocks of a segment that may be corrupt, for a repair. It treats invalid blocks as missing, and a
 * missing file as empty.
 *
 * <p>Threading: not thread-safe.
 */
final class SalvageReader implements Closeable {
    private final @Nullable Segment segment;
    private final @Nullable SegmentReader reader;

    private SalvageReader(@Nullable Segment segment) {
        this.segment = segment;
        this.reader = segment == null ? null : new SegmentReader(segment, SegmentReader.WINDOW);
    }

    /**
     * Opens a segment of the ledger that is being repaired, using {@code header} instead of the header in the file.
     *
     * @param path the segment's file, or null if there is no usable one
     */
    static SalvageReader own(FileSystem fileSystem, @Nullable Path path, SegmentFormat.Header header)
            throws IOException {
        return new SalvageReader(
                path != null && fileSystem.exists(path) ? Segment.openAs(fileSystem, path, header) : null);
    }

    /** Returns whether a file exists and begins with a valid segment header, of any segment and ledger. */
    static boolean hasHeader(FileSystem fileSystem, Path path) throws IOException {
        if (!fileSystem.exists(path)) {
            return false;
        }
        byte[] header = new byte[SegmentFormat.HEADER_LENGTH];
        try (ReadableFile file = SegmentFile.open(fileSystem, path)) {
            int length = file.read(0, header, 0, header.length);
            SegmentFormat.parseHeader(path.toString(), header, length, SegmentFormat.getLong(header, 16));
            return true;
        } catch (CorruptionException corrupt) {
            return false;
        }
    }

    /**
     * Opens the backup copy of a segment, using {@code header} instead of the header in the file. If the file is a copy
     * of a different segment, its frames have another nonce, and so count as missing.
     */
    static SalvageReader copy(FileSystem fileSystem, @Nullable Path path, SegmentFormat.Header header)
            throws IOException {
        if (path == null || !fileSystem.exists(path)) {
            return new SalvageReader(null);
        }
        return new SalvageReader(Segment.openAs(fileSystem, path, header));
    }

    /** Returns the nonce in the head of a segment's first frame, or null if that head is corrupt. */
    static @Nullable Long nonceOfFirstFrame(FileSystem fileSystem, Path path) throws IOException {
        byte[] head = new byte[FrameFormat.HEAD_LENGTH];
        try (ReadableFile file = SegmentFile.open(fileSystem, path)) {
            int length = file.read(SegmentFormat.HEADER_LENGTH, head, 0, head.length);
            boolean whole =
                    length == head.length && FrameFormat.isHeadOfAnySegment(head, 0, SegmentFormat.HEADER_LENGTH);
            return whole ? SegmentFormat.getLong(head, 8) : null;
        }
    }

    /**
     * Returns the block at {@code point} if it is valid, continues the chain there, and has all its values. Otherwise
     * returns null.
     */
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

    /**
     * Returns the block at {@code point} if it is valid and continues the chain there, and otherwise null. Unlike in
     * {@link #blockAfter}, salted values may be missing or partly overwritten.
     */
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
        } catch (CorruptionException corrupt) {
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

    /**
     * Searches from {@code point} on for the first valid block that has at least the point's height, without checking
     * the chain. Returns null if there is none.
     */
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
            } catch (CorruptionException corrupt) {
                // The frame head is intact, but its block is corrupt. Try the next head.
            }
        }
        return null;
    }

    private static FrameHeadSearch search(SegmentReader frames, long from) {
        Segment segment = frames.segment();
        return FrameHeadSearch.frames(segment::read, segment.header().nonce(), from);
    }

    /**
     * Returns how many blocks were synced according to the intact frame heads at or after {@code offset}: the highest
     * of their durable_blocks fields, or 0 if there is no such head.
     */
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
                // A head with impossible field values is not evidence of a sync.
            }
        }
        return durable;
    }

    /** Returns whether the segment has a matching seal at {@code point}, and ends directly after that seal. */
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
