package io.blockdb.cli.verify;

import static io.blockdb.testing.Await.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.cli.fixtures.Site;
import io.blockdb.proof.ShardLayout;
import io.blockdb.service.Cut;
import io.blockdb.testing.Directories;
import io.blockdb.testing.lies.LyingProxy;
import io.blockdb.testing.lies.Responder;
import io.blockdb.testing.lies.RoundTrip.Reply;
import io.blockdb.testing.lies.RoundTrip.Request;
import java.net.URI;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What an operator sees and does when one of two shards is not as the other. */
@Tag("gate")
final class ShardDefinitionsTest {
    private static final String DIFFERENCE = "hold 'case-1' is in force in shard 0, but not in force in shard 1";

    @TempDir
    private Path temp;

    private static String keyIn(int shard) {
        return IntStream.iterate(0, i -> i + 1)
                .mapToObj(i -> "k" + i)
                .filter(key -> ShardLayout.shardOf(TableName.of("visits"), key.getBytes(UTF_8), 2) == shard)
                .findFirst()
                .orElseThrow();
    }

    private static String entry(int shard, String more) {
        return "{\"table\":\"visits\",\"key\":\"" + keyIn(shard) + "\"," + more + "}";
    }

    private static void assertHas(String part, String text) {
        assertTrue(text.contains(part), text);
    }

    /** In the directory {@code old}, shard 0 has lost the release of a hold, and a table. */
    private void loseChangesInShardZero(Site site) throws Exception {
        site.start(List.of("a"), Map.of("database.backup_dir", site.path("backups")));
        String url = site.url("a");
        site.run(
                "--url",
                url,
                "table",
                "create",
                "visits",
                "--policy",
                "versioned",
                "--erasable",
                "--erase-after",
                "1y");
        site.run("--url", url, "hold", "place", "case-1", "--table", "visits", "--reason", "court order");
        site.run("--url", url, "backup", "old");
        site.run("--url", url, "hold", "release", "case-1");
        site.run("--url", url, "table", "create", "people");
        site.run("--url", url, "backup", "new");
        site.stop();
        for (String name : List.of("old", "new")) {
            site.run("-d", site.path(name), "restore", site.path("backups/" + name));
        }
        Directories.delete(temp.resolve("old/shards/1"));
        Files.move(temp.resolve("new/shards/1"), temp.resolve("old/shards/1"));
    }

    @Test
    void theCheckpointOfADirectorySaysThatItCoversOneShard() throws Exception {
        try (Site site = new Site(temp, 2)) {
            site.start(List.of("a"), Map.of());
            site.eventually("--url", site.url("a"), "table", "create", "people");
            site.stop();
            assertHas(
                    "covers only shard 0",
                    site.run("-d", site.path("a"), "checkpoint").err());
        }
    }

    @Test
    void aDifferenceIsNamedEverywhereAndEndsWithTheRepeatedCommand() throws Exception {
        try (Site site = new Site(temp, 2)) {
            loseChangesInShardZero(site);
            assertHas("may only lag", site.run("-d", site.path("old"), "verify").err());

            site.start(List.of("old"), Map.of());
            String url = site.url("old");
            assertHas(DIFFERENCE, site.get("old", "/health"));
            assertHas(
                    "nothing was written, because the shards differ",
                    site.post("old", "/api/v1/put", entry(0, "\"value\":\"v\"")));
            site.run("--url", url, "put", keyIn(1), "v", "--table", "visits");
            String erasure = entry(1, "\"revisions\":\"all\",\"reason\":\"asked\"");
            assertHas(
                    "nothing was erased, because the shards differ",
                    site.post("old", "/api/v1/erase/revisions", erasure));
            await(() -> site.get("old", "/api/v1/get/people?table=_tables"), found -> found.contains("policy"));
            for (String[] verify : new String[][] {{"--url", url, "verify"}, {"-d", site.path("old"), "verify"}}) {
                await(
                        () -> site.attempt(verify),
                        result -> result.exit() != 0 && result.err().contains(DIFFERENCE));
            }

            site.run("--url", url, "hold", "release", "case-1");

            assertFalse(site.get("old", "/health").contains("case-1"));
            site.run("--url", url, "put", keyIn(0), "v", "--table", "visits");
            assertHas("\"success\":true", site.post("old", "/api/v1/erase/revisions", erasure));
            site.run("--url", url, "verify");

            String at = "?at=" + Cut.ofFirstShard(1, 2);
            assertHas("\"name\":\"default\"", site.get("old", "/api/v1/tables" + at));
            assertHas("can list only tables", site.get("old", "/api/v1/get/k" + at));
        }
    }

    @Test
    void noKeyIsRetiredWhileOneShardCannotRotate() throws Exception {
        try (Site site = new Site(temp, 2)) {
            site.start(List.of("a"), Map.of("database.backup_dir", site.path("backups")));
            site.run("--url", site.url("a"), "backup", "nightly");
            site.stop();
            String restored = site.path("restored");
            site.run("-d", site.path("a"), "key", "save", site.path("keys"));
            site.run("-d", restored, "restore", site.path("backups/nightly"));
            site.run("-d", restored, "key", "load", site.path("keys"));
            try (DirectoryStream<Path> files = Files.newDirectoryStream(Path.of(restored, "shards/1/keys"), "*.pem")) {
                for (Path key : files) {
                    Files.delete(key);
                }
            }

            CliHarness.Result refused = site.attempt("-d", restored, "key", "rotate");

            assertNotEquals(0, refused.exit());
            assertHas("no key was retired", refused.err());
            assertFalse(site.run("-d", restored, "key", "--output", "csv").out().contains(",retired,"));
            site.run("-d", restored, "key", "load", site.path("keys"));
            assertEquals(
                    site.run("-d", restored, "key", "prepare").out(),
                    site.run("-d", restored, "key", "rotate").out());
            assertHas(
                    ",retired,",
                    site.run("-d", restored, "key", "--output", "csv").out());
        }
    }

    @Test
    void aServerThatCannotPrepareAKeyRotatesAllShards() throws Exception {
        try (Site site = new Site(temp, 2)) {
            site.start(List.of("a"), Map.of());
            Responder server = Responder.at(URI.create(site.url("a")).getPort());
            Responder older = request -> {
                Reply reply = server.answer(new Request(
                        request.method(),
                        request.target(),
                        request.headers(),
                        request.body().replace("prepare", "PREPARE")));
                return new Reply(reply.status(), reply.headers(), reply.body().replace("PREPARE", "prepare"));
            };
            try (LyingProxy proxy = new LyingProxy(older)) {
                assertHas(
                        "cannot prepare",
                        site.attempt("--url", proxy.url(), "key", "prepare").err());
                assertEquals(
                        2,
                        site.run("--url", proxy.url(), "key", "rotate")
                                .out()
                                .lines()
                                .count());
            }
        }
    }
}
