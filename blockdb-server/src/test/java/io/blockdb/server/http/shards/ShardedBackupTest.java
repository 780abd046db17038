package io.blockdb.server.http.shards;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.Restore;
import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.server.http.fixtures.RunningServer.Answer;
import io.blockdb.server.http.fixtures.ShardedServers;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A member backs up shards that it does not hold, while money moves between them. The backup becomes a cluster again. */
@Tag("full")
class ShardedBackupTest {
    private static final int SHARDS = 3;
    private static final int TOTAL = 1_000_000;

    @TempDir
    Path root;

    private final AtomicInteger transfers = new AtomicInteger();
    private final AtomicBoolean stopped = new AtomicBoolean();

    @Test
    void theRestoredClusterHasEveryTransferWholeAndSignsAgain() throws Exception {
        List<List<String>> pairs = new ArrayList<>();
        int acknowledged = 0;
        ExecutorService clients = Executors.newCachedThreadPool();
        try (ShardedServers cluster = new ShardedServers(
                root.resolve("first"),
                SHARDS,
                Map.of("database.backup_dir", root.resolve("backups").toString()))) {
            ok(cluster.member(0).post("/api/v1/tables", json("{'name':'accounts','policy':'versioned'}")));
            for (int shard = 0; shard < SHARDS; shard++) {
                pairs.add(List.of(
                        cluster.key("accounts", "from", shard), cluster.key("accounts", "to", (shard + 1) % SHARDS)));
                ok(move(cluster.member(0), pairs.get(shard), 0));
            }
            backup(cluster.member(0));
            cluster.growTo(4);
            RunningServer lacking = cluster.member(IntStream.range(0, 4)
                    .filter(member -> !cluster.holds(member, 1))
                    .findAny()
                    .orElseThrow());
            List<Future<?>> running = new ArrayList<>();
            pairs.forEach(pair -> running.add(clients.submit(() -> keepMoving(cluster.member(0), pair))));
            for (int round = 0; round < 2; round++) {
                int wanted = transfers.get() + 10;
                await("money moves", () -> transfers.get() >= wanted);
                acknowledged = transfers.get();
                String answer = backup(lacking).body();
                assertTrue(
                        answer.contains(json(
                                "{'shard':1,'ledger_id':'" + cluster.layout().ledger(1))),
                        answer);
            }
            stopped.set(true);
            for (Future<?> client : running) {
                client.get();
            }
        } finally {
            stopped.set(true);
            clients.shutdown();
        }
        restore(root.resolve("second/node0"));
        checkRestored(pairs, acknowledged);
    }

    private void restore(Path directory) throws IOException {
        Restore.restoreShards(
                        root.resolve("backups/all"), directory, Options.defaults(), List.of(), (done, total) -> {})
                .forEach(shard -> assertEquals(shard.blocks(), shard.checkpointSize()));
        for (int shard = 0; shard < SHARDS; shard++) {
            try (BlockDb db =
                    BlockDb.open(shard == 0 ? directory : directory.resolve("shards/" + shard), Options.defaults())) {
                db.replaceLostKey();
            }
        }
    }

    private void checkRestored(List<List<String>> pairs, int acknowledged) throws Exception {
        try (ShardedServers cluster = new ShardedServers(root.resolve("second"), SHARDS, Map.of())) {
            RunningServer server = cluster.member(0);
            int moved = 0;
            for (List<String> pair : pairs) {
                moved += balance(server, pair.get(1));
                assertEquals(TOTAL, balance(server, pair.get(0)) + balance(server, pair.get(1)));
                ok(move(server, pair, 0));
                ok(server.get("/api/v1/receipt/" + pair.get(0) + "?table=accounts"));
            }
            assertTrue(moved >= acknowledged, moved + " of " + acknowledged);
        }
    }

    private int keepMoving(RunningServer server, List<String> pair) throws IOException {
        int moved = 0;
        while (!stopped.get()) {
            if (move(server, pair, ++moved).status() < 300) {
                transfers.incrementAndGet();
            }
        }
        return moved;
    }

    private static Answer move(RunningServer server, List<String> pair, int moved) throws IOException {
        return server.post(
                "/api/v1/batch",
                json("{'operations':[{'table':'accounts','key':'%s','value':'%s'},{'table':'accounts','key':'%s','value':'%s'}]}")
                        .formatted(pair.get(0), TOTAL - moved, pair.get(1), moved));
    }

    private static int balance(RunningServer server, String key) throws IOException {
        return Integer.parseInt(ok(server.get("/api/v1/get/" + key + "?table=accounts&raw=true"))
                .body());
    }

    private static Answer backup(RunningServer server) throws IOException {
        return ok(server.post("/api/v1/backup", json("{'name':'all'}")));
    }

    private static String json(String text) {
        return text.replace('\'', '"');
    }

    private static Answer ok(Answer answer) {
        assertTrue(answer.status() < 300, answer.body());
        return answer;
    }
}
