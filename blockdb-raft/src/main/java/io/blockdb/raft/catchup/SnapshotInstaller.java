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
 * Fetches blocks for a member that the leader's log no longer reaches, and then restarts its part of the group at the
 * point that they reach.
 *
 * <p>Ratis could install that point as a snapshot. But it completes that only while the same leader keeps asking, and
 * it keeps an empty file of the old log. Either leaves the member stuck.
 *
 * <p>The file {@code FETCHING} marks a transfer that has not ended, also after a crash. The ledger may then lack a
 * value whose erasure it does not have yet, so the member applies no entry.
 *
 * <p>Threading: any thread.
 */
public final class SnapshotInstaller {
    private static final String MARK = "FETCHING";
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

    /** Address of the member that has last asked for the transfer. A new member does not know the others yet. */
    private volatile @Nullable String announcer;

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

    /** Whether a transfer has begun and not ended, perhaps before this process. */
    public boolean isUnfinished() {
        return Files.exists(directory.resolve(MARK));
    }

    public boolean isRunning() {
        return running.get();
    }

    /** The leader at an address cannot send the entries that this member needs. Returns at once. */
    public void onInstallRequested(String leaderAddress) {
        announcer = leaderAddress;
        tick();
    }

    /** Begins the transfer if the state machine waits for one. Called once a second. */
    public void tick() {
        LedgerStateMachine machine = stateMachine.get();
        if (machine != null && machine.awaitsBlocks() && running.compareAndSet(false, true)) {
            workers.execute(this::run);
        }
    }

    private void run() {
        String said = "";
        try {
            for (RaftGroupId id;
                    (id = group.id()) != null && !Thread.currentThread().isInterrupted(); ) {
                try {
                    fetch(id);
                    return;
                } catch (IOException e) {
                    if (!said.equals(e.getMessage())) {
                        said = String.valueOf(e.getMessage());
                        LOG.warn("blocks cannot be fetched yet: {}", said);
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
            DurableFile.replace(directory.resolve(MARK), new byte[0]);
        }
        AppliedPoint before = machine.stopApplying();
        AppliedPoint point = fetchBlocks();
        group.restart(() -> {
            if (point.index() >= 0 && (before == null || point.index() > before.index())) {
                point.write(directory, id);
            }
            Files.deleteIfExists(directory.resolve(MARK));
        });
    }

    /**
     * What clients wrote during a long transfer comes faster as blocks than as entries of the log, so it is fetched
     * too.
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

    /** The leader has every erasure, so it sends the end. */
    private String source() throws IOException {
        RaftPeer leader = group.leader();
        if (leader != null && !group.isSelf(leader)) {
            return leader.getAddress();
        }
        String last = announcer;
        if (last == null || leader != null) {
            throw new IOException("waiting for another member to lead");
        }
        return last;
    }
}
