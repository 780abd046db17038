package io.blockdb.db;

import io.blockdb.base.EntryCursor;
import io.blockdb.base.TableName;
import io.blockdb.db.index.IndexState;
import io.blockdb.db.index.LsmIndex;
import io.blockdb.manifest.SstableInfo;
import io.blockdb.sstable.SharedSstable;
import io.blockdb.sstable.Sstable;
import java.io.IOException;
import java.util.Arrays;

/**
 * The number of entries in a table, obtained without a full scan.
 *
 * @param entries the number of entries: every revision of every key, including deletes
 * @param estimated whether the number is an estimate, which may be off by a few percent. Small tables are counted
 *     exactly
 */
public record TableSize(long entries, boolean estimated) {
    /**
     * The limit for counting a table's entries exactly in an SSTable that also holds other tables. If the table has
     * more entries there, their number is estimated.
     */
    private static final long COUNTED_MAX = 10_000;

    /** Returns the current size of a table. */
    public static TableSize of(BlockDb db, TableName table) throws IOException {
        LsmIndex index = db.engine().state().index();
        for (; ; ) {
            IndexState indexState = index.state();
            if (indexState.tables().acquire()) {
                try {
                    return of(index, indexState, table);
                } finally {
                    indexState.tables().release();
                }
            }
        }
    }

    private static TableSize of(LsmIndex index, IndexState indexState, TableName table) throws IOException {
        long entries = count(indexState.active().cursor(table));
        for (IndexState.FrozenMemtable frozen : indexState.frozen()) {
            entries += count(frozen.memtable().cursor(table));
        }
        boolean estimated = false;
        byte[] first = table.indexKey(new byte[0]);
        byte[] upperBound = table.indexKeyBehindAll();
        for (SstableInfo file : indexState.tables().version().files()) {
            if (!file.overlaps(first, upperBound)) {
                continue;
            }
            if (Arrays.compareUnsigned(first, file.smallestKey()) <= 0
                    && Arrays.compareUnsigned(file.largestKey(), upperBound) < 0) {
                entries += file.entries();
                continue;
            }
            try (SharedSstable shared = index.acquire(file)) {
                Sstable sstable = shared.table();
                double share = sstable.shareBefore(upperBound) - sstable.shareBefore(first);
                long estimate = Math.round(share * file.entries());
                estimated |= estimate > COUNTED_MAX;
                entries += estimate > COUNTED_MAX ? estimate : count(sstable.cursor(table));
            }
        }
        return new TableSize(entries, estimated);
    }

    private static long count(EntryCursor entries) throws IOException {
        long count = 0;
        try (entries) {
            for (boolean valid = entries.first(); valid; valid = entries.next()) {
                count++;
            }
        }
        return count;
    }
}
