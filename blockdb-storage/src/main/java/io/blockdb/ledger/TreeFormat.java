package io.blockdb.ledger;

import io.blockdb.base.ByteReader;
import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.base.LedgerId;
import io.blockdb.base.LedgerPoint;
import io.blockdb.base.UnsupportedFormatException;
import io.blockdb.io.AtomicFileWriter;
import io.blockdb.io.FileSystem;
import io.blockdb.io.ReadableFile;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The format of the files in {@code tree/}, which store the ledger's Merkle tree. They are derived data: missing or
 * wrong files are rebuilt from the ledger.
 *
 * <p><b>{@code height-HH}</b>, HH = 00, 04, 08, ... 52: the hashes of the tree's nodes at that height, 32 bytes each,
 * without gaps. Height 0 has the leaves, which are the block hashes. A file contains only nodes whose subtree is
 * complete. The files whose height is a multiple of 8 contain the tiles of C2SP tlog-tiles: tile N of level L, with 256
 * hashes, is the 8,192 bytes at 8,192 N of {@code height-(8 L)}, and the partial tile of width W is the first 32 W of
 * them. Hashes beyond the tree size in {@code STATE} are not valid yet, and are rewritten.
 *
 * <p><b>{@code STATE}</b>: the tree size up to which the other files are known to be complete and synced. It is
 * replaced atomically, after they were synced.
 *
 * <pre>
 *   0   8  magic "BLOCKDBT"
 *   8   4  CRC32C of bytes 12 to the end
 *  12   4  format version, 1
 *  16  16  ledger id
 *  32  32  root of the tree of all blocks before the point
 *  64 104  the point of the ledger where the tree was recorded (LedgerPoint)
 * </pre>
 *
 * <p>Versions: all releases from BlockDB 0.1 on write version 1.
 */
final class TreeFormat {
    /** The name of the tree's directory, which is a sibling of the ledger's. */
    static final String DIRECTORY = "tree";

    static final String STATE = "STATE";

    /** The difference in tree height between consecutive files: only every fourth level is stored. */
    static final int HEIGHT_STEP = 4;

    /** Number of hashes in a file that are combined into one hash of the next file. */
    static final int GROUP = 1 << HEIGHT_STEP;

    /**
     * The maximum number of files of hashes. A tree with up to 2^53 - 1 leaves has one for each height 0, 4, ... 52.
     */
    static final int FILES_MAX = 14;

    private static final String TEMPORARY = "STATE.tmp";
    private static final String STATE_DISPLAY_NAME = DIRECTORY + "/" + STATE;

    /** The first eight bytes of {@code STATE}, "BLOCKDBT". Part of the file format, so it must never change. */
    private static final long MAGIC = 0x424c4f434b444254L;

    private static final int VERSION = 1;
    private static final int LENGTH = 64 + LedgerPoint.ENCODED_LENGTH;
    /** The maximum length of the {@code STATE} file in bytes, in any format version. */
    private static final int LENGTH_MAX = 4096;

    private TreeFormat() {}

    /**
     * The content of the {@code STATE} file: the point of the ledger up to which the tree's files are complete and
     * synced.
     *
     * @param root the root of the tree with {@code point.blocks()} leaves
     */
    record State(LedgerId ledgerId, Hash root, LedgerPoint point) {}

    /** Returns the name of the file that stores the tree's nodes at {@code height}. */
    static String fileName(int height) {
        return (height < 10 ? "height-0" : "height-") + height;
    }

    /** Returns the path of the file for {@code height} relative to the data directory, for messages. */
    static String displayName(int height) {
        return DIRECTORY + "/" + fileName(height);
    }

    /**
     * Atomically replaces the {@code STATE} file. The files of hashes and their directory entries must already be
     * synced.
     */
    static void write(FileSystem fileSystem, Path directory, State state) throws IOException {
        ByteWriter out = new ByteWriter(LENGTH);
        out.i64(MAGIC).i32(0).i32(VERSION);
        out.bytes(state.ledgerId().toBytes()).bytes(state.root().toBytes());
        state.point().encode(out);
        out.setI32(8, SegmentFormat.crc(out.array(), 12, LENGTH - 12));
        AtomicFileWriter.write(fileSystem, directory, STATE, TEMPORARY, out.array(), LENGTH);
    }

    /** Durably deletes the {@code STATE} file, so that the next open for writing rebuilds the tree. */
    static void deleteState(FileSystem fileSystem, Path directory) throws IOException {
        Path state = directory.resolve(STATE);
        if (fileSystem.exists(state)) {
            fileSystem.delete(state);
            fileSystem.syncDirectory(directory);
        }
    }

    /** Reads and validates the {@code STATE} file, bypassing the page cache. Returns null if there is no such file. */
    static @Nullable State read(FileSystem fileSystem, Path directory) throws IOException {
        Path path = directory.resolve(STATE);
        if (!fileSystem.exists(path)) {
            return null;
        }
        byte[] bytes = new byte[LENGTH_MAX];
        int length;
        try (ReadableFile file = fileSystem.openUncached(path)) {
            length = file.read(0, bytes, 0, bytes.length);
        }
        ByteReader in = new ByteReader(STATE_DISPLAY_NAME, 0, bytes, 0, length);
        long magic = in.i64();
        if (magic != MAGIC) {
            throw new CorruptionException(
                    STATE_DISPLAY_NAME, 0, 8, "expected magic %016x, found %016x".formatted(MAGIC, magic));
        }
        int crc = in.i32();
        int version = in.i32();
        SegmentFormat.check(STATE_DISPLAY_NAME, 0, length, "record", crc, SegmentFormat.crc(bytes, 12, length - 12));
        if (version != VERSION) {
            throw UnsupportedFormatException.version(STATE_DISPLAY_NAME, version, 1, VERSION);
        }
        LedgerId ledgerId = LedgerId.of(in.bytes(LedgerId.LENGTH));
        Hash root = Hash.of(in.bytes(Hash.LENGTH));
        LedgerPoint point = LedgerPoint.decode(in);
        in.expectEnd("record");
        return new State(ledgerId, root, point);
    }
}
