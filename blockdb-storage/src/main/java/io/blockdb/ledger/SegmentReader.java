package io.blockdb.ledger;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.proof.BlockHeader;
import io.blockdb.segments.FrameIndex;
import java.io.IOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Reads the frames and the seal of one segment through a buffer, the <i>window</i>, so that consecutive frames need few
 * system calls.
 *
 * <p>Threading: not thread-safe.
 */
final class SegmentReader {
    /** The kind of record that begins at an offset of a segment. */
    enum Kind {
        BLOCK,
        SEAL,
        /** The end of the segment's data: the end of the file, or only preallocated zeros up to it. */
        END
    }

    /** The buffer size in bytes for sequential scans. */
    static final int WINDOW = 256 << 10;

    /** The buffer size in bytes for reading a single block. */
    static final int SMALL_WINDOW = 8 << 10;

    private final Segment segment;
    private final byte[] window;
    private long windowStart;
    private int windowLength;

    /**
     * Creates a reader with a buffer of {@code windowSize} bytes, which must be at least the length of the longest
     * short frame.
     */
    SegmentReader(Segment segment, int windowSize) {
        this.segment = segment;
        this.window = new byte[windowSize];
    }

    Segment segment() {
        return segment;
    }

    /**
     * Returns whether a block, the seal or the end of the data is at {@code offset}, judging by the first bytes there.
     *
     * @throws CorruptionException if the bytes are none of these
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

    /** Returns the offset of the first non-zero byte at or after {@code offset}, or -1 if there is none. */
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

    /** Checks that only zeros follow a seal, from {@code offset} to the end of the file. */
    void expectZeros(long offset) throws IOException {
        long stray = firstNonZero(offset);
        if (stray >= 0) {
            throw new CorruptionException(segment.name(), stray, 0, "unexpected data after the seal of the segment");
        }
    }

    private boolean isShort(long offset) throws IOException {
        return load(offset, 1) > 0 && ShortFrameFormat.isMarker(window[indexOf(offset)]);
    }

    /** Reads and validates the head of the full or short frame at {@code offset}. */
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

    /** Reads and decodes the block at {@code offset}, including all its values. */
    LedgerBlock blockAt(long offset) throws IOException {
        return rawBlockAt(offset).decode();
    }

    /** Reads the frame at {@code offset} without decoding it. Only its head is checked. */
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
            throw truncated(offset, length, frame.length, "block");
        }
        return new RawBlock(segment.name(), segment.header(), head, frame);
    }

    /**
     * Finds the frame of the block at a height, or of the block that contains a sequence number. Starts at the nearest
     * indexed frame, skips from head to head, and adds frames to the index on the way. The checksums of block headers
     * and short frames are not verified, but each frame must continue the previous one's height and sequence.
     *
     * @param height the height to find, or {@link Long#MAX_VALUE} to search by sequence
     * @param sequence the sequence number to find, or {@link Long#MAX_VALUE} to search by height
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
                throw discontinuity(before, offset, nextHeight, nextSequence);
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

    /** Returns the indexed frame at which {@link #find} starts with the same arguments. */
    static FrameIndex.Start startOf(FrameIndex index, long height, long sequence) {
        return height == Long.MAX_VALUE ? index.atSequence(sequence) : index.atHeight(height);
    }

    /**
     * Returns whether a frame index entry is correct: its offset has an intact frame head, and that block has the
     * entry's height and first sequence.
     */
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
     * Ensures that the buffer contains the frame head and block header at {@code offset}, using the memory map if
     * possible. Returns the number of buffered bytes from that offset on.
     *
     * @param headOnly true to read nothing further, because the next frame is probably beyond the buffer
     */
    private int loadHead(long offset, boolean headOnly) throws IOException {
        int length = FrameFormat.HEAD_LENGTH + BlockHeader.LENGTH;
        if (offset < windowStart || offset + length > windowStart + windowLength) {
            windowStart = offset;
            windowLength = segment.lookUp(offset, window, length, headOnly ? length : window.length);
        }
        return windowLength - indexOf(offset);
    }

    /**
     * Returns the encoded block header of a frame whose head is already parsed. For a full frame, the checksum that
     * covers the header is not verified.
     */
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

    /**
     * Returns the previous block's hash from the short frame at {@code offset}, or null if no short frame begins there.
     * Verifies no checksum.
     */
    @Nullable
    Hash previousHashIfShort(long offset) throws IOException {
        if (!isShort(offset)) {
            return null;
        }
        need(offset, ShortFrameFormat.HEAD_LENGTH, "block head");
        return ShortFrameFormat.previousHash(window, indexOf(offset));
    }

    /**
     * Creates the exception for a frame at {@code offset} that does not continue the frame at {@code before} (-1 if
     * there is no earlier frame). Both frames are decoded first, so that a corrupt frame causes a more specific
     * exception.
     */
    private CorruptionException discontinuity(long before, long offset, long height, long sequence) throws IOException {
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
     * Returns the block whose frame ends at offset {@code end}, or null if there is none. Searches backwards for a
     * frame head with the segment's nonce, which clients cannot forge. In a compressed segment, searches forwards from
     * the chunk's start instead.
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
            // All offsets here are multiples of 8, so consecutive buffers skip no possible frame head.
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

    /**
     * Follows the frames from offset {@code from} on, and returns the block whose frame ends at {@code end}, or null if
     * there is none.
     */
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

    /** Reads the seal at {@code offset}, and verifies its checksum, nonce and offset. */
    SegmentFormat.Seal sealAt(long offset) throws IOException {
        need(offset, SegmentFormat.SEAL_LENGTH, "seal");
        return SegmentFormat.parseSeal(
                segment.name(), window, indexOf(offset), segment.header().nonce(), offset);
    }

    private void need(long offset, int length, String what) throws IOException {
        int available = load(offset, length);
        if (available < length) {
            throw truncated(offset, available, length, what);
        }
    }

    private CorruptionException truncated(long offset, int available, int length, String what) {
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
     * Fills {@code target} with the segment's bytes from {@code offset} on, from the buffer where possible. Returns the
     * number of bytes copied, which is smaller only at the end of the file.
     */
    private int copy(long offset, byte[] target) throws IOException {
        int buffered = Math.min(target.length, load(offset, 1));
        System.arraycopy(window, indexOf(offset), target, 0, buffered);
        if (buffered == target.length) {
            return buffered;
        }
        return buffered + segment.read(offset + buffered, target, buffered, target.length - buffered);
    }

    /**
     * Ensures that the buffer contains {@code length} bytes from {@code offset} on. The buffer must be at least that
     * large. Returns the number of buffered bytes from that offset on, which is below {@code length} only at the end of
     * the file.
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
