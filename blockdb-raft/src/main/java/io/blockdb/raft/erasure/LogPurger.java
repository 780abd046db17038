package io.blockdb.raft.erasure;

import io.blockdb.db.duty.Duty;
import io.blockdb.db.duty.StepResult;
import io.blockdb.raft.group.LedgerStateMachine;
import io.blockdb.raft.group.ReplicaHost;
import io.blockdb.raft.group.ReplicationGroup;
import io.blockdb.raft.log.AppliedPoint;
import io.blockdb.raft.log.LogCopies;
import io.blockdb.raft.log.LogFiles;
import io.blockdb.raft.log.LogMemory;
import io.blockdb.raft.ratis.OpenLogFile;
import io.blockdb.raft.writes.Proposer;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Purges the applied prefix of this member's Raft log: periodically, and promptly if it contains an erased value.
 * Between purges, a {@link LogCacheTrimmer} evicts applied entries from memory.
 *
 * <p>Threading: thread-safe.
 */
public final class LogPurger {
    private static final Logger LOG = LoggerFactory.getLogger(LogPurger.class);

    /**
     * The applied bytes after which the log is purged. It is also purged after {@link #entriesMax} entries, or after
     * {@link #PURGE_SECONDS} if any entry was applied.
     */
    private static final long PURGE_BYTES = 256L << 20;

    private static final long PURGE_SECONDS = 600;

    /**
     * The number of applied entries after which the ledger is synced, so that a purge has little left to sync.
     * {@link #SYNC_BYTES} has the same effect.
     */
    private static final long SYNC_ENTRIES = 2_000;

    private static final long SYNC_BYTES = 8 << 20;

    /**
     * How long the leader waits for lagging followers in one attempt to purge an erased value from the log. They must
     * first replicate the entries that will be purged.
     */
    private static final long FOLLOWER_WAIT_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

    private final ReplicationGroup group;
    private final Proposer proposer;
    private final Supplier<@Nullable LedgerStateMachine> stateMachine;
    private final LogCopies copies;
    private final long entriesMax;
    private final LogCacheTrimmer cacheTrimmer;
    private final Executor workers;
    private final AtomicBoolean running = new AtomicBoolean();
    private final Duty duty = new Duty("raft_log", "deleting old entries of the Raft log", this::step)
            .retryAfter(Duration.ofSeconds(1), Duration.ofSeconds(4))
            .overdueAfter(Duration.ofHours(1));

    /** The highest log index passed to {@link #eraseSoon} since the last step, or -1 if there was none. */
    private final AtomicLong requested = new AtomicLong(-1);

    private long syncedIndex;

    /** The value of {@link LedgerStateMachine#bytesSinceSnapshot} at the last sync of the ledger. */
    private long syncedBytes;

    private long purgedIndex;
    private long purgedAt = System.nanoTime();

    public LogPurger(
            ReplicaHost host,
            ReplicationGroup group,
            Proposer proposer,
            Supplier<@Nullable LedgerStateMachine> stateMachine,
            LogCopies copies,
            Executor workers) {
        this.group = group;
        this.proposer = proposer;
        this.stateMachine = stateMachine;
        this.copies = copies;
        LogMemory memory = LogMemory.ofShards(host.settings().shards());
        this.entriesMax = memory.entriesBetweenPurges();
        this.cacheTrimmer = new LogCacheTrimmer(group, proposer, memory, workers);
        this.workers = workers;
    }

    public Duty duty() {
        return duty;
    }

    /** Reports the size of an applied proposal, which may start a trim of the log cache. Does not block. */
    public void applied(long bytes) {
        cacheTrimmer.applied(bytes);
    }

    /**
     * Starts a cache trim and a purge step in worker threads, unless they are running. Called once a second while this
     * member serves.
     */
    public void tick() {
        cacheTrimmer.trimSoon();
        if (running.compareAndSet(false, true)) {
            workers.execute(() -> {
                try {
                    duty.attempt();
                } finally {
                    running.set(false);
                }
            });
        }
    }

    private StepResult step() throws IOException {
        LedgerStateMachine machine = stateMachine.get();
        AppliedPoint point = machine == null ? null : machine.applied();
        if (machine == null || point == null) {
            return StepResult.DONE;
        }
        long entries = point.index() - purgedIndex;
        long seconds = TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - purgedAt);
        long bytes = machine.bytesSinceSnapshot();
        boolean due = entries >= entriesMax || bytes >= PURGE_BYTES || (entries > 0 && seconds >= PURGE_SECONDS);
        // Sync the ledger in advance. Otherwise the snapshot before a purge would do the whole sync in the apply
        // thread, and stall all members at about the same time.
        if (due || point.index() - syncedIndex >= SYNC_ENTRIES || Math.abs(bytes - syncedBytes) >= SYNC_BYTES) {
            machine.syncLedger();
            syncedIndex = point.index();
            syncedBytes = bytes;
        }
        if (due) {
            group.compactLog();
            purgedIndex = point.index();
            purgedAt = System.nanoTime();
        }
        AppliedPoint erased = machine.erased();
        long index = Math.max(requested.getAndSet(-1), erased == null ? -1 : erased.index());
        if (index < 0 || !holds(index)) {
            return StepResult.DONE;
        }
        erase(index);
        return StepResult.moreIf(holds(index));
    }

    /** Returns whether the Raft log, or a copy of it, may still contain an erased value. */
    public boolean holdsErased() {
        AppliedPoint erased = erased();
        return erased != null && holds(erased.index());
    }

    /** Returns whether the log, its files or a copy of them may still contain an entry at or before an index. */
    boolean holds(long index) {
        RaftServer.Division division = group.division();
        if (division == null) {
            return group.id() != null;
        }
        long start = division.getRaftLog().getStartIndex();
        try {
            return (start >= 0 && start <= index)
                    || LogFiles.haveEntryUpTo(
                            division.getRaftStorage()
                                    .getStorageDir()
                                    .getCurrentDir()
                                    .toPath(),
                            index)
                    || copies.exist();
        } catch (IOException e) {
            LOG.warn("the files of the Raft log cannot be listed: {}", e.toString());
            return true;
        }
    }

    /**
     * Returns a point in the Raft log after which no entry contains an erased value, or null if nothing was ever erased
     * or the state machine does not exist.
     */
    public @Nullable AppliedPoint erased() {
        LedgerStateMachine machine = stateMachine.get();
        return machine == null ? null : machine.erased();
    }

    /**
     * Starts purging erased values from the log, if it contains any. Does not block.
     *
     * @param index an applied log index up to which another member requests the purge. A member that has restarted or
     *     joined since the erasure does not know the erasure's exact index, and names a later one
     */
    void eraseSoon(long index) {
        requested.accumulateAndGet(index, Math::max);
        tick();
    }

    private void erase(long index) throws IOException {
        RaftServer.Division division = group.division();
        LedgerStateMachine machine = stateMachine.get();
        if (division == null || machine == null) {
            return;
        }
        copies.deleteAll();
        OpenLogFile.close(division.getRaftLog(), index);
        // Append an entry, so that the purge does not leave the log empty.
        proposer.proposeNothing().join();
        AppliedPoint applied = machine.applied();
        if (applied != null && awaitFollowers(applied.index())) {
            group.compactLog();
        }
    }

    /**
     * Waits until the reachable followers have replicated the log up to an index, and returns false on timeout. A
     * follower that lacks purged entries would have to fetch blocks instead.
     */
    private boolean awaitFollowers(long index) {
        long begin = System.nanoTime();
        while (isAnyBehind(index)) {
            if (System.nanoTime() - begin > FOLLOWER_WAIT_NANOS) {
                return false;
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
        return true;
    }

    private boolean isAnyBehind(long index) {
        RaftServer.Division division = group.division();
        if (division == null || !division.getInfo().isLeader()) {
            return false;
        }
        long lost = group.others().stream().filter(group::isLost).count();
        long[] others = division.getInfo().getFollowerMatchIndices();
        return Arrays.stream(others).filter(match -> match < index).count() > lost;
    }
}
