package io.blockdb.raft;

import static io.blockdb.raft.Members.bytes;
import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.ByteWriter;
import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.RefusedException;
import io.blockdb.db.Retention;
import io.blockdb.db.Revision;
import io.blockdb.db.TablePolicy;
import io.blockdb.raft.calls.MemberRefusedException;
import io.blockdb.raft.calls.WireCodec;
import io.blockdb.raft.group.MemberInfo;
import io.blockdb.raft.group.MemberStatus;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Retention in a cluster: who may begin with it, and who erases. */
@Tag("full")
class RetentionClusterTest {
    private static final TableName TABLE = TableName.of("t");

    @TempDir
    private Path root;

    private static MemberInfo withoutLevel(MemberInfo info) throws IOException {
        byte[] said = info.encode();
        ByteWriter later = new ByteWriter(64).u8(info.level());
        WireCodec.write(later, MemberInfo.ServerState.class, info.server());
        byte[] policy = bytes(info.policy());
        later.varint(policy.length).bytes(policy);
        info.intent().writeTo(later);
        return MemberInfo.decode("test", Arrays.copyOf(said, said.length - later.toBytes().length));
    }

    private static boolean isErased(BlockDb db, String key) throws IOException {
        return db.find(TABLE, bytes(key)).state() == Revision.State.ERASED;
    }

    @Test
    void retentionNeedsAllMembersUpgradedAppliesOnEachAndSurvivesFailover() throws IOException {
        try (Members members = Members.formed(root)) {
            members.makeLeader("a");
            RaftMember a = members.member("a");
            Retention retention = a.database().retention();
            a.database().createTable(TABLE, TablePolicy.VERSIONED, true);
            long held = a.database().put(TABLE, bytes("held"), bytes("v")).sequence();
            a.database().put(TABLE, bytes("free"), bytes("v"));

            MemberInfo older = withoutLevel(members.member("c").info());
            members.stop("c");
            a.host().recordPeer(older);
            RefusedException refused =
                    assertThrows(RefusedException.class, () -> retention.keep(TABLE, Duration.ofDays(1), ""));
            assertEquals(RefusedException.Reason.OLDER_MEMBER, refused.reason());
            assertTrue(refused.getMessage().contains("'c'"), refused::getMessage);
            assertEquals(
                    RefusedException.Reason.OLDER_MEMBER,
                    assertThrows(RefusedException.class, () -> retention.releaseHold("h", "", ""))
                            .reason());
            assertEquals(1, a.database().shard().level());
            a.gate().admit(older);

            members.start("c");
            await("a hears from c", () -> a.members().stream().allMatch(MemberStatus::reachable));
            retention.placeHold("h", TABLE, bytes("held"), "order", "");
            assertThrows(MemberRefusedException.class, () -> a.gate().admit(older));
            members.awaitSettled();
            for (String name : List.of("a", "b", "c")) {
                assertEquals(
                        RefusedException.Reason.RETAINED,
                        assertThrows(
                                        RefusedException.class,
                                        () -> members.database(name).erase(TABLE, bytes("held"), held, "asked", ""))
                                .reason());
            }

            retention.eraseAfter(TABLE, Duration.ofSeconds(1), "");
            await("the free value is erased", () -> isErased(members.database("b"), "free"));
            members.stop("a");
            assertFalse(isErased(members.database("b"), "held"));
            members.database("b").retention().releaseHold("h", "", "");
            await("the released value is erased", () -> isErased(members.database("c"), "held"));
            members.assertIdentical();
        }
    }
}
