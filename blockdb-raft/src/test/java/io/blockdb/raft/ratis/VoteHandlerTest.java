package io.blockdb.raft.ratis;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The test plays the candidates. The voter knows the members a, b and c, and follows a leader of term 2. */
@Timeout(60)
@Tag("gate")
final class VoteHandlerTest {

    private static final TermIndex SAME = TermIndex.valueOf(2, 3);
    private static final TermIndex NEWER = TermIndex.valueOf(2, 4);

    private PatchedGroup group;
    private RaftServer.Division voter;
    private RaftServer sender;

    @BeforeEach
    void start(@TempDir Path root) throws IOException {
        group = new PatchedGroup(root, "a", "b", "c");
        voter = group.start("a");
        sender = group.start("b").getRaftServer();
        voter.getRaftServer().appendEntries(group.request(voter, 2, 0, 3));
    }

    @AfterEach
    void stop() throws IOException {
        group.close();
    }

    private boolean votes(String candidate, long term, TermIndex last) throws IOException {
        return ask(candidate, term, last, false);
    }

    private boolean preVotes(String candidate, TermIndex last) throws IOException {
        return ask(candidate, voter.getInfo().getCurrentTerm(), last, true);
    }

    /** Asks through the port of the voter. */
    private boolean ask(String candidate, long term, TermIndex last, boolean preVote) throws IOException {
        RequestVoteReplyProto reply = PatchedRpc.transportOf(sender)
                .requestVote(RequestVoteRequestProto.newBuilder()
                        .setServerRequest(group.request(voter, term, 0, -1).getServerRequest().toBuilder()
                                .setRequestorId(RaftPeerId.valueOf(candidate).toByteString()))
                        .setCandidateTerm(term)
                        .setCandidateLastEntry(last.toProto())
                        .setPreVote(preVote)
                        .build());
        assertEquals(voter.getInfo().getCurrentTerm(), reply.getTerm());
        return reply.getServerReply().getSuccess();
    }

    private Object timerStart() throws IOException {
        Optional<?> timer = (Optional<?>) Reflection.call(Reflection.call(voter, "getRole"), "getFollowerState");
        return Reflection.call(timer.orElseThrow(), "getLastRpcTime");
    }

    @Test
    void aPreVoteNeedsALostLeaderAndChangesNothing() throws IOException {
        assertFalse(preVotes("b", NEWER));
        assertFalse(preVotes("unknown", NEWER));
        assertTrue(votes("c", 3, SAME));

        Object started = timerStart();
        assertTrue(preVotes("b", SAME));
        assertSame(started, timerStart());
        assertTrue(preVotes("unknown", NEWER));
        assertFalse(preVotes("unknown", SAME));
        assertSame(started, timerStart());
        assertEquals(3, voter.getInfo().getCurrentTerm());
    }

    /** The test holds the lock, as the answer to another candidate does. Meanwhile b grants the voter's own pre-vote. */
    @Test
    @SuppressWarnings("SynchronizeOnNonFinalField") // only the set-up assigns it
    void aCandidateDoesNotVoteForItselfWhileItAnswersAnother() throws Exception {
        Thread election;
        synchronized (voter) {
            Reflection.call(voter, "changeToCandidate", false);
            var running = (AtomicReference<?>) Reflection.get(Reflection.call(voter, "getRole"), "leaderElection");
            election = (Thread) Reflection.get(running.get(), "daemon");
            await(
                    "the election goes on after its pre-vote",
                    () -> waitsForThisThread(election) || voter.getInfo().getCurrentTerm() > 2);
            assertEquals(2, voter.getInfo().getCurrentTerm());
            Reflection.call(voter, "changeToFollowerAndPersistMetadata", 3L, false, "another candidate");
        }
        election.join();
        assertEquals(3, voter.getInfo().getCurrentTerm());
        assertTrue(votes("c", 3, SAME));
    }

    private static boolean waitsForThisThread(Thread other) {
        return Stream.of(ManagementFactory.getThreadMXBean().dumpAllThreads(false, false, 0))
                .anyMatch(thread -> thread.getThreadName().equals(other.getName())
                        && Thread.currentThread().getName().equals(thread.getLockOwnerName()));
    }

    @Test
    void anUnknownCandidateNeedsANewerLogAndTheOnlyVoteOfANewerTerm() throws IOException {
        for (TermIndex last : List.of(SAME, TermIndex.valueOf(2, 2), TermIndex.valueOf(1, 9))) {
            assertFalse(votes("unknown", 3, last), last.toString());
        }
        assertFalse(votes("unknown", 1, NEWER));
        assertEquals(2, voter.getInfo().getCurrentTerm());

        assertTrue(votes("unknown", 3, NEWER));
        Path log = voter.getRaftStorage().getStorageDir().getRoot().toPath();
        assertTrue(Files.readAllLines(log.resolve("current/raft-meta.copy"))
                .containsAll(List.of("term=3", "votedFor=unknown")));
        assertFalse(votes("b", 3, NEWER));
        assertFalse(votes("another", 3, NEWER));

        assertTrue(votes("b", 4, NEWER));
        assertFalse(votes("unknown", 4, NEWER));
    }
}
