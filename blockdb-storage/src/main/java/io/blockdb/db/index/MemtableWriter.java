package io.blockdb.db.index;

import io.blockdb.base.EntryCursor;
import io.blockdb.base.TableName;
import io.blockdb.io.FileSystem;
import io.blockdb.manifest.ExpiryIndex;
import io.blockdb.memtable.EntryPrefetcher;
import io.blockdb.memtable.Memtable;
import io.blockdb.sstable.SstableCoder;
import io.blockdb.sstable.SstableFormat;
import io.blockdb.sstable.SstableOptions;
import io.blockdb.sstable.SstableSummary;
import io.blockdb.sstable.SstableWriter;
import java.io.IOException;
import java.nio.file.Path;

/** Writes a frozen memtable as one level-0 SSTable, ordered by table and key. */
final class MemtableWriter {
    private MemtableWriter() {}

    /**
     * Writes and syncs the SSTable with the file number {@code number}, in the data directory {@code root}.
     *
     * @param expiries receives the entries that have an expiry time
     */
    static SstableSummary write(
            Memtable memtable, FileSystem fileSystem, Path root, long number, SstableCoder coder, ExpiryIndex expiries)
            throws IOException {
        try (SstableWriter writer = new SstableWriter(
                fileSystem, SstableFormat.path(root, number), number, SstableOptions.ofLevel(0), coder)) {
            for (TableName table : memtable.tables()) {
                EntryPrefetcher prefetcher = memtable.prefetcher(table);
                try (EntryCursor cursor = memtable.cursor(table)) {
                    for (boolean there = cursor.first(); there; there = cursor.next()) {
                        prefetcher.next();
                        byte[] key = table.indexKey(cursor.keyArray(), cursor.keyOffset(), cursor.keyLength());
                        writer.add(
                                key,
                                0,
                                key.length,
                                cursor.sequence(),
                                cursor.valueArray(),
                                cursor.valueOffset(),
                                cursor.valueLength());
                        long expiresAt =
                                IndexValue.expiresAt(cursor.valueArray(), cursor.valueOffset(), cursor.valueLength());
                        if (expiresAt != 0) {
                            expiries.add(table, cursor.sequence(), expiresAt);
                        }
                    }
                }
            }
            return writer.finish();
        }
    }
}
