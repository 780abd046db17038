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
 * The directory of a {@link FieldIndex}: its manifest and SSTables, and an empty file {@link #SALTED}.
 *
 * <p>Threading: any thread, but one at a time changes the manifest.
 */
final class FieldIndexFiles {
    /** The table to which all entries belong in the memtables and SSTables. */
    static final TableName ENTRIES = TableName.of("i");

    /**
     * Says that the index has, or had, parts of values that can be erased. Its files are then overwritten before they
     * are deleted, so that nothing stays in free blocks of the disk.
     */
    private static final String SALTED = "SALTED";

    /**
     * An empty file beside the manifest. It says that an index of times has the keys of version 3. A writer that knows
     * only an older version deletes it before it adds anything, as it does every file that the manifest does not name.
     */
    private static final String VERSION_3 = "VERSION-3";

    private static final byte[] ZEROS = new byte[64 << 10];

    private final FileSystem fileSystem;
    private final Path root;
    private final Path directory;
    private volatile boolean salted;

    /** Whether the stored keys may lack some forms of times. */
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

    /** The index as its manifest describes it; empty if that is missing or damaged. */
    IndexVersion stored() throws IOException {
        try {
            IndexVersion version = fileSystem.exists(directory) ? Manifest.read(fileSystem, directory) : null;
            return version == null ? IndexVersion.empty() : version;
        } catch (CorruptionException | UnsupportedFormatException e) {
            return IndexVersion.empty();
        }
    }

    /** Whether a point lies behind the last block of a ledger. */
    static boolean isAhead(LedgerPoint point, Ledger ledger) {
        LedgerPoint head = ledger.head();
        return head == null || point.blocks() > head.blocks();
    }

    /** A stored version, or the empty one if its files are missing, outdated or of another history. */
    IndexVersion usable(IndexVersion version, Ledger ledger, boolean mayBeAhead) throws IOException {
        return missingSstable(version) == null && isOfHistory(version, ledger, mayBeAhead) && !outdated
                ? version
                : IndexVersion.empty();
    }

    /** Describes the first SSTable of a version that is missing or has another length; null if there is none. */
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
        LedgerPoint then = version.reached();
        return then == null
                || (isAhead(then, ledger)
                        ? mayBeAhead
                        : then.lastHash().equals(ledger.pointAt(then.blocks()).lastHash()));
    }

    /**
     * As {@code FieldIndex.checkManifest}. A writer replaces the manifest before it deletes an SSTable, and writes the
     * first manifest before the first SSTable. So a finding counts only if the next reading of the manifest leads to
     * the same one.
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
                // This is not corruption, because a crash during deleteAll leaves the same state.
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

    /** Deletes the files that do not belong to a version. If it is empty, writes the first manifest before that. */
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

    /** Deletes all other SSTables, and temporary files. */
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

    /** As {@code FieldIndex.readAll}. The caller holds the SSTables of the state. */
    void readAll(IndexState state, SstableSink sink) throws IOException {
        for (SstableInfo file : state.tables().version().files()) {
            long number = file.fileNumber();
            Path path = SstableFormat.path(root, number);
            String name = SstableFormat.fileName(number);
            SstableSummary summary =
                    Sstable.verify(fileSystem.openUncached(path), path, number, new PlainEntrySink(name, sink));
            // Searches skip a file by the ranges in the manifest.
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
     * Removes what the memtables and SSTables add to keys and values.
     *
     * @param file the source of the entries, for messages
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

    /** Replaces the manifest. The files that it names must be synced. */
    void write(IndexVersion version) throws IOException {
        fileSystem.syncDirectory(directory);
        Manifest.write(fileSystem, directory, version);
    }

    /** Called before the first part of a value that can be erased is written to a file. */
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

    /** Deletes everything. Nobody may have the index open. */
    void deleteAll() throws IOException {
        if (fileSystem.exists(directory)) {
            // Without the manifest, what is left after a crash is not used.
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
