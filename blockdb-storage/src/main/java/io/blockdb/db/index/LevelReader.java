package io.blockdb.db.index;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.EntryCursor;
import io.blockdb.base.IndexHit;
import io.blockdb.base.TableName;
import io.blockdb.base.UnsupportedFormatException;
import io.blockdb.manifest.IndexVersion;
import io.blockdb.manifest.SstableInfo;
import io.blockdb.sstable.SharedSstable;
import io.blockdb.sstable.SstableCache;
import io.blockdb.sstable.SstableEntries;
import io.blockdb.sstable.SstableFormat;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Performs point lookups and opens cursors in the SSTables of a version, level by level. The caller keeps the version's
 * files from being deleted, and records any corruption.
 *
 * <p>Threading: thread-safe.
 */
final class LevelReader {
    private final SstableCache cache;

    LevelReader(SstableCache cache) {
        this.cache = cache;
    }

    /**
     * Returns the newest entry of a key with a sequence of at most {@code maxSequence}, or null if there is none.
     * Searches level 0 from newest to oldest, and then at most one file in each deeper level.
     */
    @Nullable
    IndexHit get(IndexVersion version, byte[] indexKey, long maxSequence) throws IOException {
        for (SstableInfo file : version.level(0)) {
            if (file.covers(indexKey) && file.smallestSequence() <= maxSequence) {
                IndexHit hit = getFromFile(file, indexKey, maxSequence);
                if (hit != null) {
                    return hit;
                }
            }
        }
        for (int level = 1; level < IndexVersion.LEVELS; level++) {
            SstableInfo file = version.fileFor(level, indexKey);
            if (file != null && file.smallestSequence() <= maxSequence) {
                IndexHit hit = getFromFile(file, indexKey, maxSequence);
                if (hit != null) {
                    return hit;
                }
            }
        }
        return null;
    }

    /**
     * Opens an SSTable, which the caller closes. A missing file or an unsupported format is reported as corruption,
     * because the manifest lists the file.
     */
    SharedSstable acquire(SstableInfo file) throws IOException {
        try {
            return cache.acquire(file.fileNumber());
        } catch (UnsupportedFormatException | NoSuchFileException e) {
            String reason = e instanceof NoSuchFileException ? "the file is missing" : String.valueOf(e.getMessage());
            throw new CorruptionException(SstableFormat.fileName(file.fileNumber()), 0, 0, reason, e);
        }
    }

    private @Nullable IndexHit getFromFile(SstableInfo file, byte[] indexKey, long maxSequence) throws IOException {
        try (SharedSstable shared = acquire(file)) {
            return shared.table().get(indexKey, maxSequence);
        }
    }

    /** Adds the name of each table that has entries in an SSTable to {@code tables}. It seeks once per table. */
    void addTables(SstableInfo file, Set<TableName> tables) throws IOException {
        try (SharedSstable shared = acquire(file);
                EntryCursor cursor = shared.table().cursor()) {
            boolean there = cursor.first();
            while (there) {
                TableName table = SstableEntries.table(cursor);
                tables.add(table);
                there = cursor.seek(table.indexKeyBehindAll(), Long.MAX_VALUE);
            }
        }
    }

    /**
     * Adds cursors that together cover a table's entries in a version. SSTables whose sequences are all below
     * {@code since} are left out.
     *
     * @param opened receives the SSTables that the caller must close, also after a failure
     */
    void addCursors(
            IndexVersion version, TableName table, long since, List<EntryCursor> cursors, List<SharedSstable> opened)
            throws IOException {
        byte[] first = table.indexKey(new byte[0]);
        byte[] end = table.indexKeyBehindAll();
        for (int level = 0; level < IndexVersion.LEVELS; level++) {
            List<SstableInfo> files = version.overlapping(level, first, end);
            if (since > 0) {
                files = files.stream()
                        .filter(file -> file.largestSequence() >= since)
                        .toList();
            }
            if (level > 0 && files.size() > 1) {
                cursors.add(new LevelCursor(table, files, this::acquire));
                continue;
            }
            for (SstableInfo file : files) {
                SharedSstable shared = acquire(file);
                opened.add(shared);
                cursors.add(shared.table().cursor(table));
            }
        }
    }

    /**
     * Adds a cursor for each SSTable that may contain a key, according to its key range and Bloom filter.
     *
     * @param opened receives the SSTables that the caller must close, also after a failure
     */
    void addCursorsAt(
            IndexVersion version, TableName table, byte[] key, List<EntryCursor> cursors, List<SharedSstable> opened)
            throws IOException {
        byte[] indexKey = table.indexKey(key);
        for (int level = 0; level < IndexVersion.LEVELS; level++) {
            for (SstableInfo file : version.overlapping(level, indexKey, indexKey)) {
                SharedSstable shared = acquire(file);
                opened.add(shared);
                if (shared.table().mayContain(indexKey)) {
                    cursors.add(shared.table().cursor(table));
                }
            }
        }
    }
}
