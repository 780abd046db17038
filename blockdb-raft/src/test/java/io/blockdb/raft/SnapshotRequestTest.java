package io.blockdb.raft;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.LogProtoUtils;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.ManagedChannel;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyChannelBuilder;
import org.apache.ratis.thirdparty.io.grpc.stub.ClientCalls;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.apache.ratis.util.ProtoUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The leader's request to fetch blocks has a list of the members. It may arrive late, or twice. */
@Timeout(180)
@Tag("full")
class SnapshotRequestTest {
    private static final String IN_RATIS = "RaftServerImpl.installSnapshot";

    private Members members;

    @BeforeEach
    void form(@TempDir Path root) throws IOException {
        members = Members.formed(root);
        members.makeLeader("a");
    }

    @AfterEach
    void stop() throws IOException {
        CodeInjectionForTesting.remove(IN_RATIS);
        members.close();
    }

    @Test
    void aLateRequestDoesNotBringARemovedMemberBack() throws IOException {
        InstallSnapshotRequestProto late = request();
        members.member("a").remove("c");
        members.member("b").awaitCurrent().join();

        for (long term : new long[] {late.getLeaderTerm() - 1, late.getLeaderTerm()}) {
            Status.Code answer = send(late.toBuilder().setLeaderTerm(term).build());

            assertEquals(Set.of("a", "b"), members.member("b").group().names());
            assertEquals(Status.Code.UNAVAILABLE, answer);
        }
    }

    @Test
    void ratisGetsOneRequestOfAGroupAtATime() {
        CompletableFuture<Boolean> entered = new CompletableFuture<>();
        CompletableFuture<Status.Code> second = new CompletableFuture<>();
        CodeInjectionForTesting.put(
                IN_RATIS, (local, remote, arguments) -> entered.complete(true) && second.complete(send(request())));

        await("a request is taken", () -> send(request()) == Status.Code.OK);

        assertEquals(Status.Code.UNAVAILABLE, second.join());
        await("a later request is taken", () -> send(request()) == Status.Code.OK);
    }

    /** From a to b. */
    private InstallSnapshotRequestProto request() {
        RaftServer.Division leader = members.division("a");
        RaftConfiguration voters = leader.getRaftConf();
        InstallSnapshotRequestProto.Builder request = InstallSnapshotRequestProto.newBuilder()
                .setLeaderTerm(leader.getInfo().getCurrentTerm())
                .setLastRaftConfigurationLogEntryProto(
                        LogProtoUtils.toLogEntryProto(voters, null, voters.getLogEntryIndex()));
        request.getNotificationBuilder().getFirstAvailableTermIndexBuilder().setTerm(1);
        request.getServerRequestBuilder()
                .setRequestorId(leader.getId().toByteString())
                .setReplyId(members.division("b").getId().toByteString())
                .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(
                        leader.getMemberId().getGroupId()));
        return request.build();
    }

    private Status.Code send(InstallSnapshotRequestProto request) {
        ManagedChannel channel = NettyChannelBuilder.forTarget(members.address("b"))
                .proxyDetector(unused -> null)
                .usePlaintext()
                .build();
        try {
            ClientCalls.blockingUnaryCall(
                    channel, RaftServerProtocolServiceGrpc.getInstallSnapshotMethod(), CallOptions.DEFAULT, request);
            return Status.Code.OK;
        } catch (StatusRuntimeException e) {
            return e.getStatus().getCode();
        } finally {
            channel.shutdownNow();
        }
    }
}
