package io.blockdb.db.index;

import static io.blockdb.db.index.FieldIndexFiles.ENTRIES;

import io.blockdb.base.ByteWriter;
import io.blockdb.base.EntryCursor;
import io.blockdb.compaction.Compaction;
import io.blockdb.compaction.CompactionJob;
import io.blockdb.compaction.CompactionOptions;
import io.blockdb.db.Options;
import io.blockdb.io.FileSystem;
import io.blockdb.manifest.SstableInfo;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.sstable.SharedSstable;
import io.blockdb.sstable.SstableFormat;
import io.blockdb.sstable.SstableOptions;
import io.blockdb.sstable.SstableWriter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Writes the SSTables of a secondary index ({@link FieldIndex}). The caller adds them to the manifest.
 *
 * <p>Threading: not thread-safe.
 */
final class FieldSstableWriter {
    private final FileSystem fileSystem;
    private final Path root;
    private final long diskReserve;
    private final LongSupplier fileNumbers;
    private final FieldIndexErasures erased;
    private final CompactionJob job;

    /**
     * Creates a writer for the index in the directory {@code root}.
     *
     * @param erased the sequences whose entries are left out; the caller keeps them up to date
     * @param stopping returns true to cancel a compaction
     */
    FieldSstableWriter(
            Path root,
            Options options,
            CompactionOptions compaction,
            LongSupplier fileNumbers,
            FieldIndexErasures erased,
            BooleanSupplier stopping) {
        this.fileSystem = options.environment().fileSystem();
        this.root = root;
        this.diskReserve = options.diskReserve();
        this.fileNumbers = fileNumbers;
        this.erased = erased;
        this.job =
                new CompactionJob(fileSystem, root, compaction, level -> SstableOptions.DEFAULT, fileNumbers, stopping);
    }

    /** Writes sorted entries to a new level-0 SSTable, leaving out erased ones. Returns no file if none is left. */
    List<SstableInfo> write(FieldEntry[] entries) throws IOException {
        ByteWriter value = new ByteWriter(16);
        return write(0, writer -> {
            for (FieldEntry entry : entries) {
                if (!erased.contains(entry.sequence())) {
                    byte[] key = ENTRIES.indexKey(entry.key());
                    value.clear();
                    IndexValue.encode(value, EntryLeaf.KIND_PUT, 0, entry.value(), null);
                    writer.add(key, 0, key.length, entry.sequence(), value.array(), 0, value.size());
                }
            }
        });
    }

    /** Supplies the entries of a new SSTable. */
    private interface Content {
        void writeTo(SstableWriter writer) throws IOException;
    }

    /** Writes a new SSTable and returns it, or returns an empty list if the content has no entries. */
    private List<SstableInfo> write(int level, Content content) throws IOException {
        long number = fileNumbers.getAsLong();
        Path path = SstableFormat.path(root, number);
        try (SstableWriter writer = new SstableWriter(fileSystem, path, number, SstableOptions.DEFAULT)) {
            content.writeTo(writer);
            if (writer.entries() > 0) {
                return List.of(CompactionJob.info(writer.finish(), level));
            }
        }
        if (fileSystem.exists(path)) {
            fileSystem.delete(path);
        }
        return List.of();
    }

    /**
     * Writes the entries of a memtable to a new level-0 SSTable, leaving out erased ones. Returns no file if none is
     * left.
     */
    List<SstableInfo> flush(EntryCursor memtable) throws IOException {
        return write(memtable, 0, true);
    }

    /** Copies a file within its level, without the entries that were erased. Returns no file if none is left. */
    List<SstableInfo> rewrite(SstableInfo file, LsmIndex index) throws IOException {
        requireSpace(file.fileSize());
        try (SharedSstable shared = index.acquire(file);
                EntryCursor entries = shared.table().cursor()) {
            return write(entries, file.level(), false);
        }
    }

    /**
     * Copies the entries of a cursor to a new SSTable, leaving out erased ones.
     *
     * @param needsTablePrefix whether the cursor's keys lack the table prefix, as those of a memtable do
     */
    private List<SstableInfo> write(EntryCursor entries, int level, boolean needsTablePrefix) throws IOException {
        return write(level, writer -> {
            for (boolean there = entries.first(); there; there = entries.next()) {
                if (erased.contains(entries.sequence())) {
                    continue;
                }
                if (needsTablePrefix) {
                    byte[] key = ENTRIES.indexKey(entries.keyArray(), entries.keyOffset(), entries.keyLength());
                    writer.add(
                            key,
                            0,
                            key.length,
                            entries.sequence(),
                            entries.valueArray(),
                            entries.valueOffset(),
                            entries.valueLength());
                } else {
                    writer.copy(entries);
                }
            }
        });
    }

    /** Throws unless the disk has {@code needed} free bytes in addition to the reserve. */
    void requireSpace(long needed) throws IOException {
        long usable = fileSystem.usableSpace(root, needed + diskReserve);
        if (usable < needed + diskReserve) {
            throw new IOException("too little disk space for an index: " + usable + " bytes are free, "
                    + (needed + diskReserve) + " are needed");
        }
    }

    /**
     * Merges the inputs of a compaction into new files.
     *
     * @throws CancellationException if the index is being closed
     */
    List<SstableInfo> merge(Compaction compaction, LsmIndex index) throws IOException {
        requireSpace(2 * compaction.inputBytes());
        List<EntryCursor> cursors = new ArrayList<>();
        List<SharedSstable> opened = new ArrayList<>();
        try {
            for (SstableInfo input : compaction.inputs()) {
                SharedSstable shared = index.acquire(input);
                opened.add(shared);
                cursors.add(shared.table().cursor());
            }
            return job.run(compaction, cursors, null);
        } catch (UncheckedIOException e) {
            throw e.getCause();
        } finally {
            opened.forEach(SharedSstable::close);
        }
    }
}
