package io.blockdb.ledger;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.proof.BlockHeader;
import io.blockdb.segments.FrameIndex;
import java.io.IOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Reads a segment with positional reads, through a window of memory, so that sequential frames need few reads.
 *
 * <p>Threading: one thread at a time.
 */
final class SegmentReader {
    /** What the segment has at an offset. */
    enum Kind {
        BLOCK,
        SEAL,
        /** Nothing, or zeros, to the end of the file. */
        END
    }

    /** For reading from front to back. */
    static final int WINDOW = 256 << 10;

    /** For reading a single block. */
    static final int SMALL_WINDOW = 8 << 10;

    private final Segment segment;
    private final byte[] window;
    private long windowStart;
    private int windowLength;

    /** Creates a reader with a window of this size, which must hold the longest short frame. */
    SegmentReader(Segment segment, int windowSize) {
        this.segment = segment;
        this.window = new byte[windowSize];
    }

    Segment segment() {
        return segment;
    }

    /**
     * Returns what the segment has at an offset.
     *
     * @throws CorruptionException if it is neither the start of a block or seal nor the end
     */
    Kind kindAt(long offset) throws IOException {
        int available = load(offset, SegmentFormat.SEAL_LENGTH);
        int magic = available < 4 ? 0 : SegmentFormat.getInt(window, indexOf(offset));
        if (magic == FrameFormat.MAGIC || isShort(offset)) {
            return Kind.BLOCK;
        }
        if (magic == SegmentFormat.SEAL_MAGIC) {
            return Kind.SEAL;
        }
        if (magic != 0) {
            throw segment.file()
                    .explain(new CorruptionException(
                            segment.name(),
                            offset,
                            FrameFormat.HEAD_LENGTH,
                            "expected a block with magic %08x, found %08x".formatted(FrameFormat.MAGIC, magic)));
        }
        long stray = firstNonZero(offset);
        if (stray >= 0) {
            throw new CorruptionException(
                    segment.name(), offset, stray - offset + 1, "expected a block, found zeros up to offset " + stray);
        }
        return Kind.END;
    }

    /** Offset of the first byte from {@code offset} on that is not zero, or -1. */
    private long firstNonZero(long offset) throws IOException {
        long next = offset;
        for (; ; ) {
            int available = load(next, window.length);
            if (available == 0) {
                return -1;
            }
            int at = indexOf(next);
            for (int i = 0; i < available; i++) {
                if (window[at + i] != 0) {
                    return next + i;
                }
            }
            next += available;
        }
    }

    /** Checks that there are only zeros from {@code offset}, after a seal, to the end of the file. */
    void expectZeros(long offset) throws IOException {
        long stray = firstNonZero(offset);
        if (stray >= 0) {
            throw new CorruptionException(segment.name(), stray, 0, "unexpected data after the seal of the segment");
        }
    }

    private boolean isShort(long offset) throws IOException {
        return load(offset, 1) > 0 && ShortFrameFormat.isMarker(window[indexOf(offset)]);
    }

    /** Reads the head of the frame at an offset. */
    FrameFormat.Head headAt(long offset) throws IOException {
        if (isShort(offset)) {
            need(offset, ShortFrameFormat.HEAD_LENGTH, "block head");
            need(offset, ShortFrameFormat.length(window, indexOf(offset)), "block");
            return ShortFrameFormat.parseHead(segment.name(), window, indexOf(offset), segment.header(), offset);
        }
        need(offset, FrameFormat.HEAD_LENGTH, "block head");
        try {
            return FrameFormat.parseHead(
                    segment.name(), window, indexOf(offset), segment.header().nonce(), offset);
        } catch (CorruptionException e) {
            throw segment.file().explain(e);
        }
    }

    /** Reads the whole block at an offset. */
    LedgerBlock blockAt(long offset) throws IOException {
        return rawBlockAt(offset).decode();
    }

    /** Reads the bytes of the block at an offset, and checks its head. */
    RawBlock rawBlockAt(long offset) throws IOException {
        FrameFormat.Head head = headAt(offset);
        return raw(offset, head, new byte[head.frameLength()]);
    }

    /** Reads the block at an offset without the values that have their own frames. */
    LedgerBlock bodyAt(long offset) throws IOException {
        FrameFormat.Head head = headAt(offset);
        return raw(offset, head, new byte[head.frameLength() - head.valueAreaLength()])
                .decode();
    }

    private RawBlock raw(long offset, FrameFormat.Head head, byte[] frame) throws IOException {
        int length = copy(offset, frame);
        if (length < frame.length) {
            throw cutOff(offset, length, frame.length, "block");
        }
        return new RawBlock(segment.name(), segment.header(), head, frame);
    }

    /**
     * Finds the frame of a height, or the one that contains a sequence number. Starts at the nearest frame in the index
     * and follows the frame heads. On the way it does not verify the checksums of block headers and short frames, but
     * checks that each continues the previous one.
     *
     * @param height the height to look for, or {@link Long#MAX_VALUE}
     * @param sequence the sequence to look for, or {@link Long#MAX_VALUE}
     * @return the frame's offset
     */
    long find(FrameIndex index, long height, long sequence) throws IOException {
        FrameIndex.Start start = startOf(index, height, sequence);
        long nextHeight = start.height();
        long nextSequence = start.sequence();
        long offset = start.offset();
        long before = -1;
        for (; ; ) {
            int available = loadHead(offset, before < 0 || offset - before > window.length / 2);
            int at = indexOf(offset);
            int length = -1;
            long entryCount = -1;
            if (available >= ShortFrameFormat.HEAD_LENGTH && ShortFrameFormat.isMarker(window[at])) {
                length = ShortFrameFormat.length(window, at);
                entryCount =
                        ShortFrameFormat.continues(window, at, segment.header(), nextHeight, nextSequence) ? 1 : -1;
            } else if (available >= FrameFormat.HEAD_LENGTH + BlockHeader.LENGTH) {
                length = FrameFormat.frameLength(window, at, segment.header().nonce(), offset);
                entryCount = BlockHeader.entryCount(window, at + FrameFormat.HEAD_LENGTH, nextHeight, nextSequence);
            }
            if (length < 0 || entryCount < 0) {
                throw brokenOff(before, offset, nextHeight, nextSequence);
            }
            index.note(nextHeight, nextSequence, offset);
            nextHeight++;
            nextSequence += entryCount;
            if (nextHeight > height || nextSequence > sequence) {
                return offset;
            }
            before = offset;
            offset += length;
        }
    }

    /** The frame at which {@link #find} starts. */
    static FrameIndex.Start startOf(FrameIndex index, long height, long sequence) {
        return height == Long.MAX_VALUE ? index.atSequence(sequence) : index.atHeight(height);
    }

    /** Whether the segment has an undamaged head at an offset, and its block has this height and first sequence. */
    boolean hasFrame(FrameIndex.Start frame) throws IOException {
        long offset = frame.offset();
        try {
            if (headAt(offset).isShort()) {
                return ShortFrameFormat.continues(
                        window, indexOf(offset), segment.header(), frame.height(), frame.sequence());
            }
            need(offset, FrameFormat.HEAD_LENGTH + BlockHeader.LENGTH, "block");
        } catch (CorruptionException noFrame) {
            return false;
        }
        int header = indexOf(offset) + FrameFormat.HEAD_LENGTH;
        return BlockHeader.entryCount(window, header, frame.height(), frame.sequence()) > 0;
    }

    /**
     * As {@link #load}, for the head and the header of a block.
     *
     * @param alone whether the next head is probably too far away for the window
     */
    private int loadHead(long offset, boolean alone) throws IOException {
        int length = FrameFormat.HEAD_LENGTH + BlockHeader.LENGTH;
        if (offset < windowStart || offset + length > windowStart + windowLength) {
            windowStart = offset;
            windowLength = segment.lookUp(offset, window, length, alone ? length : window.length);
        }
        return windowLength - indexOf(offset);
    }

    /** The block header of a frame whose head was already read. Does not verify the checksum of a full frame's body. */
    byte[] headerBytes(FrameFormat.Head head) throws IOException {
        if (head.isShort()) {
            return raw(head.offset(), head, new byte[head.frameLength()])
                    .decode()
                    .headerBytes();
        }
        need(head.offset(), FrameFormat.HEAD_LENGTH + BlockHeader.LENGTH, "block");
        int at = indexOf(head.offset()) + FrameFormat.HEAD_LENGTH;
        return Arrays.copyOfRange(window, at, at + BlockHeader.LENGTH);
    }

    /** The previous hash in the short frame at an offset, or null if there is no such frame. Verifies no checksum. */
    @Nullable
    Hash previousHashIfShort(long offset) throws IOException {
        if (!isShort(offset)) {
            return null;
        }
        need(offset, ShortFrameFormat.HEAD_LENGTH, "block head");
        return ShortFrameFormat.previousHash(window, indexOf(offset));
    }

    /** Reports two frames that do not fit together. Reading both completely shows which one is damaged. */
    private CorruptionException brokenOff(long before, long offset, long height, long sequence) throws IOException {
        if (before >= 0) {
            blockAt(before);
        }
        BlockHeader header = blockAt(offset).header();
        return new CorruptionException(
                segment.name(),
                offset,
                0,
                "expected the block of height " + height + " with first sequence " + sequence + ", found "
                        + header.height() + " with " + header.firstSequence());
    }

    /**
     * Searches backwards for the block whose frame ends at an offset; null if there is none. The nonce identifies real
     * frame heads, because clients do not know it.
     */
    @Nullable
    LedgerBlock blockEndingAt(long end) throws IOException {
        if (end % 8 != 0) {
            return null;
        }
        FrameIndex.Start chunk = segment.file().chunkAtOffset(end - 1);
        if (chunk != null) {
            return blockEndingAt(end, chunk.offset());
        }
        long floor = Math.max(SegmentFormat.HEADER_LENGTH, end - FrameFormat.LENGTH_MAX);
        long nonce = segment.header().nonce();
        byte[] bytes = new byte[SMALL_WINDOW + FrameHeadSearch.PROBE_LENGTH];
        for (long high = end - 8; high >= floor; ) {
            // All offsets here are multiples of 8, so no possible head is skipped.
            long low = Math.max(floor, high - SMALL_WINDOW + 8);
            int length = segment.read(low, bytes, 0, (int) (high - low) + FrameHeadSearch.PROBE_LENGTH);
            for (int at = (int) (high - low); at >= 0; at -= 8) {
                if (FrameHeadSearch.isHead(bytes, at, length - at, nonce, low + at)) {
                    boolean endsHere = low + at + headAt(low + at).frameLength() == end;
                    return endsHere ? blockAt(low + at) : null;
                }
            }
            high = low - 8;
        }
        return null;
    }

    /** Searches forwards from a frame. */
    private @Nullable LedgerBlock blockEndingAt(long end, long from) throws IOException {
        for (long offset = from; offset < end && kindAt(offset) == Kind.BLOCK; ) {
            long next = offset + headAt(offset).frameLength();
            if (next == end) {
                return blockAt(offset);
            }
            offset = next;
        }
        return null;
    }

    /** Reads the seal at an offset. */
    SegmentFormat.Seal sealAt(long offset) throws IOException {
        need(offset, SegmentFormat.SEAL_LENGTH, "seal");
        return SegmentFormat.parseSeal(
                segment.name(), window, indexOf(offset), segment.header().nonce(), offset);
    }

    private void need(long offset, int length, String what) throws IOException {
        int available = load(offset, length);
        if (available < length) {
            throw cutOff(offset, available, length, what);
        }
    }

    private CorruptionException cutOff(long offset, int available, int length, String what) {
        return new CorruptionException(
                segment.name(),
                offset,
                length,
                "the segment ends after " + available + " of the " + length + " bytes of this " + what);
    }

    private int indexOf(long offset) {
        return (int) (offset - windowStart);
    }

    /**
     * Fills {@code target} with the bytes from {@code offset} on, using the window if possible. Returns the number of
     * bytes available.
     */
    private int copy(long offset, byte[] target) throws IOException {
        int there = Math.min(target.length, load(offset, 1));
        System.arraycopy(window, indexOf(offset), target, 0, there);
        if (there == target.length) {
            return there;
        }
        return there + segment.read(offset + there, target, there, target.length - there);
    }

    /**
     * Makes the window contain {@code length} bytes from {@code offset} on. The window is at least that large. Returns
     * how many bytes it has from there on, which are fewer than {@code length} only at the end of the file.
     */
    private int load(long offset, int length) throws IOException {
        long end = windowStart + windowLength;
        if (offset < windowStart || offset + length > end) {
            windowStart = offset;
            windowLength = segment.readAtLeast(offset, window, length);
            end = offset + windowLength;
        }
        return (int) (end - offset);
    }
}
