package io.blockdb.sstable;

import io.blockdb.base.TableName;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/**
 * The file format of an SSTable: an immutable file that maps (index key, sequence) to an opaque index value, sorted by
 * key in unsigned bytes, and for equal keys by sequence descending. SSTables are derived from the ledger, and rebuilt
 * if they are corrupt.
 *
 * <p>All integers are big-endian; {@code varint} is unsigned LEB128. The file consists of these parts, without gaps:
 *
 * <pre>
 *   header                        24 bytes
 *   frames of data and index pages, every index page right after the last page that it points to
 *   frames of filter chunks       all of the same length, but the last
 *   frames of dictionaries        only in version 2
 *   frame of properties
 *   footer                        40 bytes
 * </pre>
 *
 * <p>Header. The first 24 bytes have this form in all versions, so that an older reader can distinguish a newer version
 * from corruption.
 *
 * <pre>
 *    0        4        8       12                20       24
 *   +--------+--------+-------+-----------------+--------+
 *   |      magic      |version|   file number   | CRC32C |  of bytes 0 to 19
 *   +--------+--------+-------+-----------------+--------+
 * </pre>
 *
 * <p>Frame: a head of 14 bytes, then the stored bytes.
 *
 * <pre>
 *    0    1             2            6               10       14
 *   +----+-------------+------------+---------------+--------+----------------
 *   |kind| compression | raw length | stored length | CRC32C | stored bytes ...
 *   +----+-------------+------------+---------------+--------+----------------
 * </pre>
 *
 * <p>The checksum of a frame covers the file number (8 bytes) and the frame's offset (8 bytes), which are not stored in
 * the frame, then bytes 0 to 9, then the stored bytes. So a valid page from another file or another offset is detected.
 * Each byte of the file is covered by exactly one checksum, except the checksums and the magic.
 *
 * <p>Data page (kind 1) and index page (kind 2), raw:
 *
 * <pre>
 *   page  := entry+ restart* count        restart: 4 bytes, offset in the page of an entry with shared = 0
 *   count := number of restarts, 4 bytes, at least 1; restart[0] = 0
 *   entry := shared unshared value_length sequence key[unshared] value[value_length]      the first four are varints
 * </pre>
 *
 * <p>{@code shared} is the exact number of bytes that the key shares with the previous key, except at a restart, where
 * it is 0. An entry of an index page represents one page below it. Its (key, sequence) is a separator, at or after the
 * last entry of that page and before the first entry of the next; its value is {@code varint offset, varint length} of
 * that page's frame. A separator between different keys is the shortest possible one, with sequence 0. This includes
 * the last separator, which is followed by no key. The root is the page to which no other page points: an index page,
 * or the only data page.
 *
 * <p>Filter chunk (kind 3): up to 64 blocks of 64 bytes of a blocked Bloom filter over the distinct index keys, without
 * sequence. With h = XXH64(key, seed 0) and n blocks in all, the block is ((h &gt;&gt;&gt; 32) * n) &gt;&gt;&gt; 32;
 * with m = fmix64(h) of MurmurHash3, the seven bits of a key are (m &gt;&gt;&gt; 9 i) &amp; 511 for i = 0 to 6; bit b
 * of a block is bit b &amp; 7 (1 = lowest) of its byte b / 8. Seven slices of one mix are independent; double hashing
 * within 512 bits has only 2^17 patterns.
 *
 * <p>Properties (kind 4): see {@link SstableMetadata}. Pages may be LZ4 blocks (compression 1) if that saves an eighth.
 * The other frames are not compressed (compression 0).
 *
 * <p>Version 2 adds the two compressions that {@link io.blockdb.codec} specifies. A data page may have packed
 * hexadecimal keys (compression 2). A file has up to {@value #MAX_DICTIONARIES} dictionaries (kind 5), numbered from 0,
 * and the first byte of a value in a data page says how it is stored:
 *
 * <pre>
 *   none, or 00 to 7f   the index value itself
 *   80 + n              followed by the index value, coded with dictionary n
 *   ff                  followed by the index value itself
 * </pre>
 *
 * <p>Footer, found from the end of the file:
 *
 * <pre>
 *    0                 8                16            24      28       32               40
 *   +-----------------+----------------+-------------+-------+--------+----------------+
 *   |properties offset|properties frame| file number |version| CRC32C |   end magic    |  CRC32C of bytes 0 to 27
 *   |                 |     length     |             |       |        |                |
 *   +-----------------+----------------+-------------+-------+--------+----------------+
 * </pre>
 *
 * <p>Limits: key 64,256 bytes, value 16 MiB, sequence below 2^53, file number at least 1, {@value #MAX_HEIGHT} index
 * levels.
 *
 * <p>Torn writes: a file is used only if the manifest lists it, which happens after the whole file was synced. A file
 * without a footer is corrupt and is never repaired.
 *
 * <p>A reader rejects unknown kinds, compressions and versions. The primary index writes version 2, and secondary
 * indexes write version 1.
 */
public final class SstableFormat {
    /**
     * The magic number at the start of the file: "BDBSST", carriage return, line feed. A transfer in text mode would
     * change it.
     */
    static final long MAGIC = 0x4244_4253_5354_0d0aL;
    /**
     * The magic number at the end of the file: "TSSBDB", line feed, carriage return. It differs from {@link #MAGIC}.
     */
    static final long END_MAGIC = 0x5453_5342_4442_0a0dL;

    static final int OLDEST_VERSION = 1;
    /** The first version with coded values and packed keys. */
    static final int CODED_VERSION = 2;

    static final int VERSION = CODED_VERSION;

    static final int HEADER_LENGTH = 24;
    static final int FOOTER_LENGTH = 40;
    static final int FRAME_HEAD_LENGTH = 14;
    /** Offset of the stored length in a frame's head. */
    static final int STORED_LENGTH_AT = 6;
    /** Length of the part of a frame's head that its checksum covers. */
    static final int FRAME_CHECKED_HEAD_LENGTH = 10;

    /** The frame kind of a data page. Frame kinds are stored on disk, and must never be renumbered. */
    static final int KIND_DATA = 1;

    static final int KIND_INDEX = 2;
    static final int KIND_FILTER = 3;
    static final int KIND_PROPERTIES = 4;
    static final int KIND_DICTIONARY = 5;

    /** The compression code of an uncompressed frame. These codes are stored on disk, and must never be renumbered. */
    static final int COMPRESSION_NONE = 0;

    static final int COMPRESSION_LZ4 = 1;
    static final int COMPRESSION_HEX_KEYS = 2;

    /** The first byte of a value that is coded with dictionary 0. */
    static final int VALUE_CODED = 0x80;
    /** The byte before a plain value that would otherwise be taken for a coded one. */
    static final int VALUE_ESCAPED = 0xff;

    static final int MAX_DICTIONARIES = 64;

    static final int FILTER_BLOCK_LENGTH = 64;
    static final int FILTER_BLOCKS_PER_CHUNK = 64;
    static final int FILTER_CHUNK_LENGTH = FILTER_BLOCK_LENGTH * FILTER_BLOCKS_PER_CHUNK;

    /** The longest index key in bytes: table name, zero byte, key. */
    public static final int MAX_KEY_LENGTH = TableName.MAX_LENGTH + 1 + 64_000;
    /** The longest index value in bytes; the engine's own limit is lower. */
    public static final int MAX_VALUE_LENGTH = 16 << 20;
    /** The highest sequence number. A ledger has at most 2^53 entries. */
    public static final long MAX_SEQUENCE = (1L << 53) - 1;
    /** The maximum uncompressed length of a page in bytes. Only a page with a single large entry comes close. */
    static final int MAX_RAW_LENGTH = 2 * MAX_VALUE_LENGTH;

    static final int MAX_HEIGHT = 32;

    private static final String SUFFIX = ".sst";

    private SstableFormat() {}

    /** Path of the SSTable with a number: {@code index/000012.sst} in the data directory. */
    public static Path path(Path dataDirectory, long fileNumber) {
        return dataDirectory.resolve("index").resolve(fileName(fileNumber));
    }

    /** File name of the SSTable with a number, which is also its name in messages. */
    public static String fileName(long fileNumber) {
        String digits = Long.toString(fileNumber);
        return "0".repeat(Math.max(0, 6 - digits.length())) + digits + SUFFIX;
    }

    /** Returns the name by which error messages refer to a file: the last element of its path. */
    static String displayName(Path file) {
        Path name = file.getFileName();
        return (name == null ? file : name).toString();
    }

    /**
     * Computes the CRC32C of a frame from its file number, its offset, its head in {@code head} and its stored bytes in
     * {@code body}.
     */
    static int frameChecksum(
            long fileNumber, long frameOffset, byte[] head, int headAt, byte[] body, int bodyAt, int length) {
        byte[] location = new byte[16];
        for (int i = 0; i < 8; i++) {
            location[i] = (byte) (fileNumber >>> (56 - 8 * i));
            location[8 + i] = (byte) (frameOffset >>> (56 - 8 * i));
        }
        CRC32C crc = new CRC32C();
        crc.update(location, 0, location.length);
        crc.update(head, headAt, FRAME_CHECKED_HEAD_LENGTH);
        crc.update(body, bodyAt, length);
        return (int) crc.getValue();
    }

    /** CRC32C of a part of an array. */
    static int checksum(byte[] array, int offset, int length) {
        CRC32C crc = new CRC32C();
        crc.update(array, offset, length);
        return (int) crc.getValue();
    }
}
