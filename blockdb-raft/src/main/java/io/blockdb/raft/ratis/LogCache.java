package io.blockdb.raft.ratis;

import io.blockdb.raft.log.LogMemory;
import java.lang.reflect.Method;
import java.util.Arrays;
import java.util.List;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.segmented.LogSegment;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLog;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogCache;
import org.apache.ratis.util.AutoCloseableLock;
import org.jspecify.annotations.Nullable;

/**
 * Ratis patch "trimmed cache": measures and trims Ratis's cache of log entries. Ratis evicts cached segments only when
 * it starts a segment or has a cache miss, and a leader keeps the segment of its last applied entry. An idle log would
 * therefore keep two segments, each of which can hold an entry of 24 MB. Ratis also counts only serialised bytes, which
 * for short entries are a third of their heap usage.
 *
 * <p>Threading: thread-safe.
 */
public final class LogCache {
    /** The heap usage of a cached entry, in addition to its serialised bytes. */
    private static final int ENTRY_OVERHEAD_BYTES = 300;

    private static final Method OPEN_SEGMENT = Reflection.method(SegmentedRaftLogCache.class, "getOpenSegment");
    private static final Method CACHED_BYTES = Reflection.method(LogSegment.class, "getTotalCacheSize");
    private static final Method START = Reflection.method(LogSegment.class, "getStartIndex");
    private static final Method END = Reflection.method(LogSegment.class, "getEndIndex");
    private static final Method EVICT = Reflection.method(LogSegment.class, "evictCache");

    private final RaftServer.Division division;
    private final SegmentedRaftLog log;
    private final Object cache;

    public LogCache(RaftServer.Division division) {
        this.division = division;
        this.log = (SegmentedRaftLog) division.getRaftLog();
        this.cache = Reflection.get(log, "cache");
    }

    /** Returns the approximate heap usage of the cached entries, in bytes. */
    public long bytes() {
        return heapOf(openSegment())
                + closedSegments().stream().mapToLong(LogCache::heapOf).sum();
    }

    /**
     * Returns whether a large entry has made the open segment alone exceed the cache limit. The next entry then starts
     * a new segment.
     */
    public boolean isOpenFileOversized(LogMemory limits) {
        Object open = openSegment();
        return open != null && number(CACHED_BYTES, open) > limits.cacheBytes();
    }

    /**
     * Evicts the oldest segments until the cache fits its limit. Keeps segments that are not yet applied or not yet
     * closed on disk. Also keeps a segment that a follower needs next, unless a large entry has made the segment
     * oversized. Otherwise a hung follower would pin an oversized segment for each shard.
     */
    public void trim(LogMemory limits) {
        long excess = bytes() - limits.cacheBytes();
        if (excess <= 0) {
            return;
        }
        long @Nullable [] needed = division.getInfo().getFollowerNextIndices();
        Method closedOnDisk = Reflection.method(writer().getClass(), "getSafeCacheEvictIndex");
        AutoCloseableLock lock = log.writeLock();
        try (lock) {
            long evictable = Math.min(division.getInfo().getLastAppliedIndex(), number(closedOnDisk, writer()));
            for (Object segment : closedSegments()) {
                long start = number(START, segment);
                long end = number(END, segment);
                if (excess <= 0 || end > evictable) {
                    return;
                }
                boolean oversized = number(CACHED_BYTES, segment) > limits.cacheBytes();
                if (oversized
                        || needed == null
                        || Arrays.stream(needed).noneMatch(next -> start <= next && next <= end)) {
                    excess -= heapOf(segment);
                    Reflection.invoke(EVICT, segment);
                }
            }
        }
    }

    private Object writer() {
        return Reflection.get(log, "fileLogWorker");
    }

    private @Nullable Object openSegment() {
        return Reflection.invoke(OPEN_SEGMENT, cache);
    }

    /** Returns Ratis's copy-on-write list of closed log segments, oldest first. */
    private List<?> closedSegments() {
        return (List<?>) Reflection.get(Reflection.get(cache, "closedSegments"), "segments");
    }

    private static long heapOf(@Nullable Object segment) {
        long bytes = segment == null ? 0 : number(CACHED_BYTES, segment);
        return segment == null || bytes == 0
                ? 0
                : bytes + ENTRY_OVERHEAD_BYTES * (number(END, segment) - number(START, segment) + 1);
    }

    private static long number(Method getter, Object target) {
        return (long) Reflection.invoke(getter, target);
    }
}
