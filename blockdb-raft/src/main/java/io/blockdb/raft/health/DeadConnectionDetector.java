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
 * Replaces connections of Ratis that may have died without a reset, as when a machine fails and returns elsewhere.
 * Ratis does not test its connections, so it would wait until the kernel gives up.
 *
 * <p>Threading: one thread.
 */
final class DeadConnectionDetector {
    private static final long SILENT_MILLIS = 5_000;

    /** Heartbeats have a connection of their own, so the one for entries can die alone. But an entry may be large. */
    private static final long STUCK_MILLIS = 15_000;

    /** A member that is really away gets a new connection this often at least. */
    private static final long PAUSE_MILLIS_MAX = 30_000;

    private final ReplicationGroup group;
    private final AwaitedCommits leading;
    private final Consumer<RaftPeerId> reconnect;

    private Map<RaftPeerId, Suspect> suspects = Map.of();

    /** A member that this one waits for. */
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

    /** @param reconnect must return at once */
    DeadConnectionDetector(ReplicationGroup group, AwaitedCommits leading, Consumer<RaftPeerId> reconnect) {
        this.group = group;
        this.leading = leading;
        this.reconnect = reconnect;
    }

    /** Called once a second. */
    void check() {
        RaftServer.Division division = group.division();
        Map<RaftPeerId, Suspect> found = new HashMap<>();
        boolean runs = division != null && division.getInfo().isAlive();
        if (division != null && runs && division.getInfo().isLeader()) {
            long last = division.getRaftLog().getNextIndex() - 1;
            for (AwaitedCommits.Follower follower : leading.followers()) {
                boolean silent = follower.silenceMillis() > SILENT_MILLIS;
                if (silent || follower.matchIndex() < last) {
                    suspect(found, follower.peer().getId(), follower.matchIndex(), silent ? 0 : STUCK_MILLIS);
                }
            }
        } else if (runs && group.leader() == null) {
            // Its requests for votes may not arrive.
            group.others().forEach(peer -> suspect(found, peer.getId(), -1, SILENT_MILLIS));
        }
        suspects = found;
    }

    private void suspect(Map<RaftPeerId, Suspect> found, RaftPeerId member, long matchIndex, long patienceMillis) {
        long now = TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
        Suspect known = suspects.get(member);
        Suspect suspect = known == null || known.matchIndex != matchIndex ? new Suspect(matchIndex, now) : known;
        found.put(member, suspect);
        if (now - suspect.since >= patienceMillis && now - suspect.notBefore >= 0) {
            suspect.pause = Math.min(2 * suspect.pause, PAUSE_MILLIS_MAX);
            suspect.notBefore = now + suspect.pause;
            reconnect.accept(member);
        }
    }
}
