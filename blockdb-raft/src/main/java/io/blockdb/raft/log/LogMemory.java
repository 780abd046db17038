package io.blockdb.raft.log;

import io.blockdb.memory.HeapBudget;

/**
 * Computes the limits that keep one Raft log within its equal share of the {@link HeapBudget}. The lower bounds keep a
 * log usable in any heap. The upper bounds are the sizes beyond which a log gets no faster.
 *
 * @param share the bytes of heap available to this log
 */
public record LogMemory(long share) {
    private static final long SEGMENT_MIN = 512 << 10;
    private static final long SEGMENT_MAX = 32 << 20;

    /** The largest write buffer, in bytes. It exceeds the longest possible log entry. */
    private static final long WRITE_BUFFER_MAX = 25 << 20;

    /**
     * The bytes of a log's heap share that are budgeted for each unpurged entry. Ratis keeps about 150 bytes per entry,
     * so the entries use at most half of the share.
     */
    private static final long SHARE_PER_ENTRY = 300;

    private static final long ENTRIES_MIN = 2_000;
    private static final long ENTRIES_MAX = 50_000;

    /**
     * The smallest {@link #share}, in bytes, at which the Raft logs are opened in parallel. Opening one log briefly
     * needs up to 128 MiB of heap, about five times the longest possible entry. The shares of all logs add up to 1/16
     * of the heap, so a share of 8 MiB means that the heap has 128 MiB for each log.
     */
    private static final long PARALLEL_OPEN_SHARE = 8 << 20;

    /**
     * Returns the limits for each log of this process. The budget is divided by the number of shards, because a member
     * may come to hold all of them.
     */
    public static LogMemory ofShards(int shards) {
        return new LogMemory(HeapBudget.PROCESS.raftLogs() / shards);
    }

    /** Returns the size at which a log segment file is closed. Ratis caches and evicts whole segments. */
    public long segmentBytes() {
        return clamp(share / 2, SEGMENT_MIN, SEGMENT_MAX);
    }

    /** Returns the size limit of the entry cache: the open segment, which is always cached, and the previous one. */
    public long cacheBytes() {
        return 2 * segmentBytes();
    }

    /** Returns the size limit of an AppendEntries request that carries several entries. */
    public long requestBytes() {
        return segmentBytes();
    }

    /**
     * Returns the normal size of the write buffer, in direct memory. An entry that does not fit needs
     * {@link #longestEntryBytes} in addition.
     */
    public long writeBufferBytes() {
        return clamp(share, SEGMENT_MIN, WRITE_BUFFER_MAX);
    }

    /**
     * Returns the additional direct memory that is needed while the longest possible entry is written, or 0 if it fits
     * into the write buffer.
     */
    public long longestEntryBytes() {
        return writeBufferBytes() < WRITE_BUFFER_MAX ? WRITE_BUFFER_MAX : 0;
    }

    /** Returns the number of applied entries after which the log is purged. */
    public long entriesBetweenPurges() {
        return clamp(share / SHARE_PER_ENTRY, ENTRIES_MIN, ENTRIES_MAX);
    }

    /** Returns whether the heap suffices to open all logs at the same time. */
    public boolean opensInParallel() {
        return share >= PARALLEL_OPEN_SHARE;
    }

    private static long clamp(long value, long least, long most) {
        return Math.max(least, Math.min(most, value));
    }
}
