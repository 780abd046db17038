package io.blockdb.raft;

import static io.blockdb.raft.Members.bytes;
import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Commit;
import io.blockdb.db.Engine;
import io.blockdb.db.ErasedException;
import io.blockdb.db.TablePolicy;
import io.blockdb.ledger.LedgerCursor;
import io.blockdb.raft.calls.MemberChannels;
import io.blockdb.raft.calls.RecipientId;
import io.blockdb.raft.catchup.BlockTransfer;
import io.blockdb.raft.erasure.MemberErasure;
import io.blockdb.testing.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(180)
class ErasedCopiesTest {
    private static final TableName PEOPLE = TableName.of("people");
    private static final String SECRET = "Ada, 12 Long Street";

    @Test
    @Tag("full")
    void anErasureRemovesTheValueFromEveryCopyOfALog(@TempDir Path root) throws IOException {
        try (Members members = Members.formed(root)) {
            BlockDb database = members.database("a");
            database.createTable(PEOPLE, TablePolicy.VERSIONED, true);
            long sequence = members.database("c")
                    .put(PEOPLE, bytes("ada"), bytes(SECRET))
                    .sequence();
            members.stop("c");
            Path raft = members.directory("c").resolve("raft");
            assertNotEquals(List.of(), Directories.filesWith(raft, SECRET));
            // Older releases have left such copies.
            for (String copy : List.of("torn-1-log", "log-behind-ledger-1")) {
                Files.writeString(raft.resolve(copy), SECRET);
            }
            members.drawPort("c");
            members.start("c");
            members.awaitSettled();

            Commit erasure = database.erase(PEOPLE, bytes("ada"), sequence, "request 17", "");
            awaitErased(members.member("a"), erasure);

            assertEquals(List.of(), Directories.filesWith(root, SECRET));

            // A member that has restarted does not know where in the log the erasure was.
            database.put(bytes("later"), bytes("v"));
            members.member("b").awaitCurrent().join();
            members.stop("b");
            members.start("b");
            members.awaitSettled();
            awaitErased(members.member("b"), erasure);
        }
    }

    private static void awaitErased(RaftMember asked, Commit erasure) {
        await(
                "it is erased everywhere",
                () -> asked.awaitErased(erasure, Duration.ofSeconds(1)).stream().allMatch(MemberErasure::done));
    }

    /** Member c has stopped during a block transfer, after a block without its erased value and before the erasure. */
    @Nested
    @Tag("full")
    class InterruptedTransfer {
        private Members members;
        private long sequence;

        /** The height of the block that lacks the value. */
        private long height;

        @BeforeEach
        void eraseWhileAMemberIsDown(@TempDir Path root) throws IOException {
            members = Members.formed(root);
            members.makeLeader("a");
            members.stop("c");
            BlockDb leader = members.database("a");
            leader.createTable(PEOPLE, TablePolicy.VERSIONED, true);
            var put = leader.put(PEOPLE, bytes("ada"), bytes("12 Long Street"));
            sequence = put.sequence();
            height = put.height();
            leader.erase(PEOPLE, bytes("ada"), sequence, "request 17", "");
        }

        @AfterEach
        void stop() throws IOException {
            members.close();
        }

        @Test
        void aMemberResumesItsSnapshotInstallation() throws IOException {
            copyUpTo(members.directory("c"), height + 1);
            Files.createFile(members.directory("c").resolve("raft/FETCHING"));
            members.stop("b");
            members.stop("a");
            for (int restart = 0; restart < 2; restart++) {
                members.start("c");
                assertEquals(height, members.member("c").openDatabase().engine().publishedBlocks());
                members.stop("c");
            }
            members.start("a");
            members.start("b");
            members.leader();
            members.start("c");
            assertCaughtUp("c");
        }

        @Test
        void aNewMemberResumesItsCopy() throws IOException {
            members.start("c");
            members.drawPort("d");
            copyUpTo(members.directory("d"), height + 1);
            members.start(members.config("d", members.peersOf("d"), true));
            assertCaughtUp("d");
        }

        /** Release 0.6.0 finishes a transfer, and leaves the marker that it does not know. */
        @Test
        void aMarkerWithoutATransferHidesNothing() throws IOException {
            copyUpTo(members.directory("c"), members.head("a").blocks());
            members.start("c");
            assertCaughtUp("c");
        }

        @Test
        void aTransferFailsIfItsSourceLacksTheErasureToo(@TempDir Path copy) throws IOException {
            copyUpTo(copy, height + 1);
            copyUpTo(members.directory("c"), height + 1);
            Files.createFile(members.directory("c").resolve("raft/FETCHING"));
            members.stop("b");
            members.stop("a");
            members.start("c");
            try (BlockDb db = BlockDb.openMember(copy, Members.OPTIONS);
                    MemberChannels channels = new MemberChannels(null, shard -> RecipientId.UNKNOWN)) {
                await(
                        "the transfer names the missing value",
                        () -> assertThrows(
                                        IOException.class,
                                        () -> BlockTransfer.fetch(
                                                channels, members.address("c"), List.of(), db.engine(), 0))
                                .toString()
                                .contains("lacks the value of sequence " + sequence));
            }
        }

        private void copyUpTo(Path directory, long end) throws IOException {
            try (BlockDb db = BlockDb.openMember(directory, Members.OPTIONS)) {
                Engine engine = db.engine();
                try (LedgerCursor cursor = members.database("a").engine().blocksFrom(BlockTransfer.blocks(engine))) {
                    while (BlockTransfer.blocks(engine) < end) {
                        engine.appendCopied(Objects.requireNonNull(cursor.next()));
                    }
                }
            }
            assertTrue(Files.exists(directory.resolve("index/COPYING")));
        }

        private void assertCaughtUp(String name) throws IOException {
            members.awaitSettled();
            members.member(name).awaitCurrent().join();
            assertThrows(ErasedException.class, () -> members.database(name).get(PEOPLE, bytes("ada")));
            assertFalse(Files.exists(members.directory(name).resolve("index/COPYING")));
            members.assertIdentical();
        }
    }
}
