package io.blockdb.db.index;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.base.ByteReader;
import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerPoint;
import io.blockdb.io.AtomicFileWriter;
import io.blockdb.io.FileSystem;
import io.blockdb.io.ReadableFile;
import io.blockdb.ledger.Ledger;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the {@link TableSpans} of a database in {@code index/SPANS}:
 *
 * <pre>
 *   "BDBT" | u8 version 1 | {@link LedgerPoint} up to which it describes the ledger | {@link TableSpans#encode} | CRC32C of all before
 * </pre>
 *
 * <p>Each flush replaces the file before the manifest, so the file describes at least what the SSTables contain. It is
 * not a part of the manifest, because older releases must still read that. They leave the file behind. If it is behind,
 * missing, damaged or of another history, the rest of the ledger is unknown, and scans only read more.
 *
 * <p>The file is read at its first use, so a process that only gets or puts does not read it.
 *
 * <p>Threading: any thread.
 */
public final class TableSpansFile {
    /** The path in the data directory. */
    public static final String PATH = "index/SPANS";

    private static final Logger LOG = LoggerFactory.getLogger(TableSpansFile.class);
    private static final String NAME = "SPANS";
    private static final int MAGIC = 0x42444254;
    private static final int VERSION = 1;

    /** A table takes at most about 600 bytes. */
    private static final int LENGTH_MAX = 1 << 30;

    private final FileSystem fileSystem;
    private final Path directory;

    /** The end of what the SSTables contained at the open. */
    private final LedgerPoint begin;

    private final TableSpans spans;
    private volatile boolean loaded;

    /** @param flushed the end of what the SSTables contain; null if they have nothing */
    public TableSpansFile(FileSystem fileSystem, Path directory, @Nullable LedgerPoint flushed) {
        this.fileSystem = fileSystem;
        this.directory = directory;
        this.begin = flushed == null ? Ledger.GENESIS : flushed;
        this.spans = new TableSpans(begin.entries());
        this.loaded = begin.isGenesis();
    }

    /** The spans, for adding entries. They may lack those of the file. */
    TableSpans growing() {
        return spans;
    }

    /** The spans of the whole ledger. */
    TableSpans spans(Ledger ledger) throws IOException {
        if (!loaded) {
            synchronized (this) {
                load(ledger);
            }
        }
        return spans;
    }

    @GuardedBy("this")
    private void load(Ledger ledger) throws IOException {
        if (loaded) {
            return;
        }
        TableSpans stored = null;
        try {
            stored = read(fileSystem, directory, ledger, begin);
        } catch (CorruptionException e) {
            LOG.warn("{} is not used, and the next flush replaces it: {}", PATH, e.reason());
        }
        spans.addEarlier(stored != null ? stored : new TableSpans(0), begin.entries());
        loaded = true;
    }

    /**
     * What the file says; null if it is missing, has another version, or does not describe this ledger.
     *
     * @param known a point of the ledger. If the file ends there, no block is read
     * @throws CorruptionException if the file is damaged
     */
    public static @Nullable TableSpans read(FileSystem fileSystem, Path directory, Ledger ledger, LedgerPoint known)
            throws IOException {
        byte[] bytes;
        try (ReadableFile file = fileSystem.openForReading(directory.resolve(NAME))) {
            bytes = new byte[(int) Math.min(file.size(), LENGTH_MAX)];
            int unused = file.read(0, bytes, 0, bytes.length);
        } catch (NoSuchFileException e) {
            return null;
        }
        int length = bytes.length - Integer.BYTES;
        if (length < 0 || ByteBuffer.wrap(bytes).getInt(length) != checksum(bytes, length)) {
            throw new CorruptionException(PATH, 0, bytes.length, "checksum mismatch (file damaged or truncated?)");
        }
        ByteReader in = new ByteReader(PATH, 0, bytes, 0, length);
        if (in.i32() != MAGIC || in.u8() != VERSION) {
            return null;
        }
        try {
            LedgerPoint point = LedgerPoint.decode(in);
            return isOf(ledger, point, known) ? TableSpans.decode(in, point.entries()) : null;
        } catch (IllegalArgumentException e) {
            throw new CorruptionException(PATH, 0, bytes.length, "violates a rule: " + e.getMessage(), e);
        }
    }

    private static boolean isOf(Ledger ledger, LedgerPoint point, LedgerPoint known) throws IOException {
        if (FieldIndexFiles.isAhead(point, ledger)) {
            return false;
        }
        try {
            LedgerPoint own = point.blocks() == known.blocks() ? known : ledger.pointAt(point.blocks());
            return own.lastHash().equals(point.lastHash()) && own.entries() == point.entries();
        } catch (CorruptionException ofLedger) {
            return false; // That is no damage of this file.
        }
    }

    /**
     * Replaces the file. One thread at a time may call this.
     *
     * @param synced all entries before it were added, and are synced in the ledger
     */
    void save(Ledger ledger, LedgerPoint synced) throws IOException {
        ByteWriter out = new ByteWriter(4096).i32(MAGIC).u8(VERSION);
        synced.encode(out);
        spans(ledger).encode(out);
        out.i32(checksum(out.array(), out.size()));
        AtomicFileWriter.write(fileSystem, directory, NAME, NAME + ".tmp", out.array(), out.size());
    }

    private static int checksum(byte[] bytes, int length) {
        CRC32C crc = new CRC32C();
        crc.update(bytes, 0, length);
        return (int) crc.getValue();
    }
}
