package io.blockdb.db;

import io.blockdb.base.DaemonThreads;
import io.blockdb.db.index.MemtableMemory;
import io.blockdb.db.index.SharedResources;
import io.blockdb.sstable.PageCache;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;

/**
 * A page cache, a limit for memtables, and threads that several open databases of one process share. Without it, each
 * database has its own threads, and takes that memory from a budget that depends on the heap. All other caches belong
 * to that budget in either case ({@code docs/operate/memory.md}).
 *
 * <pre>{@code
 * try (Resources shared = new Resources(256 << 20, 256 << 20, 2)) {
 *     Options options = Options.defaults().withResources(shared);
 *     try (BlockDb orders = BlockDb.open(Path.of("orders"), options);
 *             BlockDb archive = BlockDb.open(Path.of("archive"), options)) {
 *         …
 *     }
 * }
 * }</pre>
 *
 * <p>Threading: any thread.
 */
public final class Resources implements AutoCloseable {
    private final SharedResources shared;

    /**
     * Reserves nothing yet: memory is taken and threads are started when they are needed.
     *
     * @param pageCacheSize bytes for pages of the index, instead of {@link Options#pageCacheSize}
     * @param memtableMemory bytes for entries that are not in SSTables yet, in all databases together. A database still
     *     flushes a memtable that reaches its own {@link Options#memtableSizeLimit}
     * @param threads how many databases can flush at the same time. As many can compact meanwhile
     */
    public Resources(long pageCacheSize, long memtableMemory, int threads) {
        if (memtableMemory <= 0 || threads <= 0) {
            throw new IllegalArgumentException(
                    "memory for memtables and threads must be more than 0, not " + memtableMemory + " and " + threads);
        }
        ScheduledExecutorService pool =
                Executors.newScheduledThreadPool(threads, DaemonThreads.numbered("blockdb-maintenance-"));
        ScheduledExecutorService compactions =
                Executors.newScheduledThreadPool(threads, DaemonThreads.numbered("blockdb-compaction-"));
        this.shared = new SharedResources(
                new PageCache(pageCacheSize), new MemtableMemory(memtableMemory), pool, compactions);
    }

    SharedResources shared() {
        return shared;
    }

    /** Ends the threads. Close the databases first: they cannot flush without them. */
    @Override
    public void close() {
        shared.threads().shutdown();
        shared.compactionThreads().shutdown();
    }
}
