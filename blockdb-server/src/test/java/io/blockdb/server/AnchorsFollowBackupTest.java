package io.blockdb.server;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTimeout;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.LedgerId;
import io.blockdb.bucket.Buckets;
import io.blockdb.db.BackupEncryption;
import io.blockdb.db.ContinuousBackup;
import io.blockdb.db.copies.BackupEnd;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.GrowthProof;
import io.blockdb.server.Machine.Answer;
import io.blockdb.server.anchors.Hook;
import io.blockdb.server.http.fixtures.WitnessServer;
import io.blockdb.testing.Ports;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Anchors get only what a restore would bring back, unless somebody asks for more. */
class AnchorsFollowBackupTest {
    /** Sooner than a checkpoint would urge the backup, or stop waiting for it. */
    private static final Duration AT_ONCE = Duration.ofSeconds(25);

    @TempDir
    Path root;

    private Map<String, String> settings(Hook hook, String uploadInterval) {
        return new HashMap<>(Map.of(
                "anchors.interval",
                "100ms",
                "anchors.webhook",
                hook.url(),
                "backup.url",
                root.resolve("bucket").toString(),
                "backup.interval",
                uploadInterval));
    }

    private static void put(Machine server, String key) throws Exception {
        await(() -> server.send("POST", "/api/v1/put", "{'key':'" + key + "','value':'v'}"), Answer::succeeded);
    }

    /** Checks that the backup has all that the hook has got, and returns whether the reverse holds too. */
    private boolean anchorsEqualBackup(Hook hook) throws Exception {
        List<GrowthProof> received = List.copyOf(hook.received);
        BackupEnd end = ContinuousBackup.endOf(
                Buckets.open(root.resolve("bucket").toString(), Map.of()), BackupEncryption.NONE);
        if (end.shards().stream().anyMatch(shard -> shard.ledger() == null)) {
            return false; // The first upload may come before a new replica can sign.
        }
        Map<LedgerId, Long> backedUp = new HashMap<>();
        end.shards().forEach(shard -> backedUp.put(Objects.requireNonNull(shard.ledger()), shard.blocks()));
        Map<LedgerId, Long> anchored = new HashMap<>();
        for (GrowthProof proof : received) {
            Checkpoint sent = Checkpoint.parse(Objects.requireNonNull(proof.checkpoint()));
            assertTrue(sent.treeSize() <= backedUp.getOrDefault(sent.origin().ledgerId(), 0L), sent::note);
            anchored.merge(sent.origin().ledgerId(), sent.treeSize(), Math::max);
        }
        return !anchored.isEmpty() && anchored.equals(backedUp);
    }

    private static void assertWitnessedAtOnce(Machine server, String key) throws Exception {
        put(server, key);
        assertTimeout(
                AT_ONCE,
                () -> await(() -> server.get("/api/v1/receipt/" + key + "?witnessed=true"), Answer::succeeded));
    }

    @Test
    @Tag("gate")
    void aCheckpointWaitsForTheUploadAtTheStop() throws Exception {
        try (Hook hook = new Hook()) {
            try (Machine server = new Machine("alone", root.resolve("data"), Ports.reserve(), false)) {
                server.start(settings(hook, "5m"));
                await("the first block is anchored", () -> anchorsEqualBackup(hook));
                put(server, "last");
                await(() -> server.get("/health"), health -> Long.parseLong(health.field("age_seconds")) >= 2);
                assertEquals(1, hook.received.size());
            }
            assertEquals(2, hook.received.size());
            assertTrue(anchorsEqualBackup(hook));
        }
    }

    @Test
    @Tag("full")
    void eachShardFollowsTheBackupAndNoCallerWaitsWhenItFails() throws Exception {
        try (Hook hook = new Hook();
                WitnessServer witness = new WitnessServer(root.resolve("witness"));
                Machines cluster = new Machines(root, 2, false)) {
            cluster.settings.putAll(witness.settingsOfALog());
            cluster.settings.putAll(settings(hook, "2s"));
            cluster.form();
            Machine first = cluster.members.get(0);
            witness.register(first.get("/api/v1/ledger/submission-keys").body());
            await(
                    () -> first.get("/cluster/status"),
                    status -> Set.copyOf(status.fields("leader")).size() == 2);
            int before = hook.received.size();
            for (int i = 0; i < 8; i++) {
                put(first, "key" + i);
            }
            assertTimeout(
                    AT_ONCE,
                    () -> await(
                            "both shards are anchored",
                            () -> anchorsEqualBackup(hook) && hook.received.size() >= before + 2));

            Files.move(root.resolve("bucket/steps"), root.resolve("steps"));
            Files.writeString(root.resolve("bucket/steps"), "a file is in the way");
            for (Machine member : cluster.members) {
                assertWitnessedAtOnce(member, member.name);
            }
        }
    }
}
