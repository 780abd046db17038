package io.blockdb.raft.reads;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.raft.group.LogState;
import io.blockdb.raft.group.ReplicationGroup;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.ratis.protocol.RaftPeerId;
import org.junit.jupiter.api.Test;

/** Whose answers a linearizable read needs. Member a leads term 7 and has committed entry 40. */
class ReadIndexTest {

    private static final long TERM = 7;
    private static final long CONFIGURATION = 3;
    private static final LogState LEADER = new LogState("a", TERM, 42, CONFIGURATION, 40);

    private final Map<String, CompletableFuture<LogState>> asked = new TreeMap<>();

    private static LogState follower(String id, long term) {
        return new LogState(id, term, 41, CONFIGURATION, LogState.NO_LEADER);
    }

    private CompletableFuture<Long> read(LogState own, String... members) {
        asked.clear();
        return ReadIndex.ask(
                own,
                Stream.of(members)
                        .map(id -> ReplicationGroup.peer(id, id + ":1"))
                        .toList(),
                RaftPeerId.valueOf("a"),
                peer -> answerOf(peer.getId().toString()));
    }

    private CompletableFuture<LogState> answerOf(String member) {
        return asked.computeIfAbsent(member, id -> new CompletableFuture<>());
    }

    @Test
    void aFollowerOfThreeAsksOnlyTheLeader() {
        CompletableFuture<Long> index = read(follower("b", TERM), "a", "b", "c");
        assertEquals(Set.of("a"), asked.keySet());
        assertFalse(index.isDone());

        answerOf("a").complete(LogState.decode(LEADER.encode()));

        assertEquals(40, index.getNow(-1L));
    }

    @Test
    void aReplacedLeaderGetsNoIndex() {
        CompletableFuture<Long> index = read(LEADER, "a", "b", "c");

        answerOf("b").complete(follower("b", TERM + 1));
        answerOf("c").completeExceptionally(new IOException("cut off"));

        assertFalse(index.isDone());
    }

    @Test
    void twoOfFiveAreNotEnoughAndAWipedMemberDoesNotCount() {
        CompletableFuture<Long> index = read(follower("b", TERM), "a", "b", "c", "d", "e");
        answerOf("a").complete(LEADER);
        answerOf("c").complete(follower("c with another id", TERM));
        assertFalse(index.isDone());

        answerOf("d").complete(follower("d", TERM));

        assertEquals(40, index.getNow(-1L));
    }

    @Test
    void aMajorityWithoutTheLeaderIsNotEnough() {
        CompletableFuture<Long> index = read(follower("b", TERM), "a", "b", "c", "d", "e");

        List.of("c", "d", "e").forEach(id -> answerOf(id).complete(follower(id, TERM)));

        assertFalse(index.isDone());
    }

    @Test
    void failsIfTheLeaderHasAnotherRoleTermOrMembers() {
        for (LogState changed : List.of(
                follower("a", TERM),
                new LogState("a", TERM + 1, 42, CONFIGURATION, 40),
                new LogState("a", TERM, 42, CONFIGURATION + 1, 40))) {
            CompletableFuture<Long> index = read(follower("b", TERM), "a", "b", "c");

            answerOf("a").complete(changed);

            assertTrue(index.isCompletedExceptionally(), changed.toString());
        }
    }
}
