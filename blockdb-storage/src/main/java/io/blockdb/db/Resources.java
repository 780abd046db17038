package io.blockdb.db;

import io.blockdb.base.DaemonThreads;
import io.blockdb.db.index.MemtableMemory;
import io.blockdb.db.index.SharedResources;
import io.blockdb.sstable.PageCache;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;

/**
 * A page cache, a memtable budget and background threads that several databases in one process can share. Without
 * shared resources, each database has its own threads, and takes that memory from a process-wide budget that depends on
 * the heap size. All other caches use the process-wide budget in either case; see {@code docs/operate/memory.md}.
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
 * <p>Threading: thread-safe.
 */
public final class Resources implements AutoCloseable {
    private final SharedResources shared;

    /**
     * Creates shared resources. Memory is allocated, and threads are started, only on demand.
     *
     * @param pageCacheSize the size in bytes of the shared cache for SSTable pages, which replaces
     *     {@link Options#pageCacheSize}
     * @param memtableMemory the total size in bytes of the memtables of all databases. A database still flushes a
     *     memtable that reaches its own {@link Options#memtableSizeLimit}
     * @param threads the number of databases that can flush concurrently. The same number can compact at the same time
     * @throws IllegalArgumentException if {@code memtableMemory} or {@code threads} is not positive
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

    /** Shuts down the shared threads. Close the databases first, because they cannot flush without these threads. */
    @Override
    public void close() {
        shared.threads().shutdown();
        shared.compactionThreads().shutdown();
    }
}
