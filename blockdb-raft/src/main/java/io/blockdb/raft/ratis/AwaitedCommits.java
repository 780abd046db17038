package io.blockdb.raft.ratis;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.ratis.protocol.RaftPeer;

/**
 * Tracks, on a shard's leader, which log indexes the clients of each follower are waiting for. The leader announces the
 * commit of those entries to the follower immediately. Announcing every commit immediately would double the number of
 * messages.
 */
public final class AwaitedCommits {
    final List<FollowerAppender> appenders = new CopyOnWriteArrayList<>();

    /**
     * The leader's view of one follower.
     *
     * @param matchIndex the index of the last entry that the follower has acknowledged
     * @param silenceMillis the time since the follower's last response
     */
    public record Follower(RaftPeer peer, long matchIndex, long silenceMillis) {}

    /**
     * Runs {@code submit}, which appends the proposals of the followers with these peer IDs. Those followers then
     * receive the new entry and its commit without delay.
     */
    public <T> T whileProposing(List<String> followers, Supplier<T> submit) {
        for (String follower : followers) {
            forEach(follower, appender -> appender.await(appender.getRaftLog().getNextIndex()));
        }
        T submitted = submit.get();
        // Register the awaited index again, because another entry may have taken the expected index.
        for (String follower : followers) {
            forEach(follower, appender -> appender.await(appender.getRaftLog().getNextIndex() - 1));
        }
        return submitted;
    }

    /**
     * Records that a read at a follower is waiting for the entry at {@code index}, so that the follower learns of its
     * commit immediately.
     */
    public void reads(String follower, long index) {
        forEach(follower, appender -> appender.await(index));
    }

    /**
     * Runs an action on the appender of one follower. An empty peer ID selects all followers, because older releases do
     * not identify themselves.
     */
    private void forEach(String follower, Consumer<FollowerAppender> action) {
        for (FollowerAppender appender : appenders) {
            if (follower.isEmpty() || follower.equals(appender.getFollowerId().toString())) {
                action.accept(appender);
            }
        }
    }

    /** Returns the replication state of each follower; empty unless this member is the leader. */
    public List<Follower> followers() {
        return appenders.stream()
                .map(FollowerAppender::getFollower)
                .map(info -> new Follower(
                        info.getPeer(),
                        info.getMatchIndex(),
                        info.getLastRpcResponseTime().elapsedTimeMs()))
                .toList();
    }
}
