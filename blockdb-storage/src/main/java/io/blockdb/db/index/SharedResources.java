package io.blockdb.db.index;

import io.blockdb.sstable.PageCache;
import java.util.concurrent.ScheduledExecutorService;

/** What the databases of one {@code Resources} share. */
public record SharedResources(PageCache pages, MemtableMemory memtables, ScheduledExecutorService threads) {}
