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
 * Persists the {@link TableSpans} of a database in {@code index/SPANS}:
 * <pre>
 *   "BDBT" | u8 version 1 | {@link LedgerPoint} up to which it describes the ledger | {@link TableSpans#encode} | CRC32C of all before
 * </pre>
 *
 * <p>Each flush replaces the file before the manifest, so the file covers at least what the SSTables contain. The spans
 * are not in the manifest, because older releases must still read that. Those releases do not update this file. If it
 * is stale, missing, corrupt or from a divergent history, the ledger range that it does not cover counts as unknown,
 * which only makes scans read more.
 *
 * <p>The file is read lazily, so a process that only does gets and puts does not read it before its first flush.
 *
 * <p>Threading: thread-safe.
 */
public final class TableSpansFile {
    /** The file's path, relative to the data directory. */
    public static final String PATH = "index/SPANS";

    private static final Logger LOG = LoggerFactory.getLogger(TableSpansFile.class);
    private static final String NAME = "SPANS";
    private static final int MAGIC = 0x42444254;
    private static final int VERSION = 1;

    /** The maximum number of bytes that are read from the file. A table takes at most about 600. */
    private static final int LENGTH_MAX = 1 << 30;

    private final FileSystem fileSystem;
    private final Path directory;

    /** The ledger point that the SSTables covered when the database was opened. */
    private final LedgerPoint begin;

    private final TableSpans spans;
    private volatile boolean loaded;

    /**
     * Creates the spans without reading the file yet.
     *
     * @param flushed the ledger point that the SSTables cover; null if there are none
     */
    public TableSpansFile(FileSystem fileSystem, Path directory, @Nullable LedgerPoint flushed) {
        this.fileSystem = fileSystem;
        this.directory = directory;
        this.begin = flushed == null ? Ledger.GENESIS : flushed;
        this.spans = new TableSpans(begin.entries());
        this.loaded = begin.isGenesis();
    }

    /** Returns the spans for adding entries, without loading the file. They may lack the stored spans. */
    TableSpans growing() {
        return spans;
    }

    /** Returns the spans of the whole ledger, and loads the file on the first call. */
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
     * Reads the stored spans. Returns null if the file is missing, has another format version, or does not describe
     * this ledger.
     *
     * @param known a point of the ledger. If the file ends there, it is validated without reading a block
     * @throws CorruptionException if the file is corrupt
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
            return false; // The ledger is corrupt, not this file.
        }
    }

    /**
     * Atomically replaces the file. Only one thread at a time may call this.
     *
     * @param synced the ledger point up to which all entries have been added to the spans, and are synced in the ledger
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
