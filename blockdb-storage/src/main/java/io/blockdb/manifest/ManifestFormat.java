package io.blockdb.manifest;

import io.blockdb.base.ByteReader;
import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerId;
import io.blockdb.base.LedgerPoint;
import io.blockdb.base.UnsupportedFormatException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * The file format of {@code index/MANIFEST}, which stores one {@link IndexVersion}. Like the SSTables, it is derived
 * from the ledger: if it is missing or corrupt, the index is rebuilt.
 *
 * <p>All integers are big-endian. The first 24 bytes have this form in all versions, so that an older reader can
 * distinguish a newer version from corruption:
 *
 * <pre>
 *    0        4        8       12                20       24
 *   +--------+--------+-------+-----------------+--------+
 *   |      magic      |version|   file number   | CRC32C |  of bytes 0 to 19
 *   +--------+--------+-------+-----------------+--------+
 * </pre>
 *
 * <p>The file number is the number of the {@link IndexVersion}, which increases with each edit. The body follows from
 * byte 24 without gaps:
 *
 * <pre>
 *    24                 32                      40          44                  44 + 16 r  44 + 120 r
 *   +------------------+-----------------------+-----------+-------------------+----------+----------+--------------+--------+
 *   | next file number | erasures done through | r: 0 or 1 | ledger id, if r=1 | reached  | count, 4 | SSTables ... | CRC32C |
 *   +------------------+-----------------------+-----------+-------------------+----------+----------+--------------+--------+
 *
 *   SSTable
 *    0       4             12          20        28                  36                 44
 *   +-------+-------------+-----------+---------+-------------------+------------------+--------------+-------------+
 *   | level | file number | file size | entries | smallest sequence | largest sequence | smallest key | largest key |
 *   +-------+-------------+-----------+---------+-------------------+------------------+--------------+-------------+
 *
 *   key: its length in 4 bytes, at most 64,256, then its bytes
 * </pre>
 *
 * <p>{@code reached}, present if r = 1, is the output of {@link LedgerPoint#encode}. The ledger id detects the index of
 * another ledger. SSTables are listed by level, level 0 newest first and the others by key, but readers do not rely on
 * the order. The last CRC32C covers the file number again (8 bytes, as in the header) and everything from byte 24 up to
 * itself, so a body with the wrong header is detected.
 *
 * <p>Version 2 has the expiries ({@link ExpiryIndex}) before the last CRC32C, in variable-length numbers: the number of
 * tables; for each table the length of its name, the name, the dropped bits and the number of buckets; for each bucket
 * its time, its first sequence and its length. A manifest without them is written as version 1.
 *
 * <p>Version 3 marks an index that may have SSTables of version 2 ({@link IndexVersion#allowsCodedSstables}). After the
 * SSTables it has 4 bytes: 1 if the expiries follow, and 0 if they do not.
 *
 * <p>Torn writes: they cannot occur, because a new manifest is written to a temporary file and synced before it
 * replaces the old one.
 *
 * <p>A reader rejects unknown versions and extra bytes. Limits: {@value #MAX_LENGTH} bytes.
 */
final class ManifestFormat {
    /** The manifest's name in error messages. */
    static final String DISPLAY_NAME = "index/" + Manifest.FILE_NAME;

    /** The maximum length of the manifest in bytes. At about 150 bytes per SSTable, no index reaches it. */
    static final int MAX_LENGTH = 1 << 30;

    /**
     * The magic number: "BDBMAN", carriage return, line feed. A transfer in text mode would change it. It is stored on
     * disk, and must never change.
     */
    private static final long MAGIC = 0x4244_424d_414e_0d0aL;

    private static final int OLDEST_VERSION = 1;
    private static final int EXPIRIES_VERSION = 2;
    private static final int CODED_VERSION = 3;
    private static final int VERSION = CODED_VERSION;

    private static final int HEADER_LENGTH = 24;
    private static final int HEADER_CRC_OFFSET = 20;
    private static final int CRC_LENGTH = 4;
    private static final int MAX_KEY_LENGTH = 64_256;

    private ManifestFormat() {}

    /** Encodes a version as the complete content of a manifest file. */
    static ByteWriter encode(IndexVersion version) {
        ByteWriter out = new ByteWriter(4096);
        ExpiryIndex expiries = version.totalBytes() == 0 ? null : version.expiries();
        int uncodedFormat = expiries == null ? OLDEST_VERSION : EXPIRIES_VERSION;
        int format = version.allowsCodedSstables() ? CODED_VERSION : uncodedFormat;
        out.i64(MAGIC).i32(format).i64(version.number());
        out.i32(headerChecksum(format, version.number()));
        out.i64(version.nextFileNumber()).i64(version.erasuresDoneThrough());
        LedgerPoint reached = version.reached();
        LedgerId ledgerId = version.ledgerId();
        out.i32(reached == null ? 0 : 1);
        if (ledgerId != null && reached != null) {
            out.bytes(ledgerId.toBytes());
            reached.encode(out);
        }
        List<SstableInfo> files = version.files();
        out.i32(files.size());
        for (SstableInfo file : files) {
            out.i32(file.level()).i64(file.fileNumber()).i64(file.fileSize()).i64(file.entries());
            out.i64(file.smallestSequence()).i64(file.largestSequence());
            out.i32(file.smallestKey().length).bytes(file.smallestKey());
            out.i32(file.largestKey().length).bytes(file.largestKey());
        }
        if (format == CODED_VERSION) {
            out.i32(expiries == null ? 0 : 1);
        }
        if (expiries != null) {
            expiries.encode(out);
        }
        out.i32(bodyChecksum(version.number(), out.array(), out.size() - HEADER_LENGTH));
        return out;
    }

    /**
     * Decodes the complete content of a manifest file.
     *
     * @throws UnsupportedFormatException if the file has an unsupported format version, or is not a manifest
     * @throws CorruptionException if the file is corrupt or truncated
     */
    static IndexVersion decode(byte[] bytes) throws IOException {
        long number = decodeHeader(bytes);
        int end = bytes.length - CRC_LENGTH;
        if (end < HEADER_LENGTH) {
            throw truncated(bytes);
        }
        int expected = new ByteReader(DISPLAY_NAME, end, bytes, end, CRC_LENGTH).i32();
        int found = bodyChecksum(number, bytes, end - HEADER_LENGTH);
        if (expected != found) {
            throw new CorruptionException(
                    DISPLAY_NAME,
                    HEADER_LENGTH,
                    bytes.length - HEADER_LENGTH,
                    "checksum mismatch: expected %08x, found %08x (file damaged or truncated?)"
                            .formatted(expected, found));
        }
        ByteReader in = new ByteReader(DISPLAY_NAME, HEADER_LENGTH, bytes, HEADER_LENGTH, end - HEADER_LENGTH);
        return decodeBody(ByteBuffer.wrap(bytes).getInt(Long.BYTES), number, in, bytes.length);
    }

    /** Checks the header, and returns its file number, which is the number of the {@link IndexVersion}. */
    private static long decodeHeader(byte[] bytes) throws IOException {
        ByteReader in = new ByteReader(DISPLAY_NAME, 0, bytes, 0, bytes.length);
        if (bytes.length < HEADER_LENGTH) {
            if (beginsWithMagic(bytes)) {
                throw truncated(bytes);
            }
            throw notAManifest();
        }
        long magic = in.i64();
        int version = in.i32();
        long number = in.i64();
        int expected = in.i32();
        int found = headerChecksum(version, number);
        if (magic != MAGIC) {
            // The checksum was computed with the correct magic. If it matches, this is a manifest in which only the
            // magic is corrupt; otherwise it is some other file.
            if (expected != found) {
                throw notAManifest();
            }
            throw new CorruptionException(
                    DISPLAY_NAME, 0, 8, "expected magic %016x, found %016x".formatted(MAGIC, magic));
        }
        if (expected != found) {
            throw new CorruptionException(
                    DISPLAY_NAME,
                    0,
                    HEADER_LENGTH,
                    "header checksum mismatch: expected %08x, found %08x".formatted(expected, found));
        }
        if (version < OLDEST_VERSION || version > VERSION) {
            throw UnsupportedFormatException.version(DISPLAY_NAME, version, OLDEST_VERSION, VERSION);
        }
        return number;
    }

    private static boolean beginsWithMagic(byte[] bytes) {
        for (int i = 0; i < Math.min(bytes.length, Long.BYTES); i++) {
            if (bytes[i] != (byte) (MAGIC >>> (56 - 8 * i))) {
                return false;
            }
        }
        return true;
    }

    private static CorruptionException truncated(byte[] bytes) {
        return new CorruptionException(
                DISPLAY_NAME, 0, bytes.length, "the file has only " + bytes.length + " bytes (truncated?)");
    }

    private static UnsupportedFormatException notAManifest() {
        return new UnsupportedFormatException(DISPLAY_NAME + ": is not a manifest of BlockDB");
    }

    private static IndexVersion decodeBody(int format, long number, ByteReader in, int fileLength)
            throws CorruptionException {
        long nextFileNumber = in.i64();
        long erasuresDoneThrough = in.i64();
        boolean known = decodeFlag(in, "the point reached");
        LedgerId ledgerId = known ? LedgerId.of(in.bytes(LedgerId.LENGTH)) : null;
        LedgerPoint reached = known ? LedgerPoint.decode(in) : null;
        int count = in.length32("number of SSTables");
        List<SstableInfo> files = new ArrayList<>();
        try {
            for (int i = 0; i < count; i++) {
                files.add(decodeFile(in));
            }
            boolean coded = format == CODED_VERSION;
            boolean hasExpiries = coded ? decodeFlag(in, "the expiries") : format == EXPIRIES_VERSION;
            ExpiryIndex expiries = hasExpiries ? ExpiryIndex.decode(in) : null;
            in.expectEnd(expiries == null ? "the list of SSTables" : "the expiries");
            return new IndexVersion(
                    number, files, ledgerId, reached, nextFileNumber, erasuresDoneThrough, expiries, coded);
        } catch (IllegalArgumentException e) {
            // The checksum is correct, so the file was written like this, but its content is invalid.
            throw new CorruptionException(
                    DISPLAY_NAME, HEADER_LENGTH, fileLength - HEADER_LENGTH, "violates a rule: " + e.getMessage(), e);
        }
    }

    private static boolean decodeFlag(ByteReader in, String what) throws CorruptionException {
        int known = in.i32();
        if (known != 0 && known != 1) {
            throw in.corrupt(4, "expected 0 or 1 for " + what + ", found " + known);
        }
        return known == 1;
    }

    private static SstableInfo decodeFile(ByteReader in) throws CorruptionException {
        int level = in.i32();
        long fileNumber = in.i64();
        long fileSize = in.i64();
        long entries = in.i64();
        long smallestSequence = in.i64();
        long largestSequence = in.i64();
        byte[] smallestKey = decodeKey(in);
        byte[] largestKey = decodeKey(in);
        return new SstableInfo(
                fileNumber, level, fileSize, entries, smallestKey, largestKey, smallestSequence, largestSequence);
    }

    private static byte[] decodeKey(ByteReader in) throws CorruptionException {
        int length = in.length32("key length");
        if (length > MAX_KEY_LENGTH) {
            throw in.corrupt(4, "key length " + length + " is over the limit of " + MAX_KEY_LENGTH);
        }
        return in.bytes(length);
    }

    private static int headerChecksum(int version, long number) {
        ByteWriter header = new ByteWriter(HEADER_CRC_OFFSET);
        header.i64(MAGIC).i32(version).i64(number);
        return checksum(header.array(), 0, HEADER_CRC_OFFSET, new CRC32C());
    }

    private static int bodyChecksum(long number, byte[] bytes, int bodyLength) {
        ByteWriter prefix = new ByteWriter(Long.BYTES);
        prefix.i64(number);
        CRC32C crc = new CRC32C();
        crc.update(prefix.array(), 0, Long.BYTES);
        return checksum(bytes, HEADER_LENGTH, bodyLength, crc);
    }

    private static int checksum(byte[] bytes, int offset, int length, CRC32C begun) {
        begun.update(bytes, offset, length);
        return (int) begun.getValue();
    }
}
