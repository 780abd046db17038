package io.blockdb.raft.erasure;

import io.blockdb.raft.group.ReplicationGroup;
import io.blockdb.raft.log.LogMemory;
import io.blockdb.raft.ratis.LogCache;
import io.blockdb.raft.writes.Proposer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.LifeCycle;

/**
 * Keeps a Raft log's entry cache within its {@link LogMemory} limits. It trims once a second, and whenever a segment's
 * worth of entries has been applied. The open segment cannot be evicted. If a large entry has made it oversized, the
 * leader appends an empty entry, which makes every member start a new segment.
 *
 * <p>Threading: thread-safe. No method blocks.
 */
final class LogCacheTrimmer {
    private final ReplicationGroup group;
    private final Proposer proposer;
    private final LogMemory limits;
    private final Executor workers;
    private final AtomicLong appliedSinceTrim = new AtomicLong();
    private final AtomicBoolean running = new AtomicBoolean();

    /**
     * Whether the last trim found the open segment oversized. That segment can be evicted once the next entry is
     * applied.
     */
    private volatile boolean oversized;

    /** The future of the most recently proposed empty entry. Accessed only by {@link #trim}. */
    private CompletableFuture<Void> emptyEntry = CompletableFuture.allOf();

    LogCacheTrimmer(ReplicationGroup group, Proposer proposer, LogMemory limits, Executor workers) {
        this.group = group;
        this.proposer = proposer;
        this.limits = limits;
        this.workers = workers;
    }

    /** Counts the size of an applied entry, and starts a trim if one is due. */
    void applied(long bytes) {
        if (appliedSinceTrim.addAndGet(bytes) >= limits.segmentBytes() || oversized) {
            trimSoon();
        }
    }

    /** Starts a trim in a worker thread, unless one is running. */
    void trimSoon() {
        if (!running.compareAndSet(false, true)) {
            return;
        }
        try {
            workers.execute(() -> {
                try {
                    trim();
                } finally {
                    running.set(false);
                }
            });
        } catch (RejectedExecutionException stopped) {
            running.set(false);
        }
    }

    private void trim() {
        appliedSinceTrim.set(0);
        RaftServer.Division division = group.activeDivision();
        if (division == null || division.getInfo().getLifeCycleState() != LifeCycle.State.RUNNING) {
            return;
        }
        LogCache cache = new LogCache(division);
        cache.trim(limits);
        oversized = cache.isOpenFileOversized(limits);
        if (oversized && division.getInfo().isLeaderReady() && emptyEntry.isDone()) {
            emptyEntry = proposer.proposeNothing();
        }
    }
}
