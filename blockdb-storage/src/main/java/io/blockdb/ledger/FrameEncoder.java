package io.blockdb.ledger;

import io.blockdb.base.ByteWriter;
import io.blockdb.base.Position;
import io.blockdb.hashing.ParallelPrecompute;
import io.blockdb.proof.BlockHeader;
import io.blockdb.segments.Lz4;
import java.lang.ref.WeakReference;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Encodes a block as a frame ({@link FrameFormat}) in a reusable buffer.
 *
 * <p>Threading: confined to the committer (the holder of the commit lock).
 */
final class FrameEncoder {
    /**
     * The initial size in bytes of each buffer. The frame head and the block header must fit into it, because
     * {@link #encode} writes the header to an array that it fetched before growing the buffer.
     */
    private static final int INITIAL_BYTES = 4 << 10;

    /**
     * The largest buffer, in bytes, that is kept between appends. A larger one is only weakly referenced, so that an
     * idle database does not retain it.
     */
    private static final int KEPT_MAX = 128 << 10;

    private final int inlineValueLimit;
    private ByteWriter frame = new ByteWriter(INITIAL_BYTES);
    private ByteWriter smallValues = new ByteWriter(INITIAL_BYTES);

    /**
     * The oversized buffers that {@link #release} has dropped, which can be reused until the next garbage collection.
     * Null if there are none.
     */
    private @Nullable WeakReference<ByteWriter[]> released;

    private int[] valueOffsets = new int[64];

    /** The height of the last encoded block. {@link #placed} writes this and the following fields to the frame head. */
    private long height;

    private int bodyCrc;
    private int valueCount;
    private int leafLength;
    private int smallStoredLength;
    private int smallRawLength;
    private int valueAreaLength;

    FrameEncoder(int inlineValueLimit) {
        this.inlineValueLimit = inlineValueLimit;
    }

    /**
     * Encodes a block's frame except for the head, which depends on the frame's location and is added by
     * {@link #placed}.
     *
     * @param prepared the precomputed parts of exactly these entries, or null
     * @return the length of the whole frame in bytes
     */
    int encode(BlockHeader header, List<BlockEntry> entries, @Nullable PreparedBlock prepared) {
        reset(entries.size());
        int framed = 0;
        long framedBytes = 0;
        int leaves = 0;
        for (BlockEntry entry : entries) {
            leaves += entry.leaf().length;
            if (entry.isFramed(inlineValueLimit)) {
                framed++;
                framedBytes += entry.valueLength();
            }
        }
        header.encode(
                frame.array(), frame.grow(FrameFormat.HEAD_LENGTH + BlockHeader.LENGTH) + FrameFormat.HEAD_LENGTH);
        int table = frame.grow(4 * framed);
        for (BlockEntry entry : entries) {
            frame.bytes(entry.leaf());
        }
        int smallAt = frame.size();
        if (prepared != null && prepared.inlineValueLimit == inlineValueLimit) {
            smallRawLength = prepared.smallRawLength;
            frame.bytes(prepared.smallStored);
        } else {
            smallRawLength = putSmallValues(entries, inlineValueLimit, smallValues, frame);
        }
        int bodyEnd = frame.size();
        frame.zeros(SegmentFormat.padded(bodyEnd) - bodyEnd);
        int valueArea = frame.size();
        try (ParallelPrecompute<byte[]> precomputed =
                ParallelPrecompute.start(entries.size(), framedBytes, i -> valueFrame(entries.get(i)))) {
            putValueFrames(entries, table, precomputed);
        }
        height = header.height();
        bodyCrc = SegmentFormat.crc(frame.array(), FrameFormat.HEAD_LENGTH, bodyEnd - FrameFormat.HEAD_LENGTH);
        valueCount = framed;
        leafLength = leaves;
        smallStoredLength = bodyEnd - smallAt;
        valueAreaLength = frame.size() - valueArea;
        return frame.size();
    }

    /**
     * Completes the last encoded frame by writing its head, given the segment's nonce and the frame's offset in that
     * segment.
     *
     * @return the frame in the encoder's buffer, valid until the next call
     */
    ByteWriter placed(long nonce, long offset, long durableBlocks, Position position) {
        FrameFormat.Head head = new FrameFormat.Head(
                offset,
                height,
                durableBlocks,
                position,
                bodyCrc,
                smallStoredLength < smallRawLength,
                valueCount,
                leafLength,
                smallStoredLength,
                smallRawLength,
                inlineValueLimit,
                valueAreaLength,
                0);
        FrameFormat.encodeHead(head, nonce, frame.array(), 0);
        return frame;
    }

    /**
     * Encodes a block as a short frame ({@link ShortFrameFormat}) that is to be appended to {@code segment}.
     *
     * @return the frame in the encoder's buffer, valid until the next call; null if the block needs a full frame
     */
    @Nullable
    ByteWriter encodeShort(SegmentWriter segment, BlockHeader header, List<BlockEntry> entries, long durableBlocks) {
        BlockEntry entry = entries.get(0);
        if (entries.size() > 1
                || entry.isFramed(inlineValueLimit)
                || !ShortFrameFormat.holds(segment.header(), header, entry, durableBlocks)) {
            return null;
        }
        reset(1);
        valueOffsets[0] = 0;
        ShortFrameFormat.encode(segment.header(), segment.end(), header, entry, durableBlocks, frame);
        return frame;
    }

    /**
     * Returns where the value frame of entry {@code index} begins in the last encoded frame, or 0 if the value is
     * stored inline.
     */
    int valueOffset(int index) {
        return valueOffsets[index];
    }

    /** Drops oversized buffers once the last encoded frame has been written. {@link #valueOffset} stays valid. */
    void release() {
        if (frame.array().length > KEPT_MAX || smallValues.array().length > KEPT_MAX) {
            released = new WeakReference<>(new ByteWriter[] {frame, smallValues});
            frame = new ByteWriter(INITIAL_BYTES);
            smallValues = new ByteWriter(INITIAL_BYTES);
        }
    }

    private void reset(int entries) {
        if (released != null) {
            ByteWriter[] reused = released.get();
            released = null;
            if (reused != null) {
                frame = reused[0];
                smallValues = reused[1];
            }
        }
        frame.clear();
        smallValues.clear();
        if (valueOffsets.length < entries) {
            valueOffsets = new int[Math.max(entries, 2 * valueOffsets.length)];
        }
    }

    /**
     * Appends the concatenated inline values to {@code out}, compressed with LZ4 if that saves enough, and returns
     * their uncompressed length.
     *
     * @param raw an empty scratch buffer
     */
    static int putSmallValues(List<BlockEntry> entries, int inlineValueLimit, ByteWriter raw, ByteWriter out) {
        for (BlockEntry entry : entries) {
            if (!entry.isFramed(inlineValueLimit)) {
                raw.bytes(entry.value().value());
            }
        }
        int start = out.grow(Lz4.bound(raw.size()));
        int stored = Lz4.compress(raw.array(), 0, raw.size(), out.array(), start);
        if (stored == 0) {
            System.arraycopy(raw.array(), 0, out.array(), start, raw.size());
        }
        out.truncate(start + (stored == 0 ? raw.size() : stored));
        return raw.size();
    }

    private void putValueFrames(List<BlockEntry> entries, int table, @Nullable ParallelPrecompute<byte[]> precomputed) {
        int next = table;
        for (int i = 0; i < entries.size(); i++) {
            BlockEntry entry = entries.get(i);
            valueOffsets[i] = 0;
            if (!entry.isFramed(inlineValueLimit)) {
                continue;
            }
            int at = frame.size();
            valueOffsets[i] = at;
            frame.setI32(next, at);
            next += 4;
            byte[] encoded = precomputed == null ? null : precomputed.made(i);
            if (encoded == null) {
                putValueFrame(entry, at);
            } else {
                frame.bytes(encoded);
            }
        }
    }

    /** Encodes an entry's value frame in a new array. Returns null if the value is inline or erased. Thread-safe. */
    private byte @Nullable [] valueFrame(BlockEntry entry) {
        StoredValue value = entry.value();
        if (!entry.isFramed(inlineValueLimit) || value.isErased()) {
            return null;
        }
        byte[] buffer = new byte[ValueFrameFormat.encodeBound(entry.valueLength(), entry.saltLength())];
        return Arrays.copyOf(buffer, ValueFrameFormat.encode(value.value(), value.salt(), buffer, 0));
    }

    private void putValueFrame(BlockEntry entry, int at) {
        StoredValue value = entry.value();
        int rawLength = entry.valueLength();
        int saltLength = entry.saltLength();
        if (value.isErased()) {
            int length = ValueFrameFormat.lengthMax(rawLength, saltLength);
            frame.grow(length);
            ValueFrameFormat.encodeErased(rawLength, saltLength, frame.array(), at, length);
            return;
        }
        frame.grow(ValueFrameFormat.encodeBound(rawLength, saltLength));
        int length = ValueFrameFormat.encode(value.value(), value.salt(), frame.array(), at);
        frame.truncate(at + length);
    }
}
