package io.blockdb.db.commit;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.access.Grant;
import io.blockdb.access.Principal;
import io.blockdb.access.Role;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.TableName;
import io.blockdb.db.Batch;
import io.blockdb.db.BlockDb;
import io.blockdb.db.CannotSignException;
import io.blockdb.db.Commit;
import io.blockdb.db.DuplicateKeyException;
import io.blockdb.db.ErasedException;
import io.blockdb.db.KeyRotation;
import io.blockdb.db.LedgerKey;
import io.blockdb.db.Operation;
import io.blockdb.db.Principals;
import io.blockdb.db.Proposal;
import io.blockdb.db.RefusedException;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.fixtures.Ask;
import io.blockdb.db.fixtures.CommitFixture;
import io.blockdb.db.fixtures.EngineFixture;
import io.blockdb.db.fixtures.TwoMembers;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.io.MemoryFileSystem.UnsyncedPolicy;
import io.blockdb.proof.Checkpoint;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A cluster member writes and signs through the same methods as any other database. */
@Timeout(120)
class MemberTest {
    private static final TableName NOTES = TableName.of("notes");

    @Test
    void aMemberOpensAfterAPowerFailureThatFollowsTheCheckpointOfAnother() throws IOException {
        try (TwoMembers members = new TwoMembers()) {
            members.second.addNodeKey();
            Batch batch = new Ask().put("default", "k", "v").batch();
            Proposal unsynced = new Proposal(EngineFixture.position(2), EngineFixture.BEGIN + 2, null, List.of(batch));
            for (BlockDb member : List.of(members.first, members.second)) {
                member.engine().apply(unsynced);
                member.engine().publish(unsynced.position());
            }
            members.second.acceptCheckpoint(members.first.checkpoint());
            MemoryFileSystem left = members.diskOfSecond.crashClone(UnsyncedPolicy.DROP_ALL, new Random(0));
            try (BlockDb again = BlockDb.openMember(EngineFixture.ROOT, EngineFixture.options(left))) {
                assertArrayEquals(Ask.bytes("v"), again.get(Ask.bytes("k")));
            }
        }
    }

    @Test
    void aJoiningMemberDoesNotSignBlocksThatAreCorruptOnItsDisk() throws IOException {
        try (TwoMembers members = new TwoMembers()) {
            members.second.addNodeKey();
            long offset = members.second.engine().head().place().offset();
            members.first.put(Ask.bytes("k"), Ask.bytes("v"));
            members.diskOfSecond.corrupt(EngineFixture.ROOT.resolve("ledger/0000000001.seg"), offset + 70, 4);
            Checkpoint introduction = members.first.checkpoint();

            assertThrows(CorruptionException.class, () -> members.second.acceptCheckpoint(introduction));
            assertNull(members.second.newestCheckpoint());
            assertThrows(CannotSignException.class, members.second::checkpoint);
        }
    }

    @Test
    void aJoiningMemberReadsBackSeveralSlices() throws IOException {
        try (TwoMembers members = new TwoMembers()) {
            members.second.addNodeKey();
            for (int i = 0; i < 10; i++) {
                members.first.put(Ask.bytes("k" + i), new byte[1 << 20]);
            }
            Checkpoint introduction = members.first.checkpoint();
            members.second.acceptCheckpoint(introduction);
            assertEquals(introduction, members.second.newestCheckpoint());

            members.first.put(Ask.bytes("later"), Ask.bytes("v"));
            assertEquals(
                    members.first.checkpoint().root(),
                    members.second.checkpoint().root());
        }
    }

    @Test
    void everyKindOfWriteReachesBothMembers() throws IOException {
        try (TwoMembers members = new TwoMembers()) {
            int turn = 0;
            for (BlockDb db : List.of(members.first, members.second)) {
                BlockDb other = db == members.first ? members.second : members.first;
                String name = "m" + turn++;
                db.put(Ask.bytes(name), Ask.bytes("v"));
                assertArrayEquals(Ask.bytes("v"), other.get(Ask.bytes(name)));
                assertThrows(DuplicateKeyException.class, () -> other.put(Ask.bytes(name), Ask.bytes("w")));

                db.createTable(NOTES, TablePolicy.VERSIONED, true);
                assertThrows(RefusedException.class, () -> other.createTable(NOTES, TablePolicy.WRITE_ONCE, false));
                WriteBatch batch = new WriteBatch()
                        .put(NOTES, Ask.bytes(name), Ask.bytes("secret"))
                        .put(NOTES, Ask.bytes(name + "-2"), Ask.bytes("x"))
                        .requestId("request " + name);
                Commit secret = db.write(batch);
                assertTrue(other.write(batch).existing());
                db.delete(NOTES, Ask.bytes(name + "-2"));
                assertNull(other.get(NOTES, Ask.bytes(name + "-2")));
                db.awaitErased(db.erase(NOTES, Ask.bytes(name), secret.sequence(), "asked for", "ada"));
                assertThrows(ErasedException.class, () -> other.get(NOTES, Ask.bytes(name)));

                writePrincipals(db.principals(), other.principals(), name);
                members.assertIdentical();
            }
        }
    }

    private static void writePrincipals(Principals here, Principals there, String name) throws IOException {
        Principal ada = here.add(name, List.of(new Grant(Role.WRITER, NOTES)), "password".toCharArray(), 1000, "");
        assertTrue(there.byPassword(name, "password".toCharArray(), 1000) != null);
        there.changeGrants(ada.id(), List.of(new Grant(Role.AUDITOR, null)), List.of(), "");
        there.setPassword(ada.id(), "another one".toCharArray(), 1000, "");
        assertNull(here.byPassword(name, "password".toCharArray(), 1000));
        String token = here.createToken(ada.id(), "job", 0, "").token().id();
        there.revokeToken(ada.id(), token, "");
        here.remove(ada.id(), "");
        assertFalse(there.find(ada.id()).active());
    }

    @Test
    void aMemberSignsAndChangesItsKey() throws IOException {
        try (TwoMembers members = new TwoMembers()) {
            members.first.put(Ask.bytes("k"), Ask.bytes("v"));
            assertEquals(2, members.first.checkpoint().treeSize());
            assertEquals(List.of(members.first.checkpoint().root()), members.agreed);

            LedgerKey before = members.first.keys().get(0);
            KeyRotation rotation = members.first.rotateKey();
            assertEquals(List.of(before.key()), rotation.retired());
            assertEquals(members.first.keys(), members.second.keys());
            members.assertIdentical();
        }
    }

    @Test
    void aKeyDoesNotSignItsRetirementBeforeReadersSeeIt() throws Exception {
        try (TwoMembers members = new TwoMembers()) {
            LedgerKey old = members.first.keys().get(0);
            KeyRotation prepared = members.first.prepareKey("");
            Batch retirement = new Batch(
                    "", List.of(new Operation.RetireKey(old.key(), old.node())), List.of(Batch.NO_SALT), null);
            Proposal unseen =
                    new Proposal(EngineFixture.position(9), EngineFixture.BEGIN + 9, null, List.of(retirement));
            members.first.engine().apply(unseen);
            members.second.engine().apply(unseen);
            assertTrue(members.first.keys().get(0).active());

            assertTrue(members.first.checkpoint().isSignedBy(prepared.key()));
        }
    }

    @Test
    void manyWritesMayBeInProgress() throws Exception {
        try (TwoMembers members = new TwoMembers()) {
            List<CompletableFuture<Commit>> commits = new ArrayList<>();
            for (int i = 0; i < 2000; i++) {
                BlockDb db = i % 3 == 0 ? members.second : members.first;
                commits.add(db.writeAsync(new WriteBatch().put(Ask.bytes("k" + i), Ask.bytes("v"))));
            }
            for (CompletableFuture<Commit> commit : commits) {
                assertFalse(CommitFixture.get(commit).existing());
            }
            members.assertIdentical();
        }
    }

    @Test
    void closingWaitsForWritesInProgress() throws Exception {
        List<CompletableFuture<Commit>> commits = new ArrayList<>();
        try (TwoMembers members = new TwoMembers()) {
            for (int i = 0; i < 200; i++) {
                commits.add(members.first.writeAsync(new WriteBatch().put(Ask.bytes("k" + i), Ask.bytes("v"))));
            }
        }
        for (CompletableFuture<Commit> commit : commits) {
            assertFalse(CommitFixture.get(commit).existing());
        }
    }
}
