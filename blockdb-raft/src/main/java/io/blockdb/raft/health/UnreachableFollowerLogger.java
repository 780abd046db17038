package io.blockdb.raft.health;

import io.blockdb.raft.calls.Voter;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.ratis.protocol.RaftPeer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs one message on the leader when a follower becomes unreachable, and one when it responds again.
 *
 * <p>Threading: not thread-safe.
 */
public final class UnreachableFollowerLogger {
    private static final Logger LOG = LoggerFactory.getLogger(UnreachableFollowerLogger.class);

    private final Set<String> absent = new HashSet<>();

    /**
     * Logs each follower whose reachability has changed since the last call.
     *
     * @param followers this leader's followers; empty if this member is not the leader
     * @param isLost tests whether a follower is unreachable
     */
    public void check(Collection<RaftPeer> followers, Predicate<RaftPeer> isLost) {
        Set<String> known = new HashSet<>();
        for (RaftPeer follower : followers) {
            String id = Voter.nameOf(follower.getId());
            known.add(id);
            if (isLost.test(follower)) {
                if (absent.add(id)) {
                    LOG.warn("{} does not answer at {}", id, follower.getAddress());
                }
            } else if (absent.remove(id)) {
                LOG.info("{} answers again", id);
            }
        }
        absent.retainAll(known);
    }
}
