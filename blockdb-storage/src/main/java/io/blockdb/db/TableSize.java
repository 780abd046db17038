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
 * The size of a table, determined without reading all of it.
 *
 * @param entries number of entries: every revision of every key, including deletes
 * @param estimated whether the number is an estimate, which may be off by some percent. Small tables are counted
 */
public record TableSize(long entries, boolean estimated) {
    /** In each SSTable up to about this many entries are counted; more are estimated. */
    private static final long COUNTED_MAX = 10_000;

    /** The current size of a table. */
    public static TableSize of(BlockDb db, TableName table) throws IOException {
        LsmIndex index = db.engine().state().index();
        for (; ; ) {
            IndexState now = index.state();
            if (now.tables().acquire()) {
                try {
                    return of(index, now, table);
                } finally {
                    now.tables().release();
                }
            }
        }
    }

    private static TableSize of(LsmIndex index, IndexState now, TableName table) throws IOException {
        long entries = count(now.active().cursor(table));
        for (IndexState.FrozenMemtable frozen : now.frozen()) {
            entries += count(frozen.memtable().cursor(table));
        }
        boolean estimated = false;
        byte[] first = table.indexKey(new byte[0]);
        byte[] behind = table.indexKeyBehindAll();
        for (SstableInfo file : now.tables().version().files()) {
            if (!file.overlaps(first, behind)) {
                continue;
            }
            if (Arrays.compareUnsigned(first, file.smallestKey()) <= 0
                    && Arrays.compareUnsigned(file.largestKey(), behind) < 0) {
                entries += file.entries();
                continue;
            }
            try (SharedSstable shared = index.acquire(file)) {
                Sstable sstable = shared.table();
                double share = sstable.shareBefore(behind) - sstable.shareBefore(first);
                long about = Math.round(share * file.entries());
                estimated |= about > COUNTED_MAX;
                entries += about > COUNTED_MAX ? about : count(sstable.cursor(table));
            }
        }
        return new TableSize(entries, estimated);
    }

    private static long count(EntryCursor entries) throws IOException {
        long count = 0;
        try (entries) {
            for (boolean there = entries.first(); there; there = entries.next()) {
                count++;
            }
        }
        return count;
    }
}
