package io.blockdb.raft.ratis;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.ratis.protocol.RaftPeer;

/**
 * Which commits the clients of a shard's followers wait for. Announcing each commit would double the number of
 * messages.
 */
public final class AwaitedCommits {
    final List<FollowerAppender> appenders = new CopyOnWriteArrayList<>();

    /**
     * What the leader knows of a follower.
     *
     * @param matchIndex the last entry that it has confirmed
     * @param silenceMillis the time since its last answer
     */
    public record Follower(RaftPeer peer, long matchIndex, long silenceMillis) {}

    /** Submits the proposals of some followers, which then get the entry and its commit without delay. */
    public <T> T whileProposing(List<String> followers, Supplier<T> submit) {
        for (String follower : followers) {
            forEach(follower, appender -> appender.await(appender.getRaftLog().getNextIndex()));
        }
        T submitted = submit.get();
        // Another entry may have come between.
        for (String follower : followers) {
            forEach(follower, appender -> appender.await(appender.getRaftLog().getNextIndex() - 1));
        }
        return submitted;
    }

    /** A follower answers a read once it has applied an entry. */
    public void reads(String follower, long index) {
        forEach(follower, appender -> appender.await(index));
    }

    /** An older release does not say who it is, so all followers count then. */
    private void forEach(String follower, Consumer<FollowerAppender> action) {
        for (FollowerAppender appender : appenders) {
            if (follower.isEmpty() || follower.equals(appender.getFollowerId().toString())) {
                action.accept(appender);
            }
        }
    }

    /** The followers while this member leads. */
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
