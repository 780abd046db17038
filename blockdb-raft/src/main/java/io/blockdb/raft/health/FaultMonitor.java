package io.blockdb.raft.health;

import io.blockdb.db.Engine;
import io.blockdb.io.LockLostException;
import io.blockdb.raft.calls.MemberChannels;
import io.blockdb.raft.catchup.BlockTransfer;
import io.blockdb.raft.catchup.SnapshotInstaller;
import io.blockdb.raft.group.MemberConfig;
import io.blockdb.raft.group.MemberThreads;
import io.blockdb.raft.group.ReplicaHost;
import io.blockdb.raft.group.ReplicationGroup;
import io.blockdb.raft.log.AppliedPoint;
import io.blockdb.raft.log.GroupIds;
import io.blockdb.raft.writes.Proposer;
import java.io.IOException;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.raftlog.RaftLog;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices why a member does not follow its leader, and repairs what can be repaired: a {@link ApplyStall}, a lack of
 * {@link ReplicationProgress}, a dead connection, or a division that Ratis has closed while the member was joining or
 * leaving. Any other failure lasts until the process ends.
 *
 * <p>Threading: {@link #check} and {@link #repair} each in one thread at a time; the other methods in any.
 */
public final class FaultMonitor {
    private static final Logger LOG = LoggerFactory.getLogger(FaultMonitor.class);

    /** The entries that wait to be applied may take this share of the heap, in all shards together. */
    private static final int BACKLOG_SHARE = 8;

    private final ReplicaHost host;
    private final String nodeId;
    private final ReplicationGroup group;
    private final MemberChannels channels;
    private final Proposer proposer;
    private final SnapshotInstaller snapshotInstaller;
    private final Executor workers;
    private final DiskMonitor disk;
    private final Supplier<Engine> engine;
    private final ApplyStall applyStall;
    private final ReplicationProgress progress;
    private final StallWatchdog watchdog;
    private final DeadConnectionDetector deadConnections;

    private volatile @Nullable Throwable failure;

    /** How many blocks the ledger had when an entry could last not be applied. */
    private volatile long blocksAtDelay;

    public FaultMonitor(
            ReplicaHost host,
            MemberConfig config,
            ReplicationGroup group,
            MemberChannels channels,
            Proposer proposer,
            DiskMonitor disk,
            SnapshotInstaller snapshotInstaller,
            Executor workers,
            Supplier<Engine> engine,
            Supplier<@Nullable AppliedPoint> applied) {
        this.host = host;
        this.nodeId = config.nodeId();
        this.group = group;
        this.channels = channels;
        this.proposer = proposer;
        this.snapshotInstaller = snapshotInstaller;
        this.workers = workers;
        this.disk = disk;
        this.engine = engine;
        this.applyStall = new ApplyStall(
                config.nodeId(),
                group,
                proposer,
                () -> config.options().environment().fileSystem().usableSpace(config.directory()),
                () -> engine.get().writableBytes(),
                Runtime.getRuntime().maxMemory()
                        / BACKLOG_SHARE
                        / host.settings().shards());
        this.progress = new ReplicationProgress(group, channels, engine, applied);
        this.watchdog = new StallWatchdog(
                config.nodeId() + " in " + GroupIds.name(group.shard()),
                config.times().watchdog(),
                this::reconnect,
                this::restart);
        this.deadConnections = new DeadConnectionDetector(
                group, host.awaitedCommits(group.shard()), peer -> workers.execute(() -> group.reconnect(peer)));
    }

    /** As {@code RaftMember.failure}. */
    public @Nullable Throwable failure() {
        return failure;
    }

    /** As {@code RaftMember.delay}. If the others are as slow as this member, its clients may as well wait here. */
    public @Nullable Throwable delay() {
        return disk.hangs() && progress.lacksCommitted() ? new IOException(disk.hangReason()) : applyStall.cause();
    }

    /** Why this member does not keep up; empty if it does. */
    public String lag() {
        return disk.hangs() ? disk.hangReason() : progress.problem();
    }

    /** Whether this member stores and applies entries as a leader must. */
    public boolean canLead() {
        return disk.canLead() && !progress.isStalled();
    }

    /** Each task has a worker of its own, because the check must go on while the others wait for the disk. */
    public void watchDisk(MemberThreads threads, SyncProbe probe) {
        threads.everyInWorker(DiskMonitor.CHECK_MILLIS, this::checkDisk);
        threads.everyInWorker(DiskMonitor.CHECK_MILLIS, () -> disk.measureRoom(engine.get()));
        if (group.shard() == 0) {
            threads.everyInWorker(SyncProbe.INTERVAL_MILLIS, probe::sync);
        }
    }

    private void checkDisk() {
        RaftServer.Division division = group.activeDivision();
        if (division == null || failure != null || !division.getInfo().isAlive()) {
            disk.check(RaftLog.INVALID_LOG_INDEX, RaftLog.INVALID_LOG_INDEX);
        } else {
            TermIndex last = division.getRaftLog().getLastEntryTermIndex();
            disk.check(
                    last == null ? RaftLog.INVALID_LOG_INDEX : last.getIndex(),
                    division.getRaftLog().getFlushIndex());
        }
    }

    public long reconnects() {
        return watchdog.reconnects();
    }

    public long restarts() {
        return watchdog.restarts();
    }

    /** This member takes no more writes until it is restarted. */
    public void fail(Throwable cause) {
        failure = cause;
        proposer.failAll(cause);
    }

    /** As {@code LedgerStateMachine.Listener.delayed}. */
    public boolean delayed(IOException cause, long backlogBytes) {
        blocksAtDelay = BlockTransfer.blocks(engine.get());
        boolean triesAgain = applyStall.begin(cause, backlogBytes);
        if (!triesAgain) {
            workers.execute(applyStall::tick);
        }
        return triesAgain;
    }

    /** An entry was applied. */
    public void applied() {
        applyStall.end();
    }

    /** Called once a second. Returns at once. */
    public void check() {
        progress.check();
        deadConnections.check();
    }

    /**
     * Called once a second. May take seconds.
     *
     * @param entered whether this member belongs to its group and has caught up
     * @param halt takes this member out of its group until the process ends
     */
    public void repair(boolean entered, Consumer<IOException> halt) {
        // The votes and the log of this member lie in a directory that is no longer its own.
        if (failure == null && entered && engine.get().writeFailure() instanceof LockLostException lost) {
            halt.accept(lost);
        }
        // A restart needs the disk, and would occupy a thread of Ratis that all groups share.
        if (disk.hangs() || applyStall.tick() || failure != null) {
            return;
        }
        if (applyStall.cause() != null) {
            // The entry may have come as a fetched block. Then nothing is applied until another member writes.
            if (!snapshotInstaller.isRunning() && BlockTransfer.blocks(engine.get()) > blocksAtDelay) {
                applyStall.end();
            }
            return;
        }
        if (!group.hasStopped()) {
            watchdog.check(group.listsSelf() ? progress.stalledMillis() : 0);
        } else if (entered && group.listsSelf()) {
            Throwable cause = new IOException("Raft has stopped on this member; the messages before this one say why");
            LOG.error("{} has left its group: {}", nodeId, cause.getMessage());
            fail(cause);
        } else if (!host.isClosing()) {
            reopen();
        }
    }

    /**
     * Ratis closes a division whose election timeout ends while its list of members lacks it, because it joins or
     * leaves. The next leader may need its vote, so the division must come back with the same id and log.
     */
    private void reopen() {
        String name = GroupIds.name(group.shard());
        LOG.warn("Raft has stopped on {} while it was joining or leaving {}, and is started again", nodeId, name);
        try {
            restart();
        } catch (IOException e) {
            LOG.error("{} cannot start Raft again for {}", nodeId, name, e);
            fail(e);
        }
    }

    private void reconnect() {
        for (RaftPeer peer : group.others()) {
            channels.reconnect(peer.getAddress());
            workers.execute(() -> group.reconnect(peer.getId()));
        }
        channels.closeStreams();
    }

    /** A transfer of blocks ends with a restart anyway. */
    private void restart() throws IOException {
        if (!snapshotInstaller.isRunning()) {
            group.restart(proposer::abandon);
        }
    }
}
