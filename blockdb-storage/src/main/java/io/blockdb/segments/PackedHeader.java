package io.blockdb.segments;

import io.blockdb.base.ByteWriter;
import io.blockdb.base.LedgerId;
import io.blockdb.io.ReadableFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The header of a compressed segment file. Every read needs the header, so it is stored both at the start and at the
 * end of the file, and one corrupt spot cannot lose the whole segment. Each copy includes the <i>preface</i>: the
 * original segment's header and the Deflate dictionary.
 *
 * <p>A compressed file always has an odd length, whereas a thin file or a plain sealed segment has an even length. So a
 * value at the end of an uncompressed file is never mistaken for the second header copy.
 */
final class PackedHeader {
    static final int LENGTH = 96;
    static final int DICTIONARY_LENGTH_MAX = 32 << 10;

    /** The magic "PACK", which identifies a compressed segment. Part of the file format, so it must never change. */
    private static final int PACKED_MAGIC = 0x5041434b;

    private static final int VERSION = 4;

    /** The maximum accepted length in bytes of a segment and of its compressed file: twice the largest segment_size. */
    private static final long SIZE_MAX = 8L << 30;

    private static final int TABLE_LENGTH_MAX = 16 << 20;

    private final Fields fields;
    private final byte[] preface;
    private final byte[] dictionary;

    /**
     * The fixed-length fields of the header.
     *
     * @param size the length of the original segment in bytes
     * @param fileSize the length of the compressed file in bytes
     */
    record Fields(long size, long fileSize, int tableLength, int tableCrc, int prefaceLength, int prefaceCrc) {
        byte[] encode() {
            ByteBuffer out = ByteBuffer.allocate(LENGTH);
            out.putLong(ThinFormat.MAGIC).putInt(0).putInt(VERSION).putInt(PACKED_MAGIC);
            out.putLong(size).putLong(fileSize).putInt(tableLength).putInt(tableCrc);
            out.putInt(prefaceLength).putInt(prefaceCrc);
            return out.putInt(8, ThinFormat.crc(out, ThinFormat.VERSION_AT, LENGTH))
                    .array();
        }

        static @Nullable Fields read(ReadableFile file, long position) throws IOException {
            ByteBuffer in = ThinFormat.readPadded(file, position, LENGTH).position(20);
            Fields found = new Fields(in.getLong(), in.getLong(), in.getInt(), in.getInt(), in.getInt(), in.getInt());
            return in.rewind().equals(ByteBuffer.wrap(found.encode())) && found.arePossible() ? found : null;
        }

        private boolean arePossible() {
            return size > Frames.SEGMENT_HEADER_LENGTH
                    && size <= SIZE_MAX
                    && fileSize > 0
                    && fileSize <= SIZE_MAX
                    && tableLength > 0
                    && tableLength <= TABLE_LENGTH_MAX
                    && prefaceLength >= Frames.SEGMENT_HEADER_LENGTH
                    && prefaceLength <= Frames.SEGMENT_HEADER_LENGTH + DICTIONARY_LENGTH_MAX
                    && tableAt() > chunksAt();
        }

        long chunksAt() {
            return (long) LENGTH + prefaceLength;
        }

        long tableAt() {
            return copyAt() - tableLength;
        }

        long copyAt() {
            return fileSize - LENGTH - prefaceLength;
        }
    }

    PackedHeader(Fields fields, byte[] preface) {
        this.fields = fields;
        this.preface = preface;
        this.dictionary = Arrays.copyOfRange(preface, Frames.SEGMENT_HEADER_LENGTH, preface.length);
    }

    /**
     * Reads the header, using the copy at the end of the file if the first is corrupt. Returns null if the file is not
     * a compressed segment.
     */
    static @Nullable PackedHeader read(ReadableFile file) throws IOException {
        Fields fields = Fields.read(file, 0);
        if (fields == null) {
            long length = file.size();
            fields = length % 2 == 1 && length > LENGTH ? Fields.read(file, length - LENGTH) : null;
            if (fields == null || fields.fileSize != length) {
                return null;
            }
        }
        byte[] preface = new byte[fields.prefaceLength];
        for (long position : new long[] {LENGTH, fields.copyAt()}) {
            file.read(position, preface, 0, preface.length);
            if (Frames.crc(preface, 0, preface.length) == fields.prefaceCrc) {
                return new PackedHeader(fields, preface);
            }
        }
        Arrays.fill(preface, SegmentLayout.UNKNOWN);
        return new PackedHeader(fields, preface);
    }

    /** Returns the header copy for the start of the file: the fixed fields, and then the preface. */
    byte[] front() {
        return new ByteWriter(LENGTH).bytes(fields.encode()).bytes(preface).toBytes();
    }

    /** Returns the header copy for the end of the file: the preface, and then the fixed fields. */
    byte[] back() {
        return new ByteWriter(LENGTH).bytes(preface).bytes(fields.encode()).toBytes();
    }

    Fields fields() {
        return fields;
    }

    byte[] preface() {
        return preface;
    }

    byte[] dictionary() {
        return dictionary;
    }

    long nonce() {
        return ByteBuffer.wrap(preface).getLong(Frames.SEGMENT_NONCE);
    }

    LedgerId ledgerId() {
        return LedgerId.of(preface, Frames.SEGMENT_LEDGER_ID);
    }

    FrameIndex.Start firstFrame() {
        ByteBuffer segment = ByteBuffer.wrap(preface);
        return new FrameIndex.Start(
                segment.getLong(Frames.SEGMENT_HEIGHT),
                segment.getLong(Frames.SEGMENT_SEQUENCE),
                Frames.SEGMENT_HEADER_LENGTH);
    }
}
