package io.blockdb.raft;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.access.Grant;
import io.blockdb.access.Principal;
import io.blockdb.access.Role;
import io.blockdb.base.Position;
import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Commit;
import io.blockdb.db.DuplicateKeyException;
import io.blockdb.db.ErasedException;
import io.blockdb.db.Options;
import io.blockdb.db.Principals;
import io.blockdb.db.RefusedException;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.CheckpointVerifier;
import io.blockdb.proof.Signer;
import io.blockdb.raft.erasure.MemberErasure;
import io.blockdb.raft.group.MemberStatus;
import io.blockdb.raft.log.RaftPositions;
import io.blockdb.raft.ratis.PlainTermIndex;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What clients of a healthy cluster of three members can do on each of them. */
@Timeout(120)
@Tag("gate")
class ClusterTest {
    private static final TableName NOTES = TableName.of("notes");

    @TempDir
    private static Path root;

    private static Members members;

    @BeforeAll
    static void form() throws IOException {
        members = Members.formedWithStableLeader(root);
    }

    @AfterAll
    static void stop() throws IOException {
        members.close();
    }

    private static BlockDb current(String name) {
        members.member(name).awaitCurrent().join();
        return members.database(name);
    }

    @Test
    @Tag("smoke")
    void everyMemberTakesEveryKindOfWrite() throws IOException {
        List<String> names = List.of("a", "b", "c");
        for (int i = 0; i < names.size(); i++) {
            String name = names.get(i);
            String next = names.get((i + 1) % names.size());
            BlockDb db = members.database(name);
            db.put(Members.bytes(name), Members.bytes("v"));
            assertArrayEquals(Members.bytes("v"), db.get(Members.bytes(name)));
            assertArrayEquals(Members.bytes("v"), current(next).get(Members.bytes(name)));
            assertThrows(
                    DuplicateKeyException.class,
                    () -> members.database(next).put(Members.bytes(name), Members.bytes("w")));

            db.createTable(NOTES, TablePolicy.VERSIONED, true);
            assertThrows(
                    RefusedException.class,
                    () -> members.database(next).createTable(NOTES, TablePolicy.WRITE_ONCE, false));
            db.alterTable(NOTES, true);
            WriteBatch batch = new WriteBatch()
                    .put(NOTES, Members.bytes(name), Members.bytes("secret"))
                    .put(NOTES, Members.bytes(name + "-2"), Members.bytes("x"))
                    .requestId("request " + name);
            Commit secret = db.write(batch);
            assertTrue(members.database(next).write(batch).existing());
            db.delete(NOTES, Members.bytes(name + "-2"));
            assertNull(current(next).get(NOTES, Members.bytes(name + "-2")));
            db.awaitErased(db.erase(NOTES, Members.bytes(name), secret.sequence(), "asked for", "ada"));
            assertThrows(ErasedException.class, () -> current(next).get(NOTES, Members.bytes(name)));
            writePrincipals(db.principals(), next, name);
        }
        members.assertIdentical();
    }

    private static void writePrincipals(Principals here, String next, String name) throws IOException {
        Principal ada = here.add(name, List.of(new Grant(Role.WRITER, NOTES)), "password".toCharArray(), 1000, "");
        Principals there = current(next).principals();
        assertNotNull(there.byPassword(name, "password".toCharArray(), 1000));
        there.changeGrants(ada.id(), List.of(new Grant(Role.AUDITOR, null)), List.of(), "");
        there.setPassword(ada.id(), "another one".toCharArray(), 1000, "");
        String token = there.createToken(ada.id(), "job", 0, "").token().id();
        there.revokeToken(ada.id(), token, "");
        there.remove(ada.id(), "");
        assertFalse(there.find(ada.id()).active());
    }

    @Test
    void theRaftLogHasPlainTermsAndIndexes() {
        assertInstanceOf(
                PlainTermIndex.class,
                members.member(members.leader()).group().division().getRaftLog().getLastEntryTermIndex());
    }

    @Test
    void everyMemberListsAllOthers() {
        String leader = members.leader();
        for (String name : List.of("a", "b", "c")) {
            List<MemberStatus> listed = members.member(name).members();
            assertEquals(3, listed.size());
            assertTrue(listed.get(0).self());
            assertEquals(name, listed.get(0).nodeId());
            for (MemberStatus status : listed) {
                assertTrue(status.reachable(), status.toString());
                assertEquals(leader, status.leaderId());
                assertEquals("http-of-" + status.nodeId(), status.httpAddress());
                assertEquals(members.address(status.nodeId()), status.raftAddress());
                assertEquals(status.nodeId().equals(leader) ? "LEADER" : "FOLLOWER", status.role());
            }
        }
    }

    @Test
    void aReadIndexRoundBoundsTheReportedLagOfAFollower() {
        RaftMember member = members.member(members.follower());
        long begin = System.nanoTime();
        member.awaitCurrent().join();
        long lag = member.lagMillis();
        assertTrue(lag <= (System.nanoTime() - begin) / 1_000_000, "lag is " + lag);
    }

    /** Nobody has to trust a single member. */
    @Test
    @Tag("smoke")
    void aMajoritySignsOneCheckpoint() throws Exception {
        for (String name : List.of("a", "b", "c")) {
            await(name + " signs", () -> signs(current(name)));
        }
        long height = members.database("b")
                .put(Members.bytes("cosigned"), Members.bytes("v"))
                .height();
        members.member("a").awaitCurrent().join();

        Checkpoint checkpoint = members.member("a").cosignedCheckpoint();

        assertTrue(checkpoint.treeSize() > height);
        List<Signer> signers =
                current("a").keys().stream().map(key -> Signer.of(key.key())).toList();
        new CheckpointVerifier(signers, 2).verify(checkpoint);
        long lines = checkpoint
                .note()
                .lines()
                .filter(line -> line.startsWith("\u2014"))
                .count();
        assertTrue(lines >= 2 && lines <= 3, checkpoint::note);
    }

    @Test
    void everyMemberSignsWithItsOwnKey() throws IOException {
        members.database("a").put(Members.bytes("signed"), Members.bytes("v"));
        for (String name : List.of("a", "b", "c")) {
            BlockDb db = current(name);
            await(
                    name + " has a key",
                    () -> db.keys().stream()
                            .anyMatch(key -> key.active() && key.node().equals(name)));
            await(name + " signs", () -> signs(db));
            assertNotNull(db.receipt(Members.bytes("signed")));
            String before = db.checkpoint().note();
            assertEquals(
                    1, before.lines().filter(line -> line.startsWith("\u2014")).count());
            assertEquals(1, db.rotateKey().retired().size());
            db.put(Members.bytes("after " + name), Members.bytes("v"));
            assertNotNull(db.receipt(Members.bytes("after " + name)));
        }
        assertEquals(3, current("a").keys().stream().filter(key -> key.active()).count());
        members.assertIdentical();
    }

    @Test
    @Tag("smoke")
    void anErasedValueIsSoonGoneFromAllMembers() throws IOException {
        BlockDb db = members.database("a");
        TableName secrets = TableName.of("secrets");
        db.createTable(secrets, TablePolicy.VERSIONED, true);
        Commit secret = db.put(secrets, Members.bytes("key"), Members.bytes("secret"));

        Commit erasure = db.erase(secrets, Members.bytes("key"), secret.sequence(), "asked for", "ada");

        List<MemberErasure> done = members.member("a").awaitErased(erasure, Duration.ofMinutes(1));
        assertEquals(3, done.size());
        for (MemberErasure member : done) {
            assertEquals(new MemberErasure(member.nodeId(), true, true, true), member);
        }
        for (MemberStatus status : members.member("a").members()) {
            assertFalse(status.holdsErased(), status::toString);
        }
        db.put(Members.bytes("after the erasure"), Members.bytes("v"));
        for (String name : List.of("a", "b", "c")) {
            assertNotNull(current(name).get(Members.bytes("after the erasure")));
        }
    }

    private static boolean signs(BlockDb db) throws IOException {
        try {
            return db.checkpoint().treeSize() > 0;
        } catch (io.blockdb.db.CannotSignException notYet) {
            return false;
        }
    }

    /** The snapshot before a purge stops the applying thread while it syncs, so it must find little to sync. */
    @Test
    void aMemberSyncsItsLedgerLongBeforeItsLogIsPurged(@TempDir Path own) throws IOException {
        Options withoutOtherSyncs = Options.defaults().withDiskReserve(0).withCheckpointIntervalMillis(0);
        try (Members alone = new Members(own, "a")) {
            alone.start(alone.config("a", List.of(), false, withoutOtherSyncs.withWalSyncIntervalMillis(0)));
            alone.awaitSettled();
            BlockDb database = alone.database("a");
            database.put(Members.bytes("first"), new byte[3 << 20]);
            long first = logIndex(alone, database.engine().appliedPosition());
            database.put(Members.bytes("second"), new byte[3 << 20]);
            database.put(Members.bytes("third"), new byte[3 << 20]);

            await(
                    "the ledger is synced",
                    () -> logIndex(alone, database.engine().syncedPosition()) > first);
            assertEquals(0, alone.division("a").getRaftLog().getStartIndex(), "the log has not been purged");
        }
    }

    private static long logIndex(Members of, Position position) {
        TermIndex entry = RaftPositions.termIndex(of.division("a").getGroup().getGroupId(), position);
        return entry == null ? -1 : entry.getIndex();
    }
}
