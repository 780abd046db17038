package io.blockdb.raft;

import static io.blockdb.raft.Members.bytes;
import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.WriteBatch;
import io.blockdb.proof.ShardLayout;
import io.blockdb.raft.group.MemberConfig;
import io.blockdb.raft.group.ShardSettings;
import io.blockdb.service.WriteResult;
import io.blockdb.shards.ShardedStore;
import io.blockdb.shards.Shards;
import io.blockdb.shards.StalledWork;
import io.blockdb.testing.Together;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Two members, of which only one holds shard 1. */
@Tag("gate")
class RemoteThrottleTest {
    private final List<ShardedMember> servers = new ArrayList<>();
    private final List<ShardedStore> stores = new ArrayList<>();
    private final StalledWork work = new StalledWork();

    @AfterEach
    void stop() throws IOException {
        work.catchUp();
        Together.close(servers);
    }

    @Test
    void aTransactionWaitsForTheThrottleOfAnotherMember(@TempDir Path root) throws IOException {
        form(new Members(root, "a", "b"));
        await("only one member holds shard 1", () -> servers.stream().anyMatch(server -> server.held(1) == null));
        int stranger = servers.get(0).held(1) == null ? 0 : 1;
        ShardedMember holder = servers.get(1 - stranger);
        ShardLayout layout = holder.layout();
        work.stall(database(holder, 1), put(new WriteBatch(), layout, 1, "other"));

        WriteBatch both = put(put(new WriteBatch(), layout, 1, "debit"), layout, 0, "credit");
        CompletableFuture<WriteResult> write = stores.get(stranger).write(both, Runnable::run);
        await("the write waits or has ended", () -> write.isDone() || aCallWaitsForTheThrottle());
        assertFalse(write.isDone());
        BlockDb first = database(holder, 0);
        assertEquals(List.of(), first.shard().open(first.snapshot()));

        work.catchUp();
        assertNotNull(write.join().transaction());
    }

    private void form(Members members) throws IOException {
        for (String name : List.of("a", "b")) {
            MemberConfig config = members.config(name, members.peersOf(name), false);
            ShardedMember server = new ShardedMember(config, new ShardSettings(2, 1, 0, 2));
            server.start();
            servers.add(server);
            Shards shards = new Shards(server, config);
            stores.add(new ShardedStore(() -> shards, shard -> () -> database(server, shard)));
        }
        for (ShardedMember server : servers) {
            await(server::notReadyReason, String::isEmpty);
        }
    }

    private static WriteBatch put(WriteBatch batch, ShardLayout layout, int shard, String name) {
        byte[] key = IntStream.iterate(0, i -> i + 1)
                .mapToObj(i -> bytes(name + i))
                .filter(each -> layout.shardOf(TableName.DEFAULT, each) == shard)
                .findFirst()
                .orElseThrow();
        return batch.put(TableName.DEFAULT, key, bytes("v"));
    }

    private static boolean aCallWaitsForTheThrottle() {
        return Thread.getAllStackTraces().values().stream()
                .flatMap(Arrays::stream)
                .anyMatch(frame -> frame.getClassName().endsWith(".LocalParticipant")
                        && frame.getMethodName().equals("admit"));
    }

    private static BlockDb database(ShardedMember server, int shard) {
        return Objects.requireNonNull(server.held(shard)).openDatabase();
    }
}
