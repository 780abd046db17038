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
 * Has the leader log once that a member does not answer, and once that it does again.
 *
 * <p>Threading: one thread.
 */
public final class UnreachableFollowerLogger {
    private static final Logger LOG = LoggerFactory.getLogger(UnreachableFollowerLogger.class);

    private final Set<String> absent = new HashSet<>();

    /**
     * Compares the members with what was logged before.
     *
     * @param followers the members that this one leads; empty if it does not lead
     * @param isLost whether a follower does not answer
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
