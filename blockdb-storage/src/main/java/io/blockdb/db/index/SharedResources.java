package io.blockdb.db.index;

import io.blockdb.sstable.PageCache;
import java.util.concurrent.ScheduledExecutorService;

/**
 * The page cache, memtable budget and thread pools that the databases of one {@code Resources} share.
 *
 * @param threads the pool for flushes and other index maintenance
 * @param compactionThreads the pool for compactions. It is separate, because a compaction waits for one of
 *     {@code threads} to commit its result
 */
public record SharedResources(
        PageCache pages,
        MemtableMemory memtables,
        ScheduledExecutorService threads,
        ScheduledExecutorService compactionThreads) {}
