package io.blockdb.raft;

import io.blockdb.db.Engine;
import io.blockdb.raft.calls.Channels;
import io.blockdb.raft.log.AppliedPoint;
import io.blockdb.raft.log.GroupIds;
import java.io.IOException;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.apache.ratis.protocol.RaftPeer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices why a member does not follow its leader, and repairs what can be repaired: a {@link Delay}, a lack of
 * {@link Progress}, or {@link DeadConnections}. Any other failure lasts until the process ends.
 *
 * <p>Threading: {@link #look} and {@link #repair} each in one thread at a time; the other methods in any.
 */
final class Faults {
    private static final Logger LOG = LoggerFactory.getLogger(Faults.class);

    /** The entries that wait to be applied may take this share of the heap, in all shards together. */
    private static final int BACKLOG_SHARE = 8;

    private final String nodeId;
    private final Group group;
    private final Channels channels;
    private final Proposer proposer;
    private final Refill refill;
    private final Executor workers;
    private final Delay delay;
    private final Progress progress;
    private final Watchdog watchdog;
    private final DeadConnections deadConnections;

    private volatile @Nullable Throwable failure;

    Faults(
            RaftHost host,
            MemberConfig config,
            Group group,
            Channels channels,
            Proposer proposer,
            Refill refill,
            Executor workers,
            Supplier<Engine> engine,
            Supplier<@Nullable AppliedPoint> applied) {
        this.nodeId = config.nodeId();
        this.group = group;
        this.channels = channels;
        this.proposer = proposer;
        this.refill = refill;
        this.workers = workers;
        this.delay = new Delay(
                config.nodeId(),
                group,
                proposer,
                () -> config.options().environment().fileSystem().usableSpace(config.directory()),
                () -> engine.get().writableBytes(),
                Runtime.getRuntime().maxMemory() / BACKLOG_SHARE / host.settings.shards());
        this.progress = new Progress(group, channels, engine, applied);
        this.watchdog = new Watchdog(
                config.nodeId() + " in " + GroupIds.name(group.shard()),
                config.times().watchdog(),
                this::reconnect,
                this::restart);
        this.deadConnections = new DeadConnections(
                group, host.demands.of(group.shard()), peer -> workers.execute(() -> group.reconnect(peer)));
    }

    /** As {@link RaftMember#failure}. */
    @Nullable
    Throwable failure() {
        return failure;
    }

    /** As {@link Delay#cause}. */
    @Nullable
    Throwable delay() {
        return delay.cause();
    }

    /** As {@link Progress#problem}. */
    String lag() {
        return progress.problem();
    }

    long reconnects() {
        return watchdog.reconnects();
    }

    long restarts() {
        return watchdog.restarts();
    }

    /** This member takes no more writes until it is restarted. */
    void fail(Throwable cause) {
        failure = cause;
        proposer.obstructed(cause);
    }

    /** As {@link LedgerStateMachine.Listener#delayed}. */
    boolean delayed(IOException cause, long backlogBytes) {
        boolean triesAgain = delay.begin(cause, backlogBytes);
        if (!triesAgain) {
            workers.execute(delay::upkeep);
        }
        return triesAgain;
    }

    /** An entry was applied. */
    void applied() {
        delay.end();
    }

    /** Called once a second. Returns at once. */
    void look() {
        progress.look();
        deadConnections.look();
    }

    /**
     * Called once a second. May take seconds.
     *
     * @param entered whether this member belongs to its group and has caught up
     */
    void repair(boolean entered) {
        if (delay.upkeep() || failure != null || delay.cause() != null) {
            return;
        }
        if (entered && group.hasStopped()) {
            Throwable cause = new IOException("Raft has stopped on this member; the messages before this one say why");
            LOG.error("{} has left its group: {}", nodeId, cause.getMessage());
            fail(cause);
        } else {
            watchdog.look(group.peers().stream().anyMatch(group::isSelf) ? progress.stalledMillis() : 0);
        }
    }

    private void reconnect() {
        for (RaftPeer peer : group.others()) {
            channels.reconnect(peer);
            workers.execute(() -> group.reconnect(peer.getId()));
        }
        channels.closeLines();
    }

    /** A transfer of blocks ends with a restart anyway. */
    private void restart() throws IOException {
        if (!refill.isRunning()) {
            group.restart(proposer::giveUp);
        }
    }
}
