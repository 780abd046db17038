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
 * Detects why a replica does not keep up with its leader, and repairs what it can: an {@link ApplyStall}, a lack of
 * {@link ReplicationProgress}, a dead connection, or a division that Ratis closed while the member was joining or
 * leaving. Any other failure lasts until the process ends.
 *
 * <p>Threading: only one thread at a time may call {@link #check}, and likewise {@link #repair}. The other methods are
 * thread-safe.
 */
public final class FaultMonitor {
    private static final Logger LOG = LoggerFactory.getLogger(FaultMonitor.class);

    /**
     * The maximum heap size is divided by this number to limit the memory for unapplied entries, in all shards
     * together.
     */
    private static final int BACKLOG_HEAP_DIVISOR = 8;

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

    /** The ledger's block count at the last failed attempt to apply an entry. */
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
                        / BACKLOG_HEAP_DIVISOR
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

    /**
     * Returns the fatal error that took this member out of its Raft group until the process is restarted, or null if
     * there is none.
     */
    public @Nullable Throwable failure() {
        return failure;
    }

    /**
     * Returns the temporary error that keeps this member from applying writes, or null if there is none. A hung disk
     * counts only if the cluster has committed entries that this member lacks. If it has not, the other members are
     * just as slow, and clients may as well wait for this member.
     */
    public @Nullable Throwable delay() {
        return disk.hangs() && progress.lacksCommitted() ? new IOException(disk.hangReason()) : applyStall.cause();
    }

    /** Returns why this member does not keep up with the leader, or an empty string if it does. */
    public String lag() {
        return disk.hangs() ? disk.hangReason() : progress.problem();
    }

    /** Returns whether this member stores and applies entries reliably enough to be the leader. */
    public boolean canLead() {
        return disk.canLead() && !progress.isStalled();
    }

    /**
     * Schedules the periodic disk checks. Each runs on its own worker, because hang detection must continue while the
     * other checks block on the disk.
     */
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

    /** Records a fatal error, and fails all pending and future writes until the process is restarted. */
    public void fail(Throwable cause) {
        failure = cause;
        proposer.failAll(cause);
    }

    /**
     * Handles an entry that cannot be applied now. Returns whether to retry it; if not, the Raft group is suspended in
     * the background.
     */
    public boolean delayed(IOException cause, long backlogBytes) {
        blocksAtDelay = BlockTransfer.blocks(engine.get());
        boolean triesAgain = applyStall.begin(cause, backlogBytes);
        if (!triesAgain) {
            workers.execute(applyStall::tick);
        }
        return triesAgain;
    }

    /** Ends any apply stall. Called after an entry was applied. */
    public void applied() {
        applyStall.end();
    }

    /** Checks the replication progress and the connections without blocking. Called once a second. */
    public void check() {
        progress.check();
        deadConnections.check();
    }

    /**
     * Repairs a stalled or stopped replica, where that is possible. Called once a second, and may block for seconds.
     *
     * @param serving whether this member belongs to its group and has caught up
     * @param halt takes this member out of its group until the process ends
     */
    public void repair(boolean serving, Consumer<IOException> halt) {
        // Another process may now own the directory with this member's votes and log, so stop voting.
        if (failure == null && serving && engine.get().writeFailure() instanceof LockLostException lost) {
            halt.accept(lost);
        }
        // Do not restart Raft while the disk hangs: that would block a Ratis thread that all groups share.
        if (disk.hangs() || applyStall.tick() || failure != null) {
            return;
        }
        if (applyStall.cause() != null) {
            // A block transfer may have delivered the stalled entry. Nothing more would then be applied until another
            // member writes, so end the stall here.
            if (!snapshotInstaller.isRunning() && BlockTransfer.blocks(engine.get()) > blocksAtDelay) {
                applyStall.end();
            }
            return;
        }
        if (!group.hasStopped()) {
            watchdog.check(group.listsSelf() ? progress.stalledMillis() : 0);
        } else if (serving && group.listsSelf()) {
            Throwable cause = new IOException("Raft has stopped on this member; the messages before this one say why");
            LOG.error("{} has left its group: {}", nodeId, cause.getMessage());
            fail(cause);
        } else if (!host.isClosing()) {
            reopen();
        }
    }

    /**
     * Restarts a division that Ratis has closed. Ratis closes a division if the election timeout expires while the
     * member is outside its own configuration, because the member is joining or leaving. The next leader may need this
     * member's vote, so the division must return with the same peer ID and log.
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

    /** Restarts Raft for this replica, unless a block transfer is running, which ends with a restart anyway. */
    private void restart() throws IOException {
        if (!snapshotInstaller.isRunning()) {
            group.restart(proposer::abandon);
        }
    }
}
