package io.blockdb.raft;

import static io.blockdb.raft.Members.bytes;
import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.ByteWriter;
import io.blockdb.base.TableName;
import io.blockdb.db.Batch;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Condition;
import io.blockdb.db.ConflictException;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Operation;
import io.blockdb.db.RefusedException;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.TransactionScan;
import io.blockdb.db.WriteBatch;
import io.blockdb.raft.calls.MemberRefusedException;
import io.blockdb.raft.calls.WireCodec;
import io.blockdb.raft.group.MemberInfo;
import io.blockdb.raft.upgrade.PeerVersions;
import io.blockdb.raft.upgrade.RulesVersionGate;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.apache.ratis.protocol.RaftPeer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Conditions see rights and erasures once all members are known to be upgraded, and not before. */
@Timeout(180)
@Tag("gate")
class UpgradeTest {
    private static final TableName PEOPLE = TableName.of("people");
    private static final TableName JOBS = TableName.of("jobs");

    @TempDir
    private Path root;

    /** Writes that rest on a principal that was removed since, and on a value that was erased since. */
    private record Outdated(List<WriteBatch> writes, WriteBatch afterErasure) {
        static Outdated in(BlockDb db) throws IOException {
            String id = db.principals().add("ada", List.of(), "").id();
            List<Condition.Unchanged> rights = db.principals().basis(id, null);
            db.principals().remove(id, "");
            db.createTable(PEOPLE, TablePolicy.VERSIONED, true);
            long read = db.put(PEOPLE, bytes("p"), bytes("Ada")).sequence();
            long erasure = db.erase(PEOPLE, bytes("p"), read, "asked", "").sequence();
            return new Outdated(
                    List.of(copy().withConditions(rights), copy().expect(PEOPLE, bytes("p"), read)),
                    copy().expect(PEOPLE, bytes("p"), erasure));
        }

        private static WriteBatch copy() {
            return new WriteBatch().put(PEOPLE, bytes("copy"), bytes("Ada"));
        }

        void assertRefusedBy(BlockDb db) throws IOException {
            for (WriteBatch write : writes) {
                assertThrows(ConflictException.class, () -> db.write(write));
            }
            db.write(afterErasure);
        }

        void assertWrittenBy(BlockDb db) throws IOException {
            for (WriteBatch write : writes) {
                db.write(write);
            }
            db.write(afterErasure);
        }
    }

    /** What a member says, without the end that an older release does not send. */
    private static MemberInfo asOlder(MemberInfo info) throws IOException {
        byte[] said = info.encode();
        ByteWriter values = new ByteWriter(64);
        WireCodec.write(values, MemberInfo.ServerState.class, info.server());
        info.intent().writeTo(values);
        int end = values.toBytes().length + 3 + (String.join(" ", info.upgraded()) + info.policy()).length();
        return MemberInfo.decode("test", Arrays.copyOf(said, said.length - end));
    }

    @Test
    @Tag("full")
    void staleWriteChecksAreDisabledByAnOlderMemberButNotByAStoppedOne() throws IOException {
        try (Members members = Members.formed(root)) {
            Outdated outdated = Outdated.in(members.database("a"));
            RaftMember a = members.member("a");
            awaitOpen(members, "a", "b");
            outdated.assertRefusedBy(a.database());
            MemberInfo older = asOlder(members.member("c").info());
            assertEquals(List.of(), older.upgraded());

            members.makeLeader("a");
            members.stop("c");
            outdated.assertRefusedBy(a.database());
            outdated.assertRefusedBy(members.database("b"));

            a.host().recordPeer(older);
            outdated.assertWrittenBy(a.database());
            a.gate().admit(older);

            members.start("c");
            awaitOpen(members, "a");
            outdated.assertRefusedBy(a.database());
            members.assertIdentical();
        }
    }

    @Test
    @Tag("full")
    void aMemberThatIsDownIsKnownFromTheDiskOrFromOthers() throws IOException {
        try (Members members = Members.formed(root)) {
            Outdated outdated = Outdated.in(members.database("a"));
            awaitOpen(members, "a");
            members.stop("c");

            restart(members, "b");
            awaitOpen(members, "b");
            outdated.assertRefusedBy(members.database("a"));
            outdated.assertRefusedBy(members.database("b"));

            restart(members, "a", "b");
            outdated.assertWrittenBy(members.database("a"));
            members.assertIdentical();
        }
    }

    @Test
    @Tag("full")
    void aRuleWaitsForAllMembersAndThenBindsEach() throws IOException {
        try (Members members = Members.formed(root)) {
            members.makeLeader("a");
            RaftMember a = members.member("a");
            a.database().createTable(PEOPLE, TablePolicy.VERSIONED, true);
            MemberInfo older = asOlder(members.member("c").info());
            members.stop("c");
            a.host().recordPeer(older);
            assertRefused(Reason.OLDER_MEMBER, () -> a.database().setRule(PEOPLE, "n > 0", ""));
            assertRefused(Reason.OLDER_MEMBER, () -> a.database().setImplicitTables(false, ""));

            members.start("c");
            awaitOpen(members, "a");
            for (int n = 1; n <= 3; n++) {
                a.database().setRule(PEOPLE, "n = " + n, "");
                assertBound(members.database(List.of("a", "b", "c").get(n - 1)), n);
            }
            // A member that doubts the others proposes its batches in another form.
            members.stop("c");
            a.host().recordPeer(older);
            assertBound(a.database(), 3);
            members.start("c");
            members.assertIdentical();
        }
    }

    /** What a member of 0.3.0 says: it lists only plain ids as upgraded. */
    private static MemberInfo asRelease030(MemberInfo info) throws IOException {
        MemberInfo decoded = asOlder(info);
        byte[] older = decoded.encode();
        ByteWriter end = new ByteWriter(64).u8(0).u8(MemberInfo.UNSAID_LEVEL);
        WireCodec.write(end, MemberInfo.ServerState.class, MemberInfo.ServerState.UNKNOWN);
        decoded.intent().writeTo(end);
        ByteWriter said = new ByteWriter(256)
                .bytes(Arrays.copyOf(older, older.length - end.size() - 1))
                .text(info.details().peerId())
                .u8(info.level());
        return MemberInfo.decode("test", said.toBytes());
    }

    private static void takeFirst(BlockDb db) throws IOException {
        db.put(JOBS, bytes("next"), bytes("send"));
        db.transact(tx -> {
            try (TransactionScan scan = tx.scan(JOBS, KeyRange.all())) {
                assertTrue(scan.next());
                tx.delete(JOBS, scan.key());
            }
            return true;
        });
    }

    @Test
    @Tag("full")
    void deletedKeysCountUntilAllMembersAreNewerAlsoIfOneIsDown() throws IOException {
        try (Members members = Members.formed(root)) {
            members.makeLeader("a");
            RaftMember a = members.member("a");
            WriteBatch puts = new WriteBatch();
            WriteBatch deletes = new WriteBatch();
            for (int job = 0; job < Batch.CONDITIONS_MAX; job++) {
                puts.put(JOBS, bytes("job " + job), bytes("send"));
                deletes.delete(JOBS, bytes("job " + job));
            }
            a.database().createTable(JOBS, TablePolicy.VERSIONED, false);
            a.database().write(puts);
            a.database().write(deletes);
            awaitOpen(members, "a");
            takeFirst(a.database());

            MemberInfo older = asRelease030(members.member("c").info());
            members.stop("c");
            a.host().recordPeer(older);
            assertTrue(a.gate().isOpen());
            assertRefused(Reason.INVALID, () -> takeFirst(a.database()));

            members.start("c");
            await("a knows that c is newer", a.gate()::allSkipDeletedKeys);
            members.stop("c");
            restart(members, "b");
            await("b has learnt it from a", members.member("b").gate()::allSkipDeletedKeys);
            takeFirst(members.database("a"));
            takeFirst(members.database("b"));
            members.start("c");
            members.assertIdentical();
        }
    }

    @Test
    void aBatchWithFewDeletedKeysStaysReadableForRelease030() throws IOException {
        try (Members members = new Members(root, "a")) {
            members.startAll();
            RulesVersionGate gate = members.member("a").gate();
            Batch batch = new Batch(
                    "",
                    List.of(new Operation.Delete(JOBS, bytes("next"))),
                    List.of(Batch.NO_SALT),
                    null,
                    List.of(new Condition.RangeUnchanged(JOBS, KeyRange.all(), 0, 0)));
            assertTrue(gate.allSkipDeletedKeys());
            assertTrue(gate.pass(List.of(batch)).get(0).countsDeletedKeys());
            assertFalse(batch.hasFormerRules());
        }
    }

    private static void assertBound(BlockDb db, int n) throws IOException {
        WriteBatch conditional = new WriteBatch().expectAbsent(PEOPLE, bytes("none"));
        db.write(conditional.put(PEOPLE, bytes("good"), bytes("{\"n\":" + n + "}")));
        assertRefused(Reason.RULE_VIOLATED, () -> db.write(conditional.put(PEOPLE, bytes("bad"), bytes("{}"))));
    }

    private static void assertRefused(Reason reason, Executable write) {
        assertEquals(reason, assertThrows(RefusedException.class, write).reason());
    }

    private static void awaitOpen(Members members, String... names) {
        for (String name : names) {
            await(name + " knows that all are upgraded", members.member(name).gate()::isOpen);
        }
    }

    /** Stops a and b, and starts them again after some of them have lost what they knew. */
    private static void restart(Members members, String... forgetful) throws IOException {
        members.stop("a");
        members.stop("b");
        for (String name : forgetful) {
            Files.delete(members.directory(name).resolve("raft/UPGRADED"));
        }
        members.start("a");
        members.start("b");
    }

    @Test
    void staleWriteChecksAreOnInASingleMemberClusterAndRejectAnOlderServer() throws IOException {
        try (Members members = new Members(root, "a")) {
            members.startAll();
            Outdated.in(members.database("a")).assertRefusedBy(members.database("a"));
            RaftMember a = members.member("a");
            MemberInfo older = asOlder(a.info());
            a.gate().admit(a.info());
            String refusal = assertThrows(
                            MemberRefusedException.class, () -> a.gate().admit(older))
                    .getMessage();
            assertTrue(refusal.startsWith("'a' runs an older release"), refusal);

            RaftPeer server = Objects.requireNonNull(a.group().find("a"));
            PeerVersions peerVersions = new PeerVersions(root);
            peerVersions.recordPeer(a.info());
            assertTrue(new PeerVersions(root).isUpgraded(server));
            peerVersions.recordPeer(older);
            assertFalse(new PeerVersions(root).isUpgraded(server));
        }
    }
}
