package io.blockdb.ledger;

import io.blockdb.base.ByteReader;
import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerPoint;
import io.blockdb.base.UnsupportedFormatException;
import io.blockdb.io.AtomicFileWriter;
import io.blockdb.io.FileSystem;
import io.blockdb.io.ReadableFile;
import io.blockdb.segments.PackingMark;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Reads and writes {@code ledger/HEAD}, which records a point up to which the ledger was synced. The file is replaced
 * atomically at each clean close, and before values are erased. A ledger that ends before that point is corrupt, not
 * torn. An outdated file remains valid, because the ledger never shrinks.
 *
 * <pre>
 *   0   8  magic "BLOCKDBH"
 *   8   4  CRC32C of bytes 12 to the end
 *  12   4  format version, 1 or 2
 *  16   8  file number, always 0 because there is only one such file
 *  24 104  the point after the last block (LedgerPoint)
 * </pre>
 *
 * <p>Versions: BlockDB 0.1 and later read version 1. Version 2 has the same fields, and marks a ledger with compressed
 * segments. Every open reads this file but only a few segments, so without the mark an older release would write to a
 * ledger that it cannot read.
 */
final class HeadFormat {
    static final String FILE_NAME = "HEAD";
    private static final String TEMPORARY_NAME = "HEAD.tmp";
    private static final String DISPLAY_NAME = "ledger/" + FILE_NAME;

    /** The first eight bytes of the file, "BLOCKDBH". Part of the file format, so it must never change. */
    private static final long MAGIC = 0x424c4f434b444248L;

    private static final int VERSION = 1;
    private static final int VERSION_PACKED = 2;
    /** The maximum length of the file in bytes, in any format version. */
    private static final int LENGTH_MAX = 4096;

    private static final int LENGTH = 24 + LedgerPoint.ENCODED_LENGTH;

    private HeadFormat() {}

    /**
     * Atomically replaces the {@code HEAD} file in a ledger directory. The ledger must be synced up to {@code head}.
     */
    static void write(FileSystem fileSystem, Path directory, LedgerPoint head) throws IOException {
        ByteWriter out = new ByteWriter(LENGTH);
        int version = PackingMark.PACKED.isIn(fileSystem, directory) ? VERSION_PACKED : VERSION;
        out.i64(MAGIC).i32(0).i32(version).i64(0);
        head.encode(out);
        out.setI32(8, SegmentFormat.crc(out.array(), 12, LENGTH - 12));
        AtomicFileWriter.write(fileSystem, directory, FILE_NAME, TEMPORARY_NAME, out.array(), LENGTH);
    }

    /** Reads the point from a ledger directory's {@code HEAD} file, which must exist. */
    static LedgerPoint read(FileSystem fileSystem, Path directory) throws IOException {
        try (ReadableFile file = fileSystem.openForReading(directory.resolve(FILE_NAME))) {
            return read(file);
        }
    }

    /** Reads and validates an open {@code HEAD} file, and returns the point that it records. */
    static LedgerPoint read(ReadableFile file) throws IOException {
        byte[] bytes = new byte[LENGTH_MAX];
        int length = file.read(0, bytes, 0, bytes.length);
        ByteReader in = new ByteReader(DISPLAY_NAME, 0, bytes, 0, length);
        long magic = in.i64();
        if (magic != MAGIC) {
            throw new CorruptionException(
                    DISPLAY_NAME, 0, 8, "expected magic %016x, found %016x".formatted(MAGIC, magic));
        }
        int crc = in.i32();
        int version = in.i32();
        SegmentFormat.check(DISPLAY_NAME, 0, length, "record", crc, SegmentFormat.crc(bytes, 12, length - 12));
        if (version != VERSION && version != VERSION_PACKED) {
            throw UnsupportedFormatException.version(DISPLAY_NAME, version, VERSION, VERSION_PACKED);
        }
        long fileNumber = in.i64();
        if (fileNumber != 0) {
            throw new CorruptionException(DISPLAY_NAME, 16, 8, "file number: expected 0, found " + fileNumber);
        }
        LedgerPoint point = LedgerPoint.decode(in);
        in.expectEnd("record");
        return point;
    }
}
