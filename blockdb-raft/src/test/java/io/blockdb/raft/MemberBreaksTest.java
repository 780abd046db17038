package io.blockdb.raft;

import static io.blockdb.raft.Members.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.db.BackupOptions;
import io.blockdb.db.BlockDb;
import io.blockdb.db.MemberFiles;
import io.blockdb.db.Restore;
import io.blockdb.db.format.Break;
import io.blockdb.db.format.Break.Kind;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which ways back are breaks of a cluster, and that every member knows of them. */
@Timeout(180)
@Tag("gate")
class MemberBreaksTest {
    @TempDir
    private Path root;

    static List<Kind> kinds(Members members, String name) throws IOException {
        BlockDb database = members.database(name);
        members.member(name).awaitCurrent().join();
        return database.shard().breaks().all().stream().map(Break::kind).toList();
    }

    private void backUp(BlockDb database) throws IOException {
        database.backup(root.resolve("copy"), BackupOptions.DEFAULT, (done, total) -> {});
    }

    private void restore(Path directory) throws IOException {
        Restore.restore(root.resolve("copy"), directory, Members.OPTIONS, null, (done, total) -> {});
    }

    /** Without the private key, the members write no keys, so the break still waits. */
    @Test
    void theRecordingGapOfARestoreIsWrittenOnceEvenIfTheRestoredMemberIsDown() throws IOException {
        try (BlockDb original = BlockDb.open(root.resolve("original"), Members.OPTIONS)) {
            backUp(original);
        }
        try (Members members = new Members(root, "a", "b", "c")) {
            restore(members.directory("a"));
            members.startAll();
            members.stop("a");
            for (String name : List.of("b", "c")) {
                assertEquals(
                        1, members.database(name).shard().breaks().waiting().size());
            }

            members.database(members.follower()).retention().resume("ada");
            members.start("a");
            members.database("a").put(bytes("k"), bytes("v"));
            for (String name : members.ports.keySet()) {
                assertEquals(List.of(Kind.RESTORED, Kind.RESUMED), kinds(members, name));
                assertEquals(List.of(), members.database(name).shard().breaks().waiting());
            }
            assertTrue(members.database("a").verify((done, total, blocks) -> {}).valid());
        }
    }

    @Test
    void aRestoredMemberThatJoinsItsClusterHasLostNothing() throws IOException {
        try (Members members = Members.formed(root)) {
            members.awaitSettled();
            backUp(members.database("c"));
            members.stop("c");
            members.wipe("c");
            restore(members.directory("c"));
            members.start("c");
            members.database("c").put(bytes("k"), bytes("v"));
            assertEquals(List.of(), kinds(members, "c"));
            assertEquals(1, members.database("c").shard().level());
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void aRecoveryWithoutAMajorityWritesARecordingGap(int survivors) throws IOException {
        try (Members members = Members.formed(root)) {
            members.awaitSettled();
            List<String> names = List.of("a", "b", "c");
            for (String name : names) {
                members.stop(name);
            }
            for (String name : names.subList(0, survivors)) {
                MemberFiles.request(members.directory(name), MemberFiles.Recovery.TOGETHER);
            }
            for (String name : names.subList(survivors, names.size())) {
                members.wipe(name);
            }
            members.startAll();
            assertEquals(survivors == 1 ? List.of(Kind.RECOVERED) : List.of(), kinds(members, "c"));
        }
    }
}
