package io.blockdb.raft;

import static io.blockdb.raft.Members.bytes;
import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.db.BlockDb;
import io.blockdb.db.OutcomeUnknownException;
import io.blockdb.db.ReadOnlyException;
import io.blockdb.raft.calls.MemberChannels;
import io.blockdb.raft.calls.RecipientId;
import io.blockdb.raft.group.MemberConfigs;
import io.blockdb.raft.group.MemberService;
import io.blockdb.raft.group.MemberTimeouts;
import io.blockdb.raft.group.ReplicationGroup;
import io.blockdb.testing.HangingRaftLog;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.io.grpc.ClientCall;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.util.ProtoUtils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The syncs of one member do not return. */
@Timeout(180)
@Tag("gate")
class HangingDiskTest {
    /** The watchdog is off, because it would take the lead away too. */
    private static final MemberTimeouts TIMES =
            new MemberTimeouts(Duration.ofMillis(150), Duration.ofSeconds(1), Duration.ofSeconds(1), Duration.ZERO);

    @TempDir
    private Path root;

    @Test
    @Tag("full")
    void aLeaderWithAHangingDiskStepsDownRejectsWritesAndLaterRecovers() throws IOException {
        losesTheLead("a");
    }

    @Test
    @Tag("soak")
    void aLeaderThatCannotSyncItsFirstEntryHandsOverToo() throws IOException {
        losesTheLead("c");
    }

    /** @param leader who leads when the disk of a begins to hang. Then a leads */
    private void losesTheLead(String leader) throws IOException {
        try (Members members = new Members(root, "a", "b", "c")) {
            form(members, leader);
            RaftMember hanging = members.member("a");
            CompletableFuture<Void> released = new CompletableFuture<>();
            HangingRaftLog.until(released, hanging);
            try {
                hanging.group().campaign(members.division(leader).getId());
                await(
                        "a is elected",
                        () -> hanging.group().isElected()
                                || hanging.disk.hangs()
                                || !members.member(leader).isLeader());
                await("b takes a write", () -> {
                    try {
                        members.database("b").put(bytes("k" + System.nanoTime()), bytes("v"));
                        return true;
                    } catch (OutcomeUnknownException | ReadOnlyException e) {
                        return false;
                    }
                });
                await("a knows that the others go on", () -> hanging.delay() != null);
                assertFalse(hanging.canLead());
                Exception refused = assertThrows(
                        ReadOnlyException.class, () -> hanging.database().put(bytes("refused"), bytes("v")));
                assertTrue(refused.getMessage().contains("has not finished a sync"), refused::getMessage);
            } finally {
                released.complete(null);
            }
            members.awaitSettled();
            hanging.database().put(bytes("after"), bytes("v"));
            members.assertIdentical();
        }
    }

    private static void form(Members members, String leader) throws IOException {
        for (String name : List.of("a", "b", "c")) {
            members.start(MemberConfigs.withTimes(members.config(name, members.peersOf(name), false), TIMES));
        }
        members.awaitSettled();
        members.makeLeader(leader);
    }

    /** The leader sends an entry again after three seconds, before the follower knows that its disk hangs. */
    @Test
    @Tag("full")
    void aRepeatedEntryIsNotConfirmedBeforeItsSync() throws IOException {
        try (Members members = new Members(root, "a", "b", "c")) {
            form(members, "a");
            members.stop("c");
            BlockDb database = members.database("a");
            database.put(bytes("before"), bytes("v"));
            CompletableFuture<Void> released = new CompletableFuture<>();
            HangingRaftLog.until(released, members.member("b"));
            try {
                new Thread(new FutureTask<>(() -> database.put(bytes("k"), bytes("v")))).start();
                await("b knows that its disk hangs", members.member("b").disk::hangs);

                assertNull(database.get(bytes("k")), "only one disk has the write");
            } finally {
                released.complete(null);
            }
            database.put(bytes("after"), bytes("v"));
        }
    }

    @Test
    @Tag("full")
    void aNewLeaderRepeatsItsFirstEntryIfTheAnswerIsLost() throws IOException {
        try (Members members = new Members(root, "a", "b", "c")) {
            form(members, "b");
            members.stop("c");
            members.database("a").put(bytes("before"), bytes("v"));
            ReplicationGroup next = members.member("a").group();
            CompletableFuture<Void> released = new CompletableFuture<>();
            HangingRaftLog.until(released, members.member("b"));
            try {
                next.campaign(members.division("b").getId());
                await("b knows that its disk hangs", members.member("b").disk::hangs);
                next.reconnect(members.division("b").getId());
            } finally {
                released.complete(null);
            }

            members.database(members.leader()).put(bytes("after"), bytes("v"));
        }
    }

    /** Ratis holds the lock of a group while it syncs a new term. */
    @Test
    void theThreadOfTheConnectionsDoesNotWaitForTheLockOfAGroup() throws Exception {
        try (Members members = new Members(root, "a");
                MemberChannels channels = new MemberChannels(null, shard -> RecipientId.UNKNOWN)) {
            members.startAll();
            RaftServer.Division division = members.division("a");
            CompletableFuture<Status> closed = new CompletableFuture<>();
            var call = channels.directCall(division.getPeer(), RaftServerProtocolServiceGrpc.getAppendEntriesMethod());
            call.start(
                    new ClientCall.Listener<>() {
                        @Override
                        public void onClose(Status status, Metadata trailers) {
                            closed.complete(status);
                        }
                    },
                    new Metadata());

            synchronized (division) {
                call.sendMessage(AppendEntriesRequestProto.newBuilder()
                        .setLeaderTerm(division.getInfo().getCurrentTerm() - 1)
                        .setServerRequest(RaftRpcRequestProto.newBuilder()
                                .setRequestorId(division.getId().toByteString())
                                .setReplyId(division.getId().toByteString())
                                .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(
                                        division.getMemberId().getGroupId())))
                        .build());
                assertEquals(
                        Status.Code.UNAVAILABLE, closed.get(1, TimeUnit.MINUTES).getCode());
                assertEquals(
                        "a",
                        MemberService.info(channels.to(members.address("a")), 60_000)
                                .nodeId());
            }
        }
    }
}
