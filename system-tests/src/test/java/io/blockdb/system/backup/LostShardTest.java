package io.blockdb.system.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.cli.fixtures.Site;
import io.blockdb.client.Batch;
import io.blockdb.client.BlockDbClient;
import io.blockdb.client.Key;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.proof.ShardLayout;
import io.blockdb.testing.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** All copies of shard 1 are lost. The operator runs the commands of the recipe in docs/operate/shards.md. */
@Tag("gate")
final class LostShardTest {
    private static final int KEYS = 6;

    @TempDir
    private Path temp;

    @Test
    void theShardComesBackAndSignsWithANewKey() throws Exception {
        recover(false);
    }

    @Test
    @Tag("full")
    void theShardComesBackAndSignsWithItsSavedKey() throws Exception {
        recover(true);
    }

    @Test
    @Tag("full")
    void theShardGetsTheDefinitionsThatItHasLost() throws Exception {
        try (Site site = new Site(temp, 2)) {
            site.start(List.of("a"), Map.of("database.backup_dir", site.path("backups")));
            String url = site.url("a");
            site.run("--url", url, "backup", "nightly");
            site.run("--url", url, "table", "create", "people", "--policy", "versioned", "--erasable");
            site.run("--url", url, "index", "create", "people", "town", "--field", "town");
            site.run("--url", url, "hold", "place", "case-17", "--table", "people", "--reason", "court order");
            IntStream.range(0, KEYS).forEach(i -> site.run("--url", url, "put", "k" + i, "{}", "--table", "people"));
            loseAndRestoreShard(site);
            site.run("--url", url, "key", "rotate", "--lost");
            assertTrue(lostTransactions(site).contains("put 'people' in table _tables"));

            for (int i = 0; i < KEYS; i++) {
                site.run("--url", url, "put", "k" + i, "{\"town\":1}", "--table", "people");
                site.run("--url", url, "put", "k" + i, "{\"town\":2}", "--table", "people");
                String refusal = site.post(
                        "a",
                        "/api/v1/erase/revisions",
                        "{\"table\":\"people\",\"key\":\"k" + i + "\",\"revisions\":\"all\",\"reason\":\"asked\"}");
                assertTrue(refusal.contains("case-17"), refusal);
            }
            site.run("--url", url, "verify");
        }
    }

    private void recover(boolean keysSaved) throws Exception {
        String recipe = Files.readString(Path.of("../docs/operate/shards.md"))
                .split("## If all replicas of a shard are lost", 2)[1];
        try (Site site = new Site(temp, 3)) {
            site.start(List.of("a"), Map.of("database.backup_dir", site.path("backups")));
            write(site, keys("old", KEYS));
            String url = site.url("a");
            String oldReceipt = site.save("old", site.eventually("--url", url, "receipt", "old-0"));
            site.run("-d", site.path("a"), "key", "save", site.path("saved-keys"));
            site.run("--url", url, "backup", "nightly");
            // The first key chooses the home. Shard 0 knows nothing of the last two, and must not call them aborted.
            Map<String, List<String>> torn = new LinkedHashMap<>();
            for (List<Integer> shards : List.of(List.of(0, 1, 1), List.of(1, 0, 2), List.of(1, 2), List.of(2, 1))) {
                List<String> keys = keysIn(site, "torn" + torn.size(), shards);
                torn.put(write(site, keys), keys);
            }
            site.run("--url", url, "export"); // All parts are written afterwards.
            loseAndRestoreShard(site);
            site.follow(
                    recipe,
                    keysSaved ? "key load FOLDER" : "key rotate --lost",
                    Map.of("DIR", site.path("c"), "FOLDER", site.path("saved-keys"), "URL", url));
            String trusted = site.save("new.vkey", site.follow(recipe, "URL key list", Map.of("URL", url)));

            site.run("check", oldReceipt, "--key", trusted);
            write(site, keys("new", KEYS));
            for (int i = 0; i < KEYS; i++) {
                for (String key : List.of("old-" + i, "new-" + i)) {
                    site.run(
                            "check", site.save("new", site.eventually("--url", url, "receipt", key)), "--key", trusted);
                }
            }
            checkLostTransactions(site, torn);
        }
    }

    /** Ends with step 3 of the recipe. */
    private static void loseAndRestoreShard(Site site) throws Exception {
        site.stop();
        loseShard(Path.of(site.path("a")));
        site.run("-d", site.path("a"), "cluster", "recover", "--yes");
        site.run("-d", site.path("c"), "restore", site.path("backups/nightly"));
        site.start(List.of("a", "c"), Map.of());
    }

    private static String lostTransactions(Site site) throws IOException {
        return Files.readString(Path.of(site.path("a"), "raft/LOST_TRANSACTIONS"));
    }

    /** As in a larger cluster, where a member holds only some shards. */
    static void loseShard(Path member) throws IOException {
        List<Path> lost = new ArrayList<>(List.of(member.resolve("shards/1"), member.resolve("raft/shard-1")));
        try (Stream<Path> groups = Files.list(member.resolve("raft/groups"))) {
            groups.filter(group -> group.toString().endsWith("0001")).forEach(lost::add);
        }
        for (Path directory : lost) {
            Directories.delete(directory);
        }
    }

    private static List<String> keys(String prefix, int count) {
        return IntStream.range(0, count).mapToObj(i -> prefix + "-" + i).toList();
    }

    /** A key for each of some shards. */
    private static List<String> keysIn(Site site, String prefix, List<Integer> shards) throws IOException {
        List<String> keys = new ArrayList<>();
        try (BlockDb first =
                BlockDb.open(Path.of(site.path("a")), Options.defaults().withReadOnly(true))) {
            ShardLayout layout = first.shard().layout();
            for (String key : keys(prefix, 1000)) {
                if (keys.size() < shards.size()
                        && layout.shardOf(TableName.DEFAULT, key.getBytes(UTF_8)) == shards.get(keys.size())) {
                    keys.add(key);
                }
            }
        }
        return keys;
    }

    /** Writes a batch, and returns its transaction. */
    private static String write(Site site, List<String> keys) {
        Batch batch = new Batch();
        keys.forEach(key -> batch.put(Key.of(key), "1"));
        try (BlockDbClient client = BlockDbClient.builder(site.url("a")).build()) {
            return client.write(batch).transaction();
        }
    }

    /** @param torn its keys, by the id of a transaction */
    private static void checkLostTransactions(Site site, Map<String, List<String>> torn) throws IOException {
        String file = lostTransactions(site);
        assertTrue(file.contains("missing in shard 1: the commit"), file);
        assertTrue(file.contains("missing in shard 1: 2 writes"), file);
        for (String entry : file.split("\n(?! )", -1)) {
            String id = entry.lines().findFirst().orElse("");
            List<String> keys = torn.remove(id);
            if (keys == null) {
                assertEquals("", entry, file);
                continue;
            }
            for (String key : keys) {
                assertEquals(
                        site.attempt("--url", site.url("a"), "get", key).exit() == 0,
                        entry.matches("(?s).*survived in shard [02]: put '" + key + "' in table default, sequence .*"),
                        key + " in " + entry);
            }
            assertTrue(entry.contains("missing in shard 1: "), entry);
            for (String member : List.of("a", "c")) {
                String state = site.get(member, "/api/v1/tx/" + id);
                assertTrue(state.contains("\"state\":\"committed\""), state);
            }
        }
        assertEquals(Map.of(), torn, file);
    }
}
