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
 * Starts an election as soon as the leader's process has ended, without waiting for the election timeout.
 *
 * <p>The leader's machine then closes its connections and refuses new ones. Each follower that sees both asks the
 * others for their logs, and only the one with the longest log becomes a candidate. A wrong guess costs an election and
 * no data. A leader that is only silent is left to the timeout.
 *
 * <p>Threading: any thread.
 */
public final class FastFailover {

    private static final Logger LOG = LoggerFactory.getLogger(FastFailover.class);

    private static final int ANSWER_MILLIS = 2_000;

    /** A process that ends may close its port a moment after its connections. */
    private static final int ATTEMPTS = 3;

    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private final ReplicationGroup group;
    private final MemberChannels channels;
    private final Executor workers;
    private final AtomicBoolean looking = new AtomicBoolean();

    public FastFailover(ReplicationGroup group, MemberChannels channels, Executor workers) {
        this.group = group;
        this.channels = channels;
        this.workers = workers;
    }

    /** A call of another member broke off. Returns at once. */
    public void onConnectionLost() {
        if (group.leader() != null && looking.compareAndSet(false, true)) {
            workers.execute(() -> {
                try {
                    check();
                } catch (IOException | RuntimeException e) {
                    LOG.debug("the election waits for its timeout", e);
                } finally {
                    looking.set(false);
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
                MemberService.info(channels.to(leader), ANSWER_MILLIS);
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

    /** Whether a majority answers, and none of them has a longer log, or the same log and a smaller id. */
    private boolean isBestCandidate(RaftServer.Division division, RaftPeer leader) {
        Collection<RaftPeer> peers = group.peers();
        List<CompletableFuture<Optional<LogState>>> asked = peers.stream()
                .filter(peer -> !peer.equals(leader) && !peer.getId().equals(division.getId()))
                .map(peer -> MemberService.logState(channels, peer)
                        .orTimeout(ANSWER_MILLIS, TimeUnit.MILLISECONDS)
                        .handle((state, failure) -> Optional.ofNullable(state)))
                .toList();
        List<LogState> others =
                asked.stream().flatMap(each -> each.join().stream()).toList();
        LogState own = LogState.of(division);
        Comparator<LogState> bestFirst =
                Comparator.comparingLong(LogState::last).reversed().thenComparing(LogState::peerId);
        return others.stream().filter(other -> other.term() == own.term()).count() >= peers.size() / 2
                && others.stream().allMatch(other -> bestFirst.compare(own, other) < 0);
    }
}
