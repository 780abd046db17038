package io.blockdb.raft;

import static io.blockdb.raft.Members.bytes;
import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.blockdb.raft.calls.Voter;
import io.blockdb.raft.group.ReplicationGroup;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiPredicate;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Leader a is lost while d is added or removed. The other three are a majority only together, and must elect a leader. */
@Timeout(180)
@Tag("full")
final class InterruptedChangeTest {

    private static final String APPEND = "RaftServerImpl.appendEntries";
    private static final String VOTE = "RaftServerImpl.requestVote";

    private final ExecutorService clients = Executors.newCachedThreadPool();
    private Members members;

    @TempDir
    private Path root;

    /** Until {@link #assertAnotherLeads}, only a gets votes. */
    private void form(String... names) throws IOException {
        members = new Members(root, names);
        members.startAll();
        await("a leads, and no other member can win", () -> {
            removeHooks();
            members.makeLeader("a");
            CodeInjectionForTesting.put(
                    VOTE,
                    (voter, candidate, arguments) -> failIf(!name(candidate).equals("a")));
            return members.member("a").isLeader();
        });
        members.awaitSettled();
        members.database("a").put(bytes("before"), bytes("v"));
        members.assertIdentical();
    }

    @AfterEach
    void stop() throws IOException {
        removeHooks();
        clients.shutdownNow();
        members.close();
    }

    private static void removeHooks() {
        CodeInjectionForTesting.remove(APPEND);
        CodeInjectionForTesting.remove(VOTE);
    }

    private static String name(Object peerId) {
        return Voter.nameOf((RaftPeerId) peerId);
    }

    private static boolean failIf(boolean lost) {
        if (lost) {
            throw new IllegalStateException("a failure that the test has made");
        }
        return true;
    }

    /** Loses the requests of a that match, by the name of their receiver. */
    private static void lose(BiPredicate<String, AppendEntriesRequestProto> lost) {
        CodeInjectionForTesting.put(
                APPEND,
                (receiver, sender, arguments) -> failIf(name(sender).equals("a")
                        && lost.test(name(receiver), (AppendEntriesRequestProto) arguments[1])));
    }

    private ReplicationGroup group(String name) {
        return members.member(name).group();
    }

    private long logEnd(String name) {
        return members.division(name).getRaftLog().getNextIndex();
    }

    private void beginToRemoveD() {
        RaftMember leader = members.member("a");
        Future<?> unused = clients.submit(() -> {
            leader.remove("d");
            return true;
        });
    }

    private void assertAnotherLeads() throws IOException {
        CodeInjectionForTesting.remove(VOTE);
        String leader = members.leader();
        assertArrayEquals(bytes("v"), members.database(leader).get(bytes("before")));
        members.database("c").put(bytes("after"), bytes("v"));
    }

    @Test
    void aLeaderIsElectedAlthoughAVoterDoesNotKnowTheMemberWithTheLongestLog() throws IOException {
        form("a", "b", "c");
        lose((receiver, request) -> receiver.equals("c") && request.getEntriesCount() > 0);
        members.drawPort("d");
        members.start(members.config("d", members.peersOf("d"), true));
        members.database("d");

        long end = logEnd("a");
        lose((receiver, request) -> !receiver.equals("d") && request.getEntriesCount() > 0);
        Future<?> unused = clients.submit(() -> members.database("a").put(bytes("uncommitted"), bytes("v")));
        await("d has the longest log", () -> logEnd("d") > Math.max(end, logEnd("b")));
        group("a").halt();

        assertNull(group("c").find("d"));
        assertAnotherLeads();
    }

    @Test
    void aLeaderIsElectedAfterARemovalReachedOnlyTheLeavingMember() throws IOException {
        form("a", "b", "c", "d");
        AtomicInteger lost = new AtomicInteger();
        lose((receiver, request) -> !receiver.equals("d")
                && request.getEntriesList().stream().anyMatch(InterruptedChangeTest::beginsChange)
                && lost.incrementAndGet() > 0);
        beginToRemoveD();
        await("the leader has repeated the change", () -> lost.get() >= 6);
        group("a").halt();

        assertAnotherLeads();
    }

    @Test
    void aLeaderIsElectedAndTheRemovalCompletesIfTheLeavingMemberTimesOutFirst() throws IOException {
        form("a", "b", "c", "d");
        RaftServer.Division leaving = members.division("d");
        // With c, the leader could commit the change before d hears of it.
        lose((receiver, request) -> request.getEntriesList().stream()
                .anyMatch(entry -> endsRemoval(entry) || (receiver.equals("c") && beginsChange(entry))));
        beginToRemoveD();
        await("d knows that it leaves", () -> group("d").isChanging());
        group("a").halt();
        await("Ratis has closed the part of d", () -> !leaving.getInfo().isAlive());

        assertAnotherLeads();

        RaftMember leader = members.member(members.leader());
        await("d knows that it has left", () -> members.member("d").waitingFor().contains("was removed"));
        await(
                "the leader sends nothing to d",
                () -> leader.host().awaitedCommits(0).followers().stream()
                        .noneMatch(follower -> name(follower.peer().getId()).equals("d")));
        leader.add("d", members.address("d"));
        members.database("d").put(bytes("back"), bytes("v"));
    }

    private static boolean beginsChange(LogEntryProto entry) {
        return entry.getConfigurationEntry().getOldPeersCount() > 0;
    }

    private static boolean endsRemoval(LogEntryProto entry) {
        return !beginsChange(entry) && entry.getConfigurationEntry().getPeersCount() == 3;
    }
}
