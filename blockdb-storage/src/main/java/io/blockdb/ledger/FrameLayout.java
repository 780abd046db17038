package io.blockdb.ledger;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.UnsupportedFormatException;
import io.blockdb.proof.BlockHeader;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.MalformedException;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * The offsets of a block's entries and values within its frame. Computing them validates the frame's structure, but no
 * hash.
 *
 * @param leafOffsets the offset of each entry's leaf data in the frame, followed by the end of the last entry's
 * @param valueOffsets the offset of each entry's value: within the frame if the value has its own frame, and otherwise
 *     within the uncompressed inline values
 * @param smallOffset the offset of the stored inline values in the frame
 */
record FrameLayout(int[] leafOffsets, int[] valueOffsets, int smallOffset) {
    /** Offset of an entry's flags in its leaf data (LEDGER.md, section Entry). */
    static final int FLAGS_OFFSET = 3;

    /** Verifies the checksum and padding of a frame's body, and parses the block header. */
    static BlockHeader header(String file, FrameFormat.Head head, byte[] frame) throws IOException {
        SegmentFormat.check(
                file,
                head.offset(),
                head.frameLength(),
                "block",
                head.bodyCrc(),
                SegmentFormat.crc(frame, FrameFormat.HEAD_LENGTH, head.bodyLength()));
        int bodyEnd = FrameFormat.HEAD_LENGTH + head.bodyLength();
        ValueFrameFormat.checkZeros(file, head.offset(), frame, 0, bodyEnd, head.valueAreaStart());
        BlockHeader header;
        try {
            header = BlockHeader.parse(frame, FrameFormat.HEAD_LENGTH, BlockHeader.LENGTH);
        } catch (MalformedException e) {
            throw malformed(file, head, "block header", e);
        }
        if (header.height() != head.height()) {
            throw corrupt(file, head, "frame of height " + head.height() + " holds block " + header.height(), null);
        }
        return header;
    }

    /** Locates the entries and values in a frame whose checksums and block header are already checked. */
    static FrameLayout of(String file, FrameFormat.Head head, byte[] frame, BlockHeader header) throws IOException {
        int table = FrameFormat.HEAD_LENGTH + BlockHeader.LENGTH;
        int leaves = table + 4 * head.valueCount();
        int[] leafOffsets = walkLeaves(file, head, frame, leaves, header.entryCount());
        return new FrameLayout(
                leafOffsets, locateValues(file, head, frame, table, leafOffsets), leaves + head.leafLength());
    }

    /**
     * Creates the exception for data that has a valid checksum but cannot be parsed: {@link UnsupportedFormatException}
     * if it has a newer version, and otherwise {@link CorruptionException}.
     */
    private static IOException malformed(String file, FrameFormat.Head head, String what, MalformedException cause) {
        return cause.isTooNew()
                ? new UnsupportedFormatException(file + " @" + head.offset() + ": " + what + ": " + cause.getMessage())
                : corrupt(file, head, what + ": " + cause.getMessage(), cause);
    }

    private static int[] walkLeaves(String file, FrameFormat.Head head, byte[] frame, int start, long entryCount)
            throws IOException {
        int end = start + head.leafLength();
        int count = (int) Math.min(entryCount, Integer.MAX_VALUE);
        if (count > head.leafLength() / EntryLeaf.FIXED) {
            throw corrupt(file, head, entryCount + " entries do not fit into the block's leaf data", null);
        }
        int[] offsets = new int[count + 1];
        int at = start;
        for (int i = 0; i < count; i++) {
            offsets[i] = at;
            try {
                at += EntryLeaf.lengthAt(frame, at, end - at);
            } catch (MalformedException e) {
                throw malformed(file, head, "entry " + i, e);
            }
        }
        offsets[count] = at;
        if ((frame[offsets[count - 1] + FLAGS_OFFSET] & EntryLeaf.FLAG_JOINED) != 0) {
            throw corrupt(file, head, "the last entry of the block is joined to a following entry", null);
        }
        if (at != end) {
            throw corrupt(file, head, "leaf data of " + count + " entries ends at " + at + ", not at " + end, null);
        }
        return offsets;
    }

    private static int[] locateValues(String file, FrameFormat.Head head, byte[] frame, int table, int[] leafOffsets)
            throws CorruptionException {
        int[] offsets = new int[leafOffsets.length - 1];
        int framed = 0;
        long small = 0;
        int expected = head.valueAreaStart();
        for (int i = 0; i < offsets.length; i++) {
            int length = checkedValueLength(file, head, frame, leafOffsets[i], i);
            if (!BlockEntry.isFramed(frame, leafOffsets[i], head.inlineValueLimit())) {
                offsets[i] = (int) small;
                small += length;
                continue;
            }
            int at = framed < head.valueCount() ? SegmentFormat.getInt(frame, table + 4 * framed) : -1;
            boolean inOrder = framed == 0 ? at == expected : at > expected;
            if (!inOrder || at % 8 != 0 || at > head.frameLength() - ValueFrameFormat.HEAD_LENGTH) {
                throw corrupt(file, head, "value of entry " + i + " cannot begin at " + at, null);
            }
            expected = at;
            offsets[i] = at;
            framed++;
        }
        if (framed != head.valueCount()
                || small != head.smallRawLength()
                || (framed == 0 && head.valueAreaLength() != 0)) {
            throw corrupt(
                    file,
                    head,
                    "the entries have %s framed values and %s bytes of small values, but the frame has %s and %s"
                            .formatted(framed, small, head.valueCount(), head.smallRawLength()),
                    null);
        }
        if (!head.lz4() && head.smallStoredLength() != head.smallRawLength()) {
            throw corrupt(
                    file,
                    head,
                    "small values are not compressed, but their stored length " + head.smallStoredLength()
                            + " is not their raw length " + head.smallRawLength(),
                    null);
        }
        return offsets;
    }

    /**
     * Returns the uncompressed length of an entry's value, after validating that length and the salt length. Reading
     * the value relies on both.
     */
    private static int checkedValueLength(String file, FrameFormat.Head head, byte[] frame, int leaf, int index)
            throws CorruptionException {
        int length = BlockEntry.valueLength(frame, leaf);
        int saltLength = BlockEntry.saltLength(frame, leaf);
        if (length < 0
                || length > EntryLeaf.KEY_PLUS_VALUE_MAX
                || (saltLength != 0 && saltLength != EntryLeaf.SALT_LENGTH)) {
            throw corrupt(
                    file,
                    head,
                    "entry " + index + " has a value of " + Integer.toUnsignedString(length) + " bytes with "
                            + saltLength + " bytes of salt",
                    null);
        }
        return length;
    }

    static CorruptionException corrupt(String file, FrameFormat.Head head, String reason, @Nullable Exception cause) {
        return new CorruptionException(file, head.offset(), head.frameLength(), reason, cause);
    }
}
