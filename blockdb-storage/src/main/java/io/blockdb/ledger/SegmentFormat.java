package io.blockdb.ledger;

import io.blockdb.base.BlockPlace;
import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.base.LedgerId;
import io.blockdb.base.LedgerPoint;
import io.blockdb.base.Position;
import io.blockdb.base.UnsupportedFormatException;
import io.blockdb.segments.FrameIndex;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.zip.CRC32C;

/**
 * The format of a <i>segment</i>, one file of the ledger. Segments are named {@code ledger/0000000001.seg} and so on,
 * numbered from 1 without gaps. They cannot be rebuilt from other data.
 *
 * <p>A segment consists of a header, frames ({@link FrameFormat}) and, if there is a next segment, a footer called the
 * <i>seal</i>. Each frame begins at a multiple of 8 bytes, directly after the previous one. The last segment may be
 * preallocated with zeros, so zeros up to the end of the file mark the end of the ledger. All numbers are big-endian.
 *
 * <pre>
 * header, 96 bytes                                      seal, 88 bytes
 *   0  8  magic "BLOCKDBL"                                0  4  magic "BDBS"
 *   8  4  CRC32C of bytes 12 to 95                        4  4  CRC32C of bytes 8 to 87
 *  12  4  format version, 2                               8  8  nonce of the segment
 *  16  8  file number                                    16  8  own offset in the segment
 *  24  8  nonce                                          24  8  blocks in this segment
 *  32  8  height of the first block                      32  8  entries in this segment
 *  40  8  sequence of its first entry                    40  8  height of the first block
 *  48 32  hash of the block before, zeros at height 0    48  8  height of the last block
 *  80 16  ledger id                                      56 32  hash of the last block
 * </pre>
 *
 * <p>The nonce is a random number that is chosen when the segment is created. No interface reveals it, so no client can
 * store a value whose bytes look like a frame of this segment.
 *
 * <p>Checksums: those of the header and the seal cover everything except the magic, which is compared, and the checksum
 * itself. Later versions must keep the header's length and the positions of its first three fields, so that a reader
 * can distinguish a newer version from corruption.
 *
 * <p>Torn writes: the header and the directory entry are synced before the first frame is written, so a segment without
 * a valid header contains no frame. A segment is sealed, truncated to its length and synced before the next one is
 * created. So only the last segment can end in a torn write, and every segment that has a successor, even an empty one,
 * ends with its seal.
 *
 * <p>Versions: BlockDB 0.1 writes version 1. Version 2 may also contain short frames ({@link ShortFrameFormat}).
 * Version 3 is a thin file, which omits the zeros of erased values, and version 4 is a compressed file.
 * {@link io.blockdb.segments.SegmentFile} reads both as the original segment.
 */
final class SegmentFormat {
    /** The first eight bytes of a segment, "BLOCKDBL". Part of the file format, so it must never change. */
    static final long MAGIC = 0x424c4f434b44424cL;

    /** The first four bytes of a seal, "BDBS". Part of the file format, so it must never change. */
    static final int SEAL_MAGIC = 0x42444253;

    static final int VERSION = 2;
    static final int VERSION_WITH_SHORT_FRAMES = 2;
    static final int HEADER_LENGTH = 96;
    static final int SEAL_LENGTH = 88;

    private static final VarHandle INT = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);
    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    private SegmentFormat() {}

    /**
     * The decoded header of a segment. {@code previousHash} is the hash of the block before the segment's first one.
     */
    record Header(
            int version,
            long fileNumber,
            long nonce,
            long firstHeight,
            long firstSequence,
            Hash previousHash,
            LedgerId ledgerId) {

        /**
         * Returns whether this segment continues the chain at {@code point}: its first height, first sequence and
         * previous hash must match.
         */
        boolean follows(LedgerPoint point) {
            return firstHeight == point.blocks()
                    && firstSequence == point.entries()
                    && previousHash.equals(point.lastHash());
        }

        /**
         * Returns the point at the start of the segment. The header stores neither the previous block's timestamp,
         * which the caller supplies, nor its consensus position, which is left empty.
         */
        LedgerPoint start(long timestamp) {
            return new LedgerPoint(
                    firstHeight,
                    firstSequence,
                    previousHash,
                    timestamp,
                    Position.NONE,
                    new BlockPlace(fileNumber, HEADER_LENGTH));
        }

        /** Returns the frame index entry for the segment's first block. */
        FrameIndex.Start firstFrame() {
            return new FrameIndex.Start(firstHeight, firstSequence, HEADER_LENGTH);
        }

        /** Returns the seal that this segment must have if its blocks end at {@code end}. */
        Seal sealAt(LedgerPoint end) {
            return new Seal(
                    end.blocks() - firstHeight,
                    end.entries() - firstSequence,
                    firstHeight,
                    end.blocks() - 1,
                    end.lastHash());
        }
    }

    /**
     * The footer that ends a full segment, with the numbers of its blocks and entries, its range of heights, and its
     * last block's hash.
     */
    record Seal(long blocks, long entries, long firstHeight, long lastHeight, Hash lastHash) {}

    static String fileName(long fileNumber) {
        String digits = Long.toString(fileNumber);
        return "0".repeat(Math.max(0, 10 - digits.length())) + digits + ".seg";
    }

    /** Returns the number in a segment's file name, or -1 if {@code name} is not a segment's. */
    static long fileNumber(String name) {
        if (!name.matches("[0-9]{10}\\.seg")) {
            return -1;
        }
        return Long.parseLong(name.substring(0, 10));
    }

    static byte[] encode(Header header) {
        ByteWriter out = new ByteWriter(HEADER_LENGTH);
        out.i64(MAGIC).i32(0).i32(header.version).i64(header.fileNumber).i64(header.nonce);
        out.i64(header.firstHeight).i64(header.firstSequence).bytes(header.previousHash.toBytes());
        out.bytes(header.ledgerId.toBytes());
        out.setI32(8, crc(out.array(), 12, HEADER_LENGTH - 12));
        return out.toBytes();
    }

    /**
     * Parses and validates a segment header.
     *
     * @param file the file's name, for messages
     * @param available the number of valid bytes in {@code bytes}
     * @param fileNumber the segment number that the header must contain
     * @throws UnsupportedFormatException if the header is intact but has an unsupported version
     * @throws CorruptionException if the header is corrupt, or not that of this segment
     */
    static Header parseHeader(String file, byte[] bytes, int available, long fileNumber)
            throws CorruptionException, UnsupportedFormatException {
        if (available < HEADER_LENGTH) {
            throw new CorruptionException(
                    file,
                    0,
                    available,
                    "segment header has " + HEADER_LENGTH + " bytes, but the file has only " + available);
        }
        long magic = getLong(bytes, 0);
        if (magic != MAGIC) {
            throw new CorruptionException(
                    file,
                    0,
                    HEADER_LENGTH,
                    "not a segment of a BlockDB ledger: expected magic %016x, found %016x".formatted(MAGIC, magic));
        }
        check(file, 0, HEADER_LENGTH, "segment header", getInt(bytes, 8), crc(bytes, 12, HEADER_LENGTH - 12));
        int version = getInt(bytes, 12);
        if (version < 1 || version > VERSION) {
            throw UnsupportedFormatException.version(file, version, 1, VERSION);
        }
        Header header = new Header(
                version,
                getLong(bytes, 16),
                getLong(bytes, 24),
                getLong(bytes, 32),
                getLong(bytes, 40),
                Hash.of(bytes, 48, Hash.LENGTH),
                LedgerId.of(bytes, 80));
        if (header.fileNumber != fileNumber) {
            throw new CorruptionException(
                    file, 16, 8, "segment " + header.fileNumber + " has the file name of segment " + fileNumber);
        }
        return header;
    }

    static byte[] encode(Seal seal, long nonce, long offset) {
        ByteWriter out = new ByteWriter(SEAL_LENGTH);
        out.i32(SEAL_MAGIC).i32(0).i64(nonce).i64(offset);
        out.i64(seal.blocks).i64(seal.entries).i64(seal.firstHeight).i64(seal.lastHeight);
        out.bytes(seal.lastHash.toBytes());
        out.setI32(4, crc(out.array(), 8, SEAL_LENGTH - 8));
        return out.toBytes();
    }

    /** Parses the seal at {@code at}, which was read from {@code offset} of the file. */
    static Seal parseSeal(String file, byte[] bytes, int at, long nonce, long offset) throws CorruptionException {
        if (getInt(bytes, at) != SEAL_MAGIC) {
            throw new CorruptionException(
                    file,
                    offset,
                    SEAL_LENGTH,
                    "expected a seal with magic %08x, found %08x".formatted(SEAL_MAGIC, getInt(bytes, at)));
        }
        check(file, offset, SEAL_LENGTH, "seal", getInt(bytes, at + 4), crc(bytes, at + 8, SEAL_LENGTH - 8));
        if (getLong(bytes, at + 8) != nonce || getLong(bytes, at + 16) != offset) {
            throw new CorruptionException(file, offset, SEAL_LENGTH, "this seal belongs elsewhere");
        }
        return new Seal(
                getLong(bytes, at + 24),
                getLong(bytes, at + 32),
                getLong(bytes, at + 40),
                getLong(bytes, at + 48),
                Hash.of(bytes, at + 56, Hash.LENGTH));
    }

    /** Returns whether the 88 bytes at {@code at} are a seal with a valid checksum and this nonce and offset. */
    static boolean isSeal(byte[] bytes, int at, long nonce, long offset) {
        return getInt(bytes, at) == SEAL_MAGIC
                && getLong(bytes, at + 8) == nonce
                && getLong(bytes, at + 16) == offset
                && getInt(bytes, at + 4) == crc(bytes, at + 8, SEAL_LENGTH - 8);
    }

    static void check(String file, long offset, long length, String what, int expected, int found)
            throws CorruptionException {
        if (expected != found) {
            throw new CorruptionException(
                    file,
                    offset,
                    length,
                    what + " checksum mismatch: expected %08x, found %08x".formatted(expected, found));
        }
    }

    static int crc(byte[] bytes, int offset, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, offset, length);
        return (int) crc.getValue();
    }

    static int getInt(byte[] bytes, int at) {
        return (int) INT.get(bytes, at);
    }

    static long getLong(byte[] bytes, int at) {
        return (long) LONG.get(bytes, at);
    }

    /** Rounds {@code length} up to a multiple of 8. */
    static int padded(int length) {
        return (length + 7) & ~7;
    }
}
