package io.blockdb.db.index;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.EntryCursor;
import io.blockdb.base.LedgerPoint;
import io.blockdb.base.TableName;
import io.blockdb.base.UnsupportedFormatException;
import io.blockdb.compaction.CompactionJob;
import io.blockdb.io.FileSystem;
import io.blockdb.io.WritableFile;
import io.blockdb.ledger.Ledger;
import io.blockdb.manifest.IndexVersion;
import io.blockdb.manifest.Manifest;
import io.blockdb.manifest.SstableInfo;
import io.blockdb.memtable.Memtable;
import io.blockdb.sstable.Sstable;
import io.blockdb.sstable.SstableFormat;
import io.blockdb.sstable.SstableSink;
import io.blockdb.sstable.SstableSummary;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Manages the directory of a secondary index ({@link FieldIndex}): its manifest, its SSTables and two marker files.
 *
 * <p>Threading: thread-safe, but only one thread at a time may change the manifest.
 */
final class FieldIndexFiles {
    /** The dummy table name under which a secondary index stores all its entries in memtables and SSTables. */
    static final TableName ENTRIES = TableName.of("i");

    /**
     * The name of an empty marker file, which exists if the index has ever held data from erasable values. The index's
     * files are then overwritten with zeros before they are deleted, so that nothing remains in free disk blocks.
     */
    private static final String SALTED = "SALTED";

    /**
     * The name of an empty marker file beside the manifest. It exists if the index has a time field and uses version 3
     * of the key encoding. An older release deletes the marker before it adds entries, because the manifest does not
     * list the marker.
     */
    private static final String VERSION_3 = "VERSION-3";

    private static final byte[] ZEROS = new byte[64 << 10];

    private final FileSystem fileSystem;
    private final Path root;
    private final Path directory;
    private volatile boolean salted;

    /**
     * Whether the index has a time field and predates version 3 of the key encoding. The index may then lack entries
     * for some time formats, and must be rebuilt.
     */
    private final boolean outdated;

    FieldIndexFiles(FileSystem fileSystem, Path root) throws IOException {
        this(fileSystem, root, false);
    }

    FieldIndexFiles(FileSystem fileSystem, Path root, boolean hasTimes) throws IOException {
        this.fileSystem = fileSystem;
        this.root = root;
        this.directory = Objects.requireNonNull(SstableFormat.path(root, 1).getParent());
        this.salted = fileSystem.exists(root.resolve(SALTED));
        this.outdated = hasTimes && !fileSystem.exists(directory.resolve(VERSION_3));
    }

    /**
     * Reads the manifest. Returns the empty version if the manifest is missing, corrupt or of an unsupported format.
     */
    IndexVersion stored() throws IOException {
        try {
            IndexVersion version = fileSystem.exists(directory) ? Manifest.read(fileSystem, directory) : null;
            return version == null ? IndexVersion.empty() : version;
        } catch (CorruptionException | UnsupportedFormatException e) {
            return IndexVersion.empty();
        }
    }

    /**
     * Returns whether a point lies beyond the last block of a ledger. That is true of every point if the ledger is
     * empty.
     */
    static boolean isAhead(LedgerPoint point, Ledger ledger) {
        LedgerPoint head = ledger.head();
        return head == null || point.blocks() > head.blocks();
    }

    /**
     * Returns a stored version if it can be used, or the empty version if its files are missing, outdated or from a
     * divergent history.
     */
    IndexVersion usable(IndexVersion version, Ledger ledger, boolean mayBeAhead) throws IOException {
        return missingSstable(version) == null && isOfHistory(version, ledger, mayBeAhead) && !outdated
                ? version
                : IndexVersion.empty();
    }

    /**
     * Returns an exception for the first SSTable of a version that is missing or has the wrong length; null if there is
     * none.
     */
    private @Nullable CorruptionException missingSstable(IndexVersion version) throws IOException {
        for (SstableInfo file : version.files()) {
            long size = StoredIndex.size(fileSystem, SstableFormat.path(root, file.fileNumber()));
            if (size != file.fileSize()) {
                String reason = size < 0
                        ? "the SSTable is missing, but the manifest names it"
                        : "does not match the manifest: expected " + file.fileSize() + " bytes, found " + size;
                return new CorruptionException(SstableFormat.fileName(file.fileNumber()), 0, 0, reason);
            }
        }
        return null;
    }

    private static boolean isOfHistory(IndexVersion version, Ledger ledger, boolean mayBeAhead) throws IOException {
        LedgerPoint reached = version.reached();
        return reached == null
                || (isAhead(reached, ledger)
                        ? mayBeAhead
                        : reached.lastHash()
                                .equals(ledger.pointAt(reached.blocks()).lastHash()));
    }

    /**
     * Checks the manifest on disk, and that its SSTables exist. A concurrent writer replaces the manifest before it
     * deletes an SSTable, and writes the first manifest before the first SSTable. So a problem counts only if the next
     * read of the manifest shows it again.
     *
     * @return the reason why the next open will discard the files although none is corrupt, or null if there is none
     * @throws CorruptionException with the name of the corrupt or missing file
     */
    @Nullable
    String checkManifest(Ledger ledger) throws IOException {
        for (String previous = null; ; ) {
            String finding;
            try {
                finding = checkManifestOnce(ledger);
            } catch (CorruptionException e) {
                finding = e.getMessage();
                if (Objects.equals(finding, previous)) {
                    throw e;
                }
            }
            if (finding == null || finding.equals(previous)) {
                return finding;
            }
            previous = finding;
        }
    }

    private @Nullable String checkManifestOnce(Ledger ledger) throws IOException {
        IndexVersion version;
        try {
            version = Manifest.readUncached(fileSystem, directory);
            if (version == null) {
                // A missing manifest is not corruption, because a crash during deleteAll leaves the same state.
                boolean hasSstables = fileSystem.exists(directory)
                        && fileSystem.list(directory).stream().anyMatch(name -> name.endsWith(".sst"));
                return hasSstables ? "its manifest is missing" : null;
            }
        } catch (NoSuchFileException deletedWithTheIndex) {
            return null;
        } catch (CorruptionException e) {
            throw new CorruptionException(Manifest.FILE_NAME, e.offset(), e.length(), e.reason(), e);
        } catch (UnsupportedFormatException e) {
            throw new CorruptionException(Manifest.FILE_NAME, 0, 0, String.valueOf(e.getMessage()), e);
        }
        CorruptionException missing = missingSstable(version);
        if (missing != null) {
            throw missing;
        }
        return isOfHistory(version, ledger, true) ? null : "its manifest belongs to another history";
    }

    /**
     * Prepares the directory for writing, and returns the version to continue with. Writes a first manifest if
     * {@code found} is the empty version, and then deletes the files that the version does not list.
     */
    IndexVersion begin(IndexVersion found) throws IOException {
        IndexVersion version = found;
        if (found.number() == 0) {
            fileSystem.createDirectories(directory);
            version = IndexVersion.begun();
            Manifest.write(fileSystem, directory, version);
        }
        deleteAllBut(version.files());
        if (outdated) {
            fileSystem.create(directory.resolve(VERSION_3)).close();
            fileSystem.syncDirectory(directory);
        }
        return version;
    }

    /** Deletes all SSTables except {@code kept}, and any temporary files. */
    void deleteAllBut(List<SstableInfo> kept) throws IOException {
        Set<String> known = new HashSet<>();
        known.add(Manifest.FILE_NAME);
        known.add(VERSION_3);
        kept.forEach(file -> known.add(SstableFormat.fileName(file.fileNumber())));
        for (String name : fileSystem.list(directory)) {
            if (!known.contains(name)) {
                delete(directory.resolve(name));
            }
        }
    }

    /**
     * Verifies the SSTables of an index state on disk, and passes their entries and those of the memtables to a sink.
     * The caller must have acquired the state's SSTables.
     */
    void readAll(IndexState state, SstableSink sink) throws IOException {
        for (SstableInfo file : state.tables().version().files()) {
            long number = file.fileNumber();
            Path path = SstableFormat.path(root, number);
            String name = SstableFormat.fileName(number);
            SstableSummary summary =
                    Sstable.verify(fileSystem.openUncached(path), path, number, new PlainEntrySink(name, sink));
            // Searches skip files by the ranges in the manifest, so those must match the file.
            SstableInfo found = CompactionJob.info(summary, file.level());
            if (!found.equals(file)) {
                throw new CorruptionException(
                        name, 0, 0, "does not match the manifest: expected " + file + ", found " + found);
            }
        }
        SstableSink plain = new PlainEntrySink("memory", sink);
        List<Memtable> memtables = new ArrayList<>();
        memtables.add(state.active());
        state.frozen().forEach(frozen -> memtables.add(frozen.memtable()));
        for (Memtable memtable : memtables) {
            try (EntryCursor at = memtable.cursor(ENTRIES)) {
                for (boolean there = at.first(); there; there = at.next()) {
                    byte[] key = ENTRIES.indexKey(at.keyArray(), at.keyOffset(), at.keyLength());
                    plain.entry(0, key, at.sequence(), at.valueArray(), at.valueOffset(), at.valueLength());
                }
            }
        }
    }

    /**
     * Strips the table prefix from each key and the {@link IndexValue} encoding from each value, and passes the entry
     * on.
     *
     * @param file the name of the entries' source, for error messages
     */
    private record PlainEntrySink(String file, SstableSink sink) implements SstableSink {
        @Override
        public void opened(boolean direct) {
            sink.opened(direct);
        }

        @Override
        public void entry(long pageOffset, byte[] key, long sequence, byte[] page, int valueOffset, int valueLength)
                throws IOException {
            if (!ENTRIES.isPrefixOf(key, 0, key.length)) {
                throw new CorruptionException(file, pageOffset, 0, "the key of sequence " + sequence + " is invalid");
            }
            byte[] value;
            try {
                value = IndexValue.decode(page, valueOffset, valueLength).inlineValue();
            } catch (CorruptionException e) {
                throw new CorruptionException(file, pageOffset, 0, e.reason(), e);
            }
            sink.entry(
                    pageOffset,
                    Arrays.copyOfRange(key, ENTRIES.indexPrefixLength(), key.length),
                    sequence,
                    value,
                    0,
                    value.length);
        }
    }

    /**
     * Syncs the directory and atomically replaces the manifest. The SSTables that the version lists must already be
     * synced.
     */
    void write(IndexVersion version) throws IOException {
        fileSystem.syncDirectory(directory);
        Manifest.write(fileSystem, directory, version);
    }

    /**
     * Durably creates the marker file {@link #SALTED}. Call this before data from an erasable value is first written to
     * a file.
     */
    void markSalted() throws IOException {
        if (!salted) {
            fileSystem.create(root.resolve(SALTED)).close();
            fileSystem.syncDirectory(root);
            salted = true;
        }
    }

    void delete(Path path) throws IOException {
        if (salted) {
            long size = fileSystem.size(path);
            try (WritableFile file = fileSystem.openForWriting(path)) {
                for (long at = 0; at < size; at += ZEROS.length) {
                    file.write(at, ZEROS, 0, (int) Math.min(ZEROS.length, size - at));
                }
                file.sync();
            }
        }
        fileSystem.delete(path);
    }

    /** Deletes the index's directory with all its files. The index must not be open. */
    void deleteAll() throws IOException {
        if (fileSystem.exists(directory)) {
            // Delete the manifest first, so that files left by a crash are never used.
            Path manifest = directory.resolve(Manifest.FILE_NAME);
            if (fileSystem.exists(manifest)) {
                fileSystem.delete(manifest);
                fileSystem.syncDirectory(directory);
            }
            for (String name : fileSystem.list(directory)) {
                delete(directory.resolve(name));
            }
            fileSystem.delete(directory);
        }
        if (salted) {
            fileSystem.delete(root.resolve(SALTED));
        }
        if (fileSystem.exists(root)) {
            fileSystem.delete(root);
        }
    }
}
