package io.blockdb.raft.health;

import io.blockdb.raft.group.ReplicationGroup;
import io.blockdb.raft.ratis.AwaitedCommits;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;

/**
 * Replaces Ratis connections that may have died without a TCP reset, as when a machine fails and returns elsewhere.
 * Ratis does not probe its connections, so it would wait until TCP times out.
 *
 * <p>Threading: not thread-safe.
 */
final class DeadConnectionDetector {
    private static final long SILENT_MILLIS = 5_000;

    /**
     * How long a lagging follower's match index may stand still before its connections are replaced. Heartbeats use a
     * separate connection, so they can continue while the connection for entries is dead. The limit is generous,
     * because an entry may be large.
     */
    private static final long STUCK_MILLIS = 15_000;

    /** The cap of the exponential backoff between reconnections to a member that stays unreachable. */
    private static final long BACKOFF_MILLIS_MAX = 30_000;

    private final ReplicationGroup group;
    private final AwaitedCommits awaitedCommits;
    private final Consumer<RaftPeerId> reconnect;

    private Map<RaftPeerId, Suspect> suspects = Map.of();

    /**
     * The reconnection backoff for one member that is unresponsive or makes no progress. Times are monotonic
     * milliseconds.
     */
    private static final class Suspect {
        final long matchIndex;
        final long since;
        long notBefore;
        long pause = SILENT_MILLIS;

        Suspect(long matchIndex, long now) {
            this.matchIndex = matchIndex;
            this.since = now;
            this.notBefore = now;
        }
    }

    /**
     * Creates the detector for one replica.
     *
     * @param reconnect replaces the connections to a member. It must not block
     */
    DeadConnectionDetector(ReplicationGroup group, AwaitedCommits awaitedCommits, Consumer<RaftPeerId> reconnect) {
        this.group = group;
        this.awaitedCommits = awaitedCommits;
        this.reconnect = reconnect;
    }

    /**
     * Reconnects to followers that are unresponsive or stuck, or to all peers while no leader is known. Called once a
     * second.
     */
    void check() {
        RaftServer.Division division = group.division();
        Map<RaftPeerId, Suspect> found = new HashMap<>();
        boolean runs = division != null && division.getInfo().isAlive();
        if (division != null && runs && division.getInfo().isLeader()) {
            long last = division.getRaftLog().getNextIndex() - 1;
            for (AwaitedCommits.Follower follower : awaitedCommits.followers()) {
                boolean silent = follower.silenceMillis() > SILENT_MILLIS;
                if (silent || follower.matchIndex() < last) {
                    suspect(found, follower.peer().getId(), follower.matchIndex(), silent ? 0 : STUCK_MILLIS);
                }
            }
        } else if (runs && group.leader() == null) {
            // No leader is known, so this member's vote requests may not be arriving.
            group.others().forEach(peer -> suspect(found, peer.getId(), -1, SILENT_MILLIS));
        }
        suspects = found;
    }

    private void suspect(Map<RaftPeerId, Suspect> found, RaftPeerId member, long matchIndex, long timeoutMillis) {
        long now = TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
        Suspect known = suspects.get(member);
        Suspect suspect = known == null || known.matchIndex != matchIndex ? new Suspect(matchIndex, now) : known;
        found.put(member, suspect);
        if (now - suspect.since >= timeoutMillis && now - suspect.notBefore >= 0) {
            suspect.pause = Math.min(2 * suspect.pause, BACKOFF_MILLIS_MAX);
            suspect.notBefore = now + suspect.pause;
            reconnect.accept(member);
        }
    }
}
