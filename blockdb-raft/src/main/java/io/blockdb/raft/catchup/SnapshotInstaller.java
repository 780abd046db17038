package io.blockdb.raft.catchup;

import io.blockdb.db.Engine;
import io.blockdb.raft.calls.MemberChannels;
import io.blockdb.raft.group.LedgerStateMachine;
import io.blockdb.raft.group.ReplicationGroup;
import io.blockdb.raft.log.AppliedPoint;
import io.blockdb.raft.log.DurableFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces Raft's InstallSnapshot for a member whose next entries the leader has purged. It fetches the missing ledger
 * blocks, and then restarts the replica's Raft instance at the log position that they reach.
 *
 * <p>Installing that position as a Ratis snapshot could leave the member stuck, for two reasons. Ratis completes the
 * installation only while the same leader keeps requesting it, and Ratis keeps an empty segment of the old log.
 *
 * <p>The marker file {@code FETCHING} records an unfinished transfer across crashes. The ledger may then lack an erased
 * value without having its erasure yet, so the member applies no Raft entries.
 *
 * <p>Threading: thread-safe.
 */
public final class SnapshotInstaller {
    private static final String MARKER_FILE = "FETCHING";
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotInstaller.class);
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final long LONG_TRANSFER_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final int TRANSFERS_MAX = 3;

    private final ReplicationGroup group;
    private final MemberChannels channels;
    private final Executor workers;
    private final Path directory;
    private final Supplier<Engine> engine;
    private final Supplier<@Nullable LedgerStateMachine> stateMachine;
    private final AtomicBoolean running = new AtomicBoolean();

    /**
     * The Raft address of the leader that last requested a transfer; null if none has. Blocks are fetched from there if
     * no leader is known, as on a new member that has no configuration yet.
     */
    private volatile @Nullable String requestingLeader;

    public SnapshotInstaller(
            ReplicationGroup group,
            MemberChannels channels,
            Executor workers,
            Path directory,
            Supplier<Engine> engine,
            Supplier<@Nullable LedgerStateMachine> stateMachine) {
        this.group = group;
        this.channels = channels;
        this.workers = workers;
        this.directory = directory;
        this.engine = engine;
        this.stateMachine = stateMachine;
    }

    /** Returns whether a block transfer has begun and not finished, possibly before a restart. */
    public boolean isUnfinished() {
        return Files.exists(directory.resolve(MARKER_FILE));
    }

    public boolean isRunning() {
        return running.get();
    }

    /**
     * Starts a block transfer in the background, because the leader at {@code leaderAddress} has purged the entries
     * that this member needs.
     */
    public void onInstallRequested(String leaderAddress) {
        requestingLeader = leaderAddress;
        tick();
    }

    /** Starts a block transfer if the state machine is waiting for one and none is running. Called once a second. */
    public void tick() {
        LedgerStateMachine machine = stateMachine.get();
        if (machine != null && machine.awaitsBlocks() && running.compareAndSet(false, true)) {
            workers.execute(this::run);
        }
    }

    private void run() {
        String lastLoggedError = "";
        try {
            for (RaftGroupId id;
                    (id = group.id()) != null && !Thread.currentThread().isInterrupted(); ) {
                try {
                    fetch(id);
                    return;
                } catch (IOException e) {
                    if (!lastLoggedError.equals(e.getMessage())) {
                        lastLoggedError = String.valueOf(e.getMessage());
                        LOG.warn("blocks cannot be fetched yet: {}", lastLoggedError);
                    }
                }
                LockSupport.parkNanos(RETRY_NANOS);
            }
        } finally {
            running.set(false);
        }
    }

    private void fetch(RaftGroupId id) throws IOException {
        LedgerStateMachine machine = stateMachine.get();
        if (machine == null || group.isHalted()) {
            return;
        }
        if (!isUnfinished()) {
            DurableFile.replace(directory.resolve(MARKER_FILE), new byte[0]);
        }
        AppliedPoint before = machine.stopApplying();
        AppliedPoint point = fetchBlocks();
        group.restart(() -> {
            if (point.index() >= 0 && (before == null || point.index() > before.index())) {
                point.write(directory, id);
            }
            Files.deleteIfExists(directory.resolve(MARKER_FILE));
        });
    }

    /**
     * Fetches blocks. A pass that takes at least a second is followed by another, up to three passes in all, because
     * the writes made meanwhile arrive faster as blocks than as Raft entries.
     */
    private AppliedPoint fetchBlocks() throws IOException {
        for (int transfers = 1; ; transfers++) {
            long begun = System.nanoTime();
            List<String> others =
                    group.others().stream().map(RaftPeer::getAddress).toList();
            AppliedPoint point = BlockTransfer.fetch(channels, source(), others, engine.get(), 0);
            if (transfers == TRANSFERS_MAX || System.nanoTime() - begun < LONG_TRANSFER_NANOS) {
                return point;
            }
        }
    }

    /**
     * Returns the Raft address to fetch from. That must be the leader's, because only the leader is sure to have every
     * erasure.
     */
    private String source() throws IOException {
        RaftPeer leader = group.leader();
        if (leader != null && !group.isSelf(leader)) {
            return leader.getAddress();
        }
        String last = requestingLeader;
        if (last == null || leader != null) {
            throw new IOException("waiting for another member to lead");
        }
        return last;
    }
}
