package io.blockdb.raft;

import static io.blockdb.raft.Members.bytes;
import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.raft.group.MemberConfig;
import io.blockdb.raft.group.MemberConfigs;
import io.blockdb.raft.group.MemberTimeouts;
import io.blockdb.raft.group.ReplicationGroup;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.thirdparty.com.google.common.util.concurrent.MoreExecutors;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What a leader does while its followers take no entries. */
@Timeout(120)
@Tag("full")
class FailingFollowerTest {
    private static final String RECEIVED = "RaftServerImpl.appendEntries";

    @TempDir
    private Path root;

    @AfterEach
    void removeHooks() {
        CodeInjectionForTesting.remove(GrpcServicesImpl.GRPC_SEND_SERVER_REQUEST);
        CodeInjectionForTesting.remove(RECEIVED);
    }

    /** Heartbeats are further apart than the pause that Ratis makes after an error. */
    private static void form(Members members, Duration watchdog) throws IOException {
        MemberTimeouts usual = MemberConfigs.timeouts(Duration.ofSeconds(1));
        for (String name : members.ports.keySet()) {
            members.start(new MemberConfig(
                    name,
                    "127.0.0.1",
                    members.ports.get(name),
                    members.address(name),
                    "http-of-" + name,
                    members.peersOf(name),
                    false,
                    new MemberTimeouts(Duration.ofMillis(200), usual.election(), usual.maxClockSkew(), watchdog),
                    members.directory(name),
                    Members.OPTIONS,
                    null,
                    false,
                    "",
                    null,
                    MemberConfig.FounderCheck.NONE));
        }
        members.awaitSettled();
        members.makeLeader("a");
    }

    /** Each round of that thread takes a call id, also if it sends nothing. */
    @Test
    void theSendingThreadSleepsWhileAFollowerIsDown() throws IOException {
        try (Members members = new Members(root, "a", "b", "c")) {
            form(members, Duration.ZERO);
            Object down = members.division("c").getId().toByteString();
            members.stop("c");
            members.database("a").put(bytes("k"), bytes("v"));
            List<Long> ids = new CopyOnWriteArrayList<>();
            long begin = System.nanoTime();
            CodeInjectionForTesting.put(
                    GrpcServicesImpl.GRPC_SEND_SERVER_REQUEST,
                    (sender, unused, arguments) -> arguments[0] instanceof AppendEntriesRequestProto request
                            && down.equals(request.getServerRequest().getReplyId())
                            && ids.add(request.getServerRequest().getCallId()));

            await("five requests have gone to c", () -> ids.size() >= 5);

            long rounds = ids.get(4) - ids.get(0);
            long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begin);
            assertTrue(rounds <= millis + 20, rounds + " rounds in " + millis + " ms");
        }
    }

    /** Ratis asks the follower in another thread. The test lets that thread win the race. */
    @Test
    void writesGoOnAfterATransferOfTheLeadFailsAtOnce() throws Exception {
        try (Members members = Members.formed(root)) {
            members.awaitSettled();
            members.makeLeader("a");
            RaftPeer down = members.division("c").getPeer();
            members.member("c").awaitCurrent().join();
            members.stop("c");
            Object leader = members.division("a");
            Field executor = leader.getClass().getDeclaredField("serverExecutor");
            executor.setAccessible(true);
            Object usual = executor.get(leader);
            executor.set(leader, MoreExecutors.newDirectExecutorService());

            assertThrows(IOException.class, () -> members.member("a").group().transferLeadership(down));
            executor.set(leader, usual);

            members.database("a").put(bytes("k"), bytes("v"));
        }
    }

    /** The new member has heard nothing since it was added, and no leader can be elected without its vote. */
    @Test
    void aMemberVotesBeforeItKnowsThatItWasAdded() throws IOException {
        try (Members members = new Members(root, "a", "b")) {
            form(members, Duration.ZERO);
            CodeInjectionForTesting.put(RECEIVED, (receiver, sender, arguments) -> {
                if (receiver.toString().startsWith("c~")
                        && !((AppendEntriesRequestProto) arguments[1]).getInitializing()) {
                    throw new IllegalStateException("a failure that the test has made");
                }
                return true;
            });
            members.drawPort("c");
            members.start(members.config("c", members.peersOf("c"), true));
            ReplicationGroup first = members.member("a").group();
            await("c is added", () -> first.peers().size() == 3 && !first.isChanging());
            members.database("a").put(bytes("before"), bytes("v"));
            long term = first.term();
            members.stop("b");
            await("the term of a ends", () -> !first.isElected() || first.term() > term);
            CodeInjectionForTesting.remove(RECEIVED);

            members.awaitSettled();
            members.database("c").put(bytes("after"), bytes("v"));
        }
    }

    /** The follower answers heartbeats, so no other election begins. */
    @Test
    void theWatchdogSeesALeaderThatCannotCommitItsFirstEntry() throws IOException {
        try (Members members = new Members(root, "a", "b")) {
            form(members, Duration.ofMillis(500));
            RaftMember next = members.member("b");
            long before = next.reconnects();
            Object follower = members.division("a").getId();
            CodeInjectionForTesting.put(RECEIVED, (receiver, sender, arguments) -> {
                if (receiver.equals(follower)
                        && ((AppendEntriesRequestProto) arguments[1]).getEntriesCount() > 0
                        && next.reconnects() == before) {
                    throw new IllegalStateException("a failure that the test has made");
                }
                return true;
            });

            await("b opens new connections", () -> {
                if (members.member("a").isLeader()) {
                    next.group().campaign(members.division("a").getId());
                }
                return next.reconnects() > before;
            });

            members.database(members.leader()).put(bytes("k"), bytes("v"));
        }
    }
}
