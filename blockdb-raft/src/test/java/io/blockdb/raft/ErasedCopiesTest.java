package io.blockdb.raft;

import static io.blockdb.raft.Members.bytes;
import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Commit;
import io.blockdb.db.TablePolicy;
import io.blockdb.raft.erasure.MemberErasure;
import io.blockdb.testing.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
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
}
