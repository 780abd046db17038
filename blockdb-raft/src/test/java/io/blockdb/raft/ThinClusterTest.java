package io.blockdb.raft;

import static io.blockdb.raft.Members.bytes;
import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.ErasedException;
import io.blockdb.db.TablePolicy;
import io.blockdb.testing.Directories;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Members fetch blocks from segments that no longer have the bytes of erased values. */
@Tag("soak")
class ThinClusterTest {
    private static final TableName VISITS = TableName.of("visits");
    private static final TableName PEOPLE = TableName.of("people");
    private static final String SECRET = "Ada, 12 Long Street";
    private static final int VALUES = 12;
    private static final int VALUE_BYTES = 500_000;

    private final Random random = Seed.random();

    @Test
    void aLaggingAndANewMemberCatchUpFromThinSegmentsAndBecomeThin(@TempDir Path root) throws IOException {
        try (Members members = Members.formed(root)) {
            members.awaitSettled();
            BlockDb db = members.database("a");
            db.createTable(VISITS, TablePolicy.VERSIONED, true);
            db.createTable(PEOPLE, TablePolicy.VERSIONED, true);
            db.retention().placeHold("all", VISITS, new byte[0], "until all is written", "");
            db.retention().eraseAfter(VISITS, Duration.ofSeconds(1), "");
            write(members.database("c"), 0, VALUES / 2);
            members.stop("c");
            long secret = db.put(PEOPLE, bytes("ada"), bytes(SECRET)).sequence();
            write(db, VALUES / 2, VALUES);
            db.retention().releaseHold("all", "", "");
            for (String name : List.of("a", "b")) {
                awaitThin(members, name);
                members.purgeLog(name);
            }

            members.start("c");
            awaitThin(members, "c");
            members.drawPort("d");
            members.start(members.config("d", members.peersOf("d"), true));
            awaitThin(members, "d");
            members.awaitSettled();

            members.database("d").erase(PEOPLE, bytes("ada"), secret, "asked", "");
            members.assertIdentical();
            for (String name : members.running.keySet()) {
                assertValues(members.database(name));
            }
        }
        for (String name : List.of("a", "b", "c", "d")) {
            assertEquals(List.of(), Directories.filesWith(root.resolve(name).resolve("ledger"), SECRET));
        }
    }

    private void write(BlockDb db, int from, int to) throws IOException {
        for (int i = from; i < to; i++) {
            byte[] value = new byte[VALUE_BYTES];
            random.nextBytes(value);
            db.put(VISITS, bytes("key-" + i), value);
            db.put(PEOPLE, bytes("key-" + i), bytes("kept-" + i));
        }
    }

    private static void awaitThin(Members members, String name) {
        BlockDb db = members.database(name);
        members.member(name).awaitCurrent().join();
        await(name + " has freed the space", () -> db.stats().ledgerBytes() < VALUES * VALUE_BYTES / 5);
    }

    private static void assertValues(BlockDb db) throws IOException {
        for (int i = 0; i < VALUES; i++) {
            byte[] key = bytes("key-" + i);
            assertThrows(ErasedException.class, () -> db.get(VISITS, key));
            assertArrayEquals(bytes("kept-" + i), db.get(PEOPLE, key));
        }
    }
}
