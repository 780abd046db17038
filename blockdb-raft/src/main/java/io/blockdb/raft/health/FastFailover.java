package io.blockdb.raft.health;

import io.blockdb.raft.calls.MemberChannels;
import io.blockdb.raft.calls.Voter;
import io.blockdb.raft.group.LogState;
import io.blockdb.raft.group.MemberService;
import io.blockdb.raft.group.ReplicationGroup;
import java.io.IOException;
import java.net.ConnectException;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts an election as soon as the leader's process has died, without waiting for the election timeout.
 *
 * <p>When the process dies, its machine closes the process's connections and rejects new ones. Each follower that
 * observes both signs queries the other followers for their last log index, and only the follower with the longest log
 * becomes a candidate. A false alarm costs an election, but no data. A leader that merely stops responding is left to
 * the election timeout.
 *
 * <p>Threading: thread-safe.
 */
public final class FastFailover {

    private static final Logger LOG = LoggerFactory.getLogger(FastFailover.class);

    private static final int RPC_TIMEOUT_MILLIS = 2_000;

    /**
     * How many times the leader's port is probed. A dying process may close its port slightly after its connections.
     */
    private static final int ATTEMPTS = 3;

    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private final ReplicationGroup group;
    private final MemberChannels channels;
    private final Executor workers;
    private final AtomicBoolean checkRunning = new AtomicBoolean();

    public FastFailover(ReplicationGroup group, MemberChannels channels, Executor workers) {
        this.group = group;
        this.channels = channels;
        this.workers = workers;
    }

    /**
     * Checks in the background whether the leader has died. Called when a Raft call from another member is cancelled.
     */
    public void onConnectionLost() {
        if (group.leader() != null && checkRunning.compareAndSet(false, true)) {
            workers.execute(() -> {
                try {
                    check();
                } catch (IOException | RuntimeException e) {
                    LOG.debug("the election waits for its timeout", e);
                } finally {
                    checkRunning.set(false);
                }
            });
        }
    }

    private void check() throws IOException {
        RaftServer.Division division = group.division();
        RaftPeerId id = division == null ? null : division.getInfo().getLeaderId();
        if (division == null || id == null || !division.getInfo().isFollower()) {
            return;
        }
        RaftPeer leader = division.getRaftConf().getPeer(id);
        if (leader == null || !refusesConnections(leader) || !isBestCandidate(division, leader)) {
            return;
        }
        LOG.info("the process of the leader {} has ended; this member starts an election", Voter.nameOf(id));
        group.campaign(id);
    }

    private boolean refusesConnections(RaftPeer leader) {
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            try {
                MemberService.info(channels.to(leader), RPC_TIMEOUT_MILLIS);
                return false;
            } catch (IOException e) {
                for (Throwable cause = e; cause != null; cause = cause.getCause()) {
                    if (cause instanceof ConnectException) {
                        return true;
                    }
                }
            }
            LockSupport.parkNanos(PAUSE_NANOS);
        }
        return false;
    }

    /**
     * Returns whether this follower should be the candidate: it forms a quorum with the followers that respond in its
     * term, and no respondent has a longer log, or an equal log and a smaller peer ID.
     */
    private boolean isBestCandidate(RaftServer.Division division, RaftPeer leader) {
        Collection<RaftPeer> peers = group.peers();
        List<CompletableFuture<Optional<LogState>>> responses = peers.stream()
                .filter(peer -> !peer.equals(leader) && !peer.getId().equals(division.getId()))
                .map(peer -> MemberService.logState(channels, peer)
                        .orTimeout(RPC_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
                        .handle((state, failure) -> Optional.ofNullable(state)))
                .toList();
        List<LogState> others =
                responses.stream().flatMap(each -> each.join().stream()).toList();
        LogState own = LogState.of(division);
        Comparator<LogState> bestFirst =
                Comparator.comparingLong(LogState::last).reversed().thenComparing(LogState::peerId);
        return others.stream().filter(other -> other.term() == own.term()).count() >= peers.size() / 2
                && others.stream().allMatch(other -> bestFirst.compare(own, other) < 0);
    }
}
