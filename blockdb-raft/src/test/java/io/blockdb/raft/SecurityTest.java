package io.blockdb.raft;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.raft.calls.MemberChannels;
import io.blockdb.raft.calls.MemberRefusedException;
import io.blockdb.raft.calls.RecipientId;
import io.blockdb.raft.group.MemberConfig;
import io.blockdb.raft.group.MemberConfigs;
import io.blockdb.raft.group.MemberService;
import io.blockdb.raft.group.ShardSettings;
import io.blockdb.raft.tls.ClusterSecret;
import io.blockdb.raft.tls.MemberTls;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.GroupListRequestProto;
import org.apache.ratis.proto.grpc.AdminProtocolServiceGrpc;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Who may use the port for the other members. */
@Timeout(120)
@Tag("gate")
class SecurityTest {
    private static final ClusterSecret SECRET = ClusterSecret.of("0123456789abcdef0123456789abcdef");
    private static final ClusterSecret OTHER = ClusterSecret.of("another secret of thirty-two characters");

    @TempDir
    private Path root;

    @Test
    void onlyWhoKnowsTheSecretIsAnswered() throws IOException {
        try (Members members = new Members(root, "a", "b")) {
            for (String name : List.of("a", "b")) {
                members.start(MemberConfigs.withSecret(members.config(name, members.peersOf(name), false), SECRET));
            }
            members.database("a").put(Members.bytes("k"), Members.bytes("v"));
            members.database("b");
            members.member("b").awaitCurrent().join();
            assertArrayEquals(Members.bytes("v"), members.database("b").get(Members.bytes("k")));

            String address = members.address("a");
            try (MemberChannels same = new MemberChannels(MemberTls.of(SECRET), shard -> RecipientId.UNKNOWN);
                    MemberChannels other = new MemberChannels(MemberTls.of(OTHER), shard -> RecipientId.UNKNOWN);
                    MemberChannels plain = new MemberChannels(null, shard -> RecipientId.UNKNOWN)) {
                assertEquals("a", MemberService.info(same.to(address), 5_000).nodeId());
                awaitRefusal(other, address, "does not know the secret");
                awaitRefusal(plain, address, "If it has a secret");
                members.drawPort("absent");
                assertEquals("", refusal(same, members.address("absent")));
                assertEquals("", refusal(plain, members.address("absent")));
            }
            members.drawPort("c");
            RaftMember newcomer = members.start(members.config("c", List.of(address), true));
            await("the newcomer says why it waits", () -> newcomer.waitingFor().contains("secret"));
            try (MemberChannels same = new MemberChannels(MemberTls.of(SECRET), shard -> RecipientId.UNKNOWN)) {
                awaitRefusal(same, members.address("c"), "it has no secret");
            }
            await(
                    "the operator sees the reason too",
                    () -> assertThrows(
                                    MemberRefusedException.class,
                                    () -> members.member("a").add("c", members.address("c")))
                            .getMessage()
                            .contains("it has no secret"));
        }
    }

    private static String refusal(MemberChannels channels, String address) {
        return channels.refusal(assertThrows(IOException.class, () -> MemberService.info(channels.to(address), 5_000)));
    }

    private static void awaitRefusal(MemberChannels channels, String address, String reason) {
        await(reason, () -> refusal(channels, address).contains(reason));
    }

    @Test
    void theServicesOfRatisForClientsAreRefused() throws IOException {
        try (Members members = new Members(root, "a");
                MemberChannels channels = new MemberChannels(null, shard -> RecipientId.UNKNOWN)) {
            members.start("a");
            AdminProtocolServiceGrpc.AdminProtocolServiceBlockingStub admin =
                    AdminProtocolServiceGrpc.newBlockingStub(channels.to(members.address("a")));
            StatusRuntimeException refused = assertThrows(
                    StatusRuntimeException.class, () -> admin.groupList(GroupListRequestProto.getDefaultInstance()));
            assertEquals(Status.Code.PERMISSION_DENIED, refused.getStatus().getCode());
        }
    }

    @Test
    void withoutASecretThePortStaysOnTheLoopbackAddress() {
        MemberConfig config = MemberConfigs.of(
                "a", "0.0.0.0", 0, "a:1", "", List.of(), false, Duration.ofSeconds(1), root, Members.OPTIONS);
        IOException refused = assertThrows(IOException.class, () -> new RaftHost(config, ShardSettings.ONE_LEDGER));
        assertTrue(refused.getMessage().contains("CLUSTER_SECRET"), refused.getMessage());
    }

    @Test
    void aShortSecretIsRefusedAndNoneIsShown() {
        assertThrows(IllegalArgumentException.class, () -> ClusterSecret.of("short"));
        assertFalse(SECRET.toString().contains("0123"));
        assertNull(config().credentials());
        assertFalse(MemberConfigs.withSecret(config(), SECRET).toString().contains("0123"));
    }

    private MemberConfig config() {
        return MemberConfigs.of(
                "a", "127.0.0.1", 0, "a:1", "", List.of(), false, Duration.ofSeconds(1), root, Members.OPTIONS);
    }
}
