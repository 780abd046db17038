package io.blockdb.raft;

import static io.blockdb.raft.Members.bytes;
import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.db.BlockDb;
import io.blockdb.db.LedgerKey;
import io.blockdb.raft.calls.MemberChannels;
import io.blockdb.raft.calls.RaftPort;
import io.blockdb.raft.calls.RecipientId;
import io.blockdb.raft.catchup.BlockTransfer;
import io.blockdb.raft.group.MemberStatus;
import io.blockdb.testing.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.grpc.RaftServerProtocolServiceGrpc;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;
import org.apache.ratis.util.ProtoUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** An address, a name or a copy of its files does not make a server a member. */
@Timeout(180)
@Tag("full")
class IdentityTest {
    private Members members;

    @BeforeEach
    void form(@TempDir Path root) throws IOException {
        members = Members.formed(root);
        members.awaitSettled();
    }

    @AfterEach
    void stop() throws IOException {
        members.close();
    }

    private RaftMember join(String name) throws IOException {
        return members.start(members.config(name, List.of(members.address("a")), true));
    }

    private List<String> names() {
        return members.member("a").members().stream()
                .map(MemberStatus::nodeId)
                .sorted()
                .toList();
    }

    private List<String> signers() throws IOException {
        return members.database("a").keys().stream()
                .filter(LedgerKey::active)
                .map(LedgerKey::node)
                .sorted()
                .toList();
    }

    @Test
    void aServerAtALostMembersAddressJoinsOnlyAfterThatMemberIsRemoved() throws IOException {
        members.stop("c");
        members.ports.put("d", members.ports.remove("c"));

        RaftMember successor = join("d");
        await("d is refused", () -> successor.waitingFor().contains("Run 'cluster remove c'"));
        assertEquals(List.of("a", "b", "c"), names());

        members.member("a").remove("c");
        members.awaitSettled();
        members.member("a").awaitCurrent().join();
        assertEquals(List.of("a", "b", "d"), names());
        await("the key of c is retired", () -> signers().equals(List.of("a", "b", "d")));
        members.assertIdentical();
    }

    @Test
    void anotherClusterAtAMembersAddressRefusesAllCalls() throws IOException {
        members.stop("c");
        members.wipe("c");
        members.start(members.config("c", List.of(), false));
        members.database("c").put(bytes("foreign"), bytes("v"));

        members.database("a").put(bytes("ours"), bytes("v"));
        MemberStatus seen = members.member("a").members().stream()
                .filter(member -> member.nodeId().equals("c"))
                .findFirst()
                .orElseThrow();
        assertFalse(seen.reachable(), seen::toString);
        assertEquals(
                2, Members.signatures(members.member("a").cosignedCheckpoint()).size());

        members.member("a").remove("c");
        members.database("c").put(bytes("it goes on"), bytes("v"));
        assertArrayEquals(bytes("v"), members.database("c").get(bytes("foreign")));
        assertNull(members.database("c").get(bytes("ours")));
    }

    @Test
    void aCloneGetsAKeyOfItsOwn() throws IOException {
        members.stop("c");
        Directories.copy(members.directory("c"), members.directory("d"));
        members.start("c");
        members.drawPort("d");

        IOException refused = assertThrows(IOException.class, () -> join("d"));
        assertTrue(refused.getMessage().contains("belongs to node 'c', not to 'd'"), refused.getMessage());

        Directories.delete(members.directory("d").resolve("raft"));
        join("d");
        members.awaitSettled();
        members.member("a").awaitCurrent().join();
        assertEquals(List.of("a", "b", "c", "d"), signers());
        String original = members.database("a").keys().stream()
                .filter(key -> key.node().equals("c"))
                .findFirst()
                .orElseThrow()
                .key()
                .keyId();
        assertFalse(Files.exists(members.directory("d").resolve("keys/" + original + ".pem")));
    }

    @Test
    void anotherDatabaseOfTheSameHeightNeverBecomesAMember() throws IOException {
        long blocks = members.head("a").blocks();
        try (BlockDb other = BlockDb.open(members.directory("d"), Members.OPTIONS.withCheckpointAtClose(false))) {
            while (BlockTransfer.blocks(other.engine()) < blocks) {
                other.put(bytes("other " + BlockTransfer.blocks(other.engine())), bytes("v"));
            }
        }
        members.drawPort("d");

        RaftMember stranger = join("d");

        await("d is refused", () -> stranger.waitingFor().contains("ledger"));
        assertEquals(List.of("a", "b", "c"), names());
    }

    /** Ratis itself would answer, and the candidate would count the vote as that of the member it meant. */
    @Test
    void aMemberRefusesARequestForAnotherMembersVote() {
        RaftServer.Division candidate = members.division("a");
        RequestVoteRequestProto.Builder request =
                RequestVoteRequestProto.newBuilder().setPreVote(true);
        request.getServerRequestBuilder()
                .setRequestorId(candidate.getId().toByteString())
                .setReplyId(members.division("c").getId().toByteString())
                .setRaftGroupId(ProtoUtils.toRaftGroupIdProtoBuilder(
                        candidate.getMemberId().getGroupId()));

        try (MemberChannels channels = new MemberChannels(null, shard -> RecipientId.UNKNOWN)) {
            StatusRuntimeException refusal = assertThrows(
                    StatusRuntimeException.class,
                    () -> RaftServerProtocolServiceGrpc.newBlockingStub(channels.to(members.address("b")))
                            .requestVote(request.build()));

            assertEquals(RaftPort.STRANGER.getCode(), refusal.getStatus().getCode());
        }
    }
}
