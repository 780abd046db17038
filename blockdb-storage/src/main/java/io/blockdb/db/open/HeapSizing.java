package io.blockdb.db.open;

import io.blockdb.db.Options;
import io.blockdb.db.index.LsmIndex;
import io.blockdb.memory.HeapBudget;
import java.util.List;
import java.util.Locale;

/**
 * Reduces the memory settings of one database to fit the {@link HeapBudget}, as if it were the only database in the
 * process. The defaults fit a heap of 1 GB. A smaller heap gets fewer memtables first, and then smaller ones. A
 * read-only database cannot flush its memtables and may need more of them, so it gets smaller ones.
 */
public final class HeapSizing {
    /**
     * The heap size divided by this limits the size of an SSTable, because a compaction keeps a hash of each key of the
     * file that it writes.
     */
    private static final int SSTABLE_SHARES = 8;

    private static final long SMALLEST = 64 << 10;

    private HeapSizing() {}

    /**
     * Returns options whose limits fit the heap.
     *
     * @param heap maximum size of the heap in bytes
     * @param notes receives a sentence for each limit that the user set and that does not fit
     */
    public static Options fit(Options requested, long heap, List<String> notes) {
        HeapBudget budget = new HeapBudget(heap);
        int memtables = requested.readOnly() ? LsmIndex.READ_ONLY_MEMTABLES_MAX : 2;
        long memtable = Math.min(requested.memtableSizeLimit(), budget.memtables() / memtables);
        // The number of frozen memtables at which writes stall. The active memtable is empty then, so it needs no
        // share. The size above allows at least two, because with one, writers would wait for every flush.
        long frozen = Math.min(requested.memtablesMax(), budget.memtables() / memtable);
        long pages = Math.min(requested.pageCacheSize(), budget.pageCaches());
        long sstable = Math.min(requested.sstableSize(), Math.max(SMALLEST, heap / SSTABLE_SHARES));
        Options defaults = Options.defaults();
        if (memtable < requested.memtableSizeLimit() && requested.memtableSizeLimit() != defaults.memtableSizeLimit()) {
            notes.add(note("memtable_size_limit", requested.memtableSizeLimit(), memtable, memtables, heap));
        }
        if (pages < requested.pageCacheSize() && requested.pageCacheSize() != defaults.pageCacheSize()) {
            notes.add(note("page_cache_size", requested.pageCacheSize(), pages, 1, heap));
        }
        return requested
                .withMemtableSizeLimit(memtable)
                .withMemtablesMax((int) frozen)
                .withPageCacheSize(pages)
                .withSstableSize(sstable);
    }

    /**
     * Formats the warning for a setting that was reduced to fit the heap.
     *
     * @param times how many times the setting must fit into its part of the budget
     */
    private static String note(String setting, long requested, long granted, int times, long heap) {
        return String.format(
                Locale.ROOT,
                "%s is %s, which does not fit into the heap of %s: %s are used. Set it lower, or give Java a heap of %s (-Xmx).",
                setting,
                megabytes(requested),
                megabytes(heap),
                megabytes(granted),
                megabytes(HeapBudget.heapFor(requested * times)));
    }

    private static String megabytes(long bytes) {
        return String.format(Locale.ROOT, "%,d MB", (bytes + (1 << 20) - 1) >> 20);
    }
}
