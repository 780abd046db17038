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
 * Deletes the part of this member's Raft log that its ledger has: now and then, and at once if it holds an erased
 * value. Between purges, its {@link LogCacheTrimmer} frees the memory of such entries.
 *
 * <p>Threading: any thread.
 */
public final class LogPurger {
    private static final Logger LOG = LoggerFactory.getLogger(LogPurger.class);

    /** The log is purged after {@link #entriesMax} entries or these bytes, or after this time if it has any entry. */
    private static final long BYTES = 256L << 20;

    private static final long SECONDS = 600;

    /** The ledger is synced after this number of entries or bytes, so that a purge finds little left to sync. */
    private static final long SYNC_ENTRIES = 2_000;

    private static final long SYNC_BYTES = 8 << 20;

    /** How long the leader keeps an erased value for members that have not copied the log behind it yet. */
    private static final long OTHERS_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final long STEP_NANOS = TimeUnit.MILLISECONDS.toNanos(5);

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

    /** The highest argument of {@link #eraseSoon} since the last step. */
    private final AtomicLong requested = new AtomicLong(-1);

    private long syncedIndex;

    /** {@link LedgerStateMachine#bytesSinceSnapshot} at the last sync. */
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

    /** Called after a proposal of this many bytes was applied. Returns at once. */
    public void applied(long bytes) {
        cacheTrimmer.applied(bytes);
    }

    /** Takes a step in a worker, unless one is running. Called once a second while this member serves. */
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
        boolean due = entries >= entriesMax || bytes >= BYTES || (entries > 0 && seconds >= SECONDS);
        // The snapshot before a purge syncs the ledger in the applying thread, on all members at about the same time.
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

    /** Whether the log may hold a value that was erased. */
    public boolean holdsErased() {
        AppliedPoint erased = erased();
        return erased != null && holds(erased.index());
    }

    /** Whether the log, its files or a copy of them may have an entry at or before an index. */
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

    /** As {@link LedgerStateMachine#erased}. */
    public @Nullable AppliedPoint erased() {
        LedgerStateMachine machine = stateMachine.get();
        return machine == null ? null : machine.erased();
    }

    /**
     * Begins to delete erased values from the log, if it holds any; returns at once.
     *
     * @param asked an applied entry up to which another member wants the log gone. One that has restarted or joined
     *     does not know where the erasure was, and names a later entry
     */
    void eraseSoon(long asked) {
        requested.accumulateAndGet(asked, Math::max);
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
        // Appends an entry, so that the log does not become empty.
        proposer.proposeNothing().join();
        AppliedPoint reached = machine.applied();
        if (reached != null && othersReach(reached.index())) {
            group.compactLog();
        }
    }

    /**
     * Waits until the members that answer have the log up to an index. Those that lack it would have to fetch blocks.
     */
    private boolean othersReach(long index) {
        long begin = System.nanoTime();
        while (isAnyBehind(index)) {
            if (System.nanoTime() - begin > OTHERS_NANOS) {
                return false;
            }
            LockSupport.parkNanos(STEP_NANOS);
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
