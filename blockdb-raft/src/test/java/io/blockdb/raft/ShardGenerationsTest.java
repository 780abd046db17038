package io.blockdb.raft;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.blockdb.base.TableName;
import io.blockdb.db.MemberFiles;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.format.MemberList;
import io.blockdb.raft.group.ShardSettings;
import io.blockdb.testing.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Two generations with shards meet. Each has one server, and only shard 1 tells them apart. */
@Timeout(180)
@Tag("full")
class ShardGenerationsTest {
    private static ShardedMember start(Members members) throws IOException {
        ShardedMember server = new ShardedMember(members.config("a", List.of(), false), new ShardSettings(2, 3, 0));
        server.start();
        await("it serves", () -> server.serving(0) != null && server.serving(1) != null);
        return server;
    }

    private static RaftMember replica(ShardedMember server, int shard) {
        return Objects.requireNonNull(server.held(shard));
    }

    private static void writeToShardOne(ShardedMember server, String table) throws IOException {
        replica(server, 1).database().createTable(TableName.of(table), TablePolicy.VERSIONED, false);
    }

    @Test
    void aRecoveryFormsNoShardFromTwoHistories(@TempDir Path root) throws IOException {
        Members members = new Members(root.resolve("original"), "a", "b");
        Members copy = new Members(root.resolve("copy"), "a");
        start(members).close();
        Files.createDirectories(copy.root);
        Directories.copy(members.directory("a"), copy.directory("a"));
        MemberFiles.request(copy.directory("a"), MemberFiles.Recovery.ALONE);
        for (Members side : List.of(members, copy)) {
            try (ShardedMember server = start(side)) {
                writeToShardOne(server, side.root.getFileName().toString());
            }
        }
        Directories.delete(copy.directory("a").resolve("raft"));
        Files.move(copy.directory("a"), members.directory("b"));
        MemberFiles.request(members.directory("a"), MemberFiles.Recovery.TOGETHER);

        List<String> peers = List.of(members.address("a"), members.address("b"));
        ShardSettings shards = new ShardSettings(2, 3, 0);
        try (ShardedMember a = new ShardedMember(members.config("a", peers, false), shards);
                ShardedMember b = new ShardedMember(members.config("b", peers, false), shards)) {
            a.start();
            b.start();
            String refusal =
                    "hold two histories of ledger " + replica(a, 1).engine().ledgerId();
            await("one refuses", () -> (replica(a, 0).problem() + replica(b, 0).problem()).contains(refusal));
            assertNull(replica(a, 1).group().id());
            assertNull(replica(b, 1).group().id());
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theOlderGenerationPausesUntilAllShardsAreCompared(boolean hasWritten, @TempDir Path root) throws IOException {
        Members original = new Members(root.resolve("original"), "a");
        Members copy = new Members(root.resolve("copy"), "a");
        start(original).close();
        Files.createDirectories(copy.root);
        Directories.copy(original.directory("a"), copy.directory("a"));
        Files.deleteIfExists(copy.directory("a").resolve(MemberList.FILE_NAME));
        MemberFiles.request(copy.directory("a"), MemberFiles.Recovery.ALONE);
        try (ShardedMember newer = start(copy);
                ShardedMember older = start(original)) {
            writeToShardOne(newer, "new");
            if (hasWritten) {
                writeToShardOne(older, "old");
            }
            RaftMember first = replica(older, 0);
            replica(older, 1).group().suspend();

            first.host().generations.watch(List.of(copy.address("a")));
            await("the older one pauses", () -> first.problem().contains("pauses until all shards"));
            assertNull(first.failure());
            assertEquals("", replica(newer, 0).waitingFor());

            replica(older, 1).group().resume();
            if (hasWritten) {
                for (ShardedMember side : List.of(older, newer)) {
                    await("both wait", () -> replica(side, 0).problem().contains("until you choose"));
                }
            } else {
                await("the older one stops", () -> first.failure() != null);
                writeToShardOne(newer, "after");
            }
        }
    }
}
