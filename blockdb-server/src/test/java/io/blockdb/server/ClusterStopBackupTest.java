package io.blockdb.server;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.bucket.Buckets;
import io.blockdb.db.ContinuousBackup;
import io.blockdb.db.Options;
import io.blockdb.server.Machine.Answer;
import io.blockdb.testing.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Real members stop while clients write. {@code BackupSimulationTest} tries many more orders on a model of Raft. */
class ClusterStopBackupTest {
    @TempDir
    Path root;

    private final List<String> acknowledged = new ArrayList<>();

    private Path backup() {
        return root.resolve("backup");
    }

    /** Returns the members with the leader last. Only a stop causes another upload. */
    private List<Machine> form(Machines cluster) throws Exception {
        cluster.settings.putAll(Map.of("backup.url", backup().toString(), "backup.interval", "5m"));
        cluster.form();
        Machine leader = await(
                () -> {
                    for (Machine member : cluster.members) {
                        if (member.get("/health").body().contains("\"backup\":{\"state\":\"active\"")) {
                            return member;
                        }
                    }
                    return null;
                },
                member -> member != null);
        await(() -> leader.send("POST", "/api/v1/tables", "{'name':'people','erasable':true}"), Answer::succeeded);
        List<Machine> order = new ArrayList<>(cluster.othersThan(leader));
        order.add(leader);
        return order;
    }

    /** Writes a batch, which with shards usually spans several. Returns whether it was acknowledged. */
    private boolean write(Machine member, int number) throws InterruptedException {
        String put = "{'type':'put','table':'people','key':'%s-%d','value':'value %1$s-%2$d.'}";
        String batch = "{'operations':[" + put.formatted("a", number) + "," + put.formatted("b", number) + "]}";
        boolean succeeded = member.send("POST", "/api/v1/batch", batch).succeeded();
        if (succeeded) {
            acknowledged.addAll(List.of("value a-" + number + ".", "value b-" + number + "."));
        }
        return succeeded;
    }

    private void assertBackupIsComplete() throws IOException {
        assertFalse(ContinuousBackup.verify(Buckets.open(backup().toString(), Map.of()), List.of(), (done, total) -> {})
                .unfinished());
        Path restored = root.resolve("restored");
        ContinuousBackup.restore(
                Buckets.open(backup().toString(), Map.of()),
                restored,
                Options.defaults(),
                List.of(),
                null,
                null,
                (done, total) -> {});
        List<String> missing = new ArrayList<>();
        for (String value : acknowledged) {
            if (Directories.filesWith(restored, value).isEmpty()) {
                missing.add(value);
            }
        }
        assertEquals(List.of(), missing);
    }

    @Test
    @Tag("gate")
    void theLastMemberUploadsWithoutAQuorum() throws Exception {
        stopWhileTheLastMemberWrites(1, true);
    }

    @ParameterizedTest
    @CsvSource({"1, false", "3, true", "3, false"})
    @Tag("full")
    void theLastMemberUploadsWithShardsAndInEitherStopOrder(int shards, boolean leaderLast) throws Exception {
        stopWhileTheLastMemberWrites(shards, leaderLast);
    }

    private void stopWhileTheLastMemberWrites(int shards, boolean leaderLast) throws Exception {
        ExecutorService client = Executors.newSingleThreadExecutor();
        try (Machines cluster = new Machines(root.resolve("disks"), shards, false)) {
            List<Machine> order = form(cluster);
            if (!leaderLast) {
                Collections.reverse(order);
            }
            Machine last = order.get(2);
            await(() -> write(last, 0), written -> written);
            assertTrue(order.get(0).stopsCleanly());
            await(() -> write(last, 1), written -> written);

            AtomicBoolean quorumLost = new AtomicBoolean();
            Future<?> writing = client.submit((Callable<?>) () -> {
                for (int number = 2; !quorumLost.get(); number++) {
                    write(last, number);
                }
                return null;
            });
            assertTrue(order.get(1).stopsCleanly());
            quorumLost.set(true);
            writing.get();
            assertTrue(last.stopsCleanly());
        } finally {
            client.shutdownNow();
        }
        assertBackupIsComplete();
    }

    @Test
    @Tag("full")
    void withoutTheBucketOnlyAMemberThatLeavesAMajorityBehindStopsCleanly() throws Exception {
        try (Machines cluster = new Machines(root.resolve("disks"), 1, false)) {
            cluster.settings.put("server.shutdown_timeout", "1s");
            List<Machine> order = form(cluster);
            Files.move(backup(), root.resolve("unmounted"));
            await(() -> write(order.get(0), 0), written -> written);
            assertTrue(order.get(0).stopsCleanly());
            assertFalse(order.get(1).stopsCleanly());
            assertFalse(order.get(2).stopsCleanly());
            assertFalse(Files.exists(backup()));

            cluster.start(order.get(2));
            assertFalse(order.get(2).stopsCleanly(), "a start without a quorum has made up for nothing");
            cluster.start(order.get(0));
            assertTrue(order.get(0).stopsCleanly());
        }
    }
}
