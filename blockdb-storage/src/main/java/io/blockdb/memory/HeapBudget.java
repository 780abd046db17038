package io.blockdb.memory;

/**
 * Divides the heap among the caches and buffers of a process. Each method gives a limit in bytes for all open
 * databases and shards together. Nothing is reserved in advance.
 *
 * @param heap maximum size of the heap in bytes
 */
public record HeapBudget(long heap) {
    /** The budget of this JVM. */
    public static final HeapBudget PROCESS = new HeapBudget(Runtime.getRuntime().maxMemory());

    /**
     * The heap bytes that classes, batches and a compaction need regardless of the caches. Memtables and page caches
     * normally take a third of the heap each, but get less if the last third would be smaller than this.
     */
    private static final long RESERVE = 24 << 20;

    private static final long THIRD_MIN = 64 << 10;

    /** The cap for caches that gain nothing from being larger. */
    private static final long SMALL_CACHE_MAX = 64 << 20;

    /**
     * Returns the smallest heap size at which {@link #memtables} and {@link #pageCaches} are each at least this many
     * bytes.
     */
    public static long heapFor(long bytes) {
        return Math.max(3 * bytes, 2 * bytes + RESERVE);
    }

    /** Returns the limit for active and immutable memtables, including those of secondary indexes. */
    public long memtables() {
        return third();
    }

    /** Returns the limit for cached SSTable pages. */
    public long pageCaches() {
        return third();
    }

    /** Returns the part of {@link #pageCaches} that the databases without a configured cache size share. */
    public long defaultPageCaches() {
        return heap / 4;
    }

    /** Returns the size of the process-wide {@link CachePool}. */
    public long cachePool() {
        return heap / 16;
    }

    /** Returns the limit for cached, decompressed chunks of ledger segments. */
    public long decompressedChunks() {
        return Math.min(SMALL_CACHE_MAX, heap / 32);
    }

    /** Returns the limit for cached subtree hashes of proved tables. */
    public long subtreeHashes() {
        return Math.min(SMALL_CACHE_MAX, heap / 32);
    }

    /** Returns the limit for those sorted runs of proved tables that are only in memory. */
    public long proofRuns() {
        return heap / 32;
    }

    /**
     * Returns the limit for cached entries of Raft logs. The logs' write buffers take the same amount again in direct
     * memory.
     */
    public long raftLogs() {
        return heap / 16;
    }

    /**
     * Returns a third of the heap. Below 72 MiB it returns less, to leave the {@link #RESERVE}, but at least an eighth.
     */
    private long third() {
        long besideReserve = Math.max(heap / 8, (heap - RESERVE) / 2);
        return Math.max(THIRD_MIN, Math.min(heap / 3, besideReserve));
    }
}
