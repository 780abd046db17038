package io.blockdb.system.backup;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.cli.fixtures.Site;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * All servers are lost. An operator restores the continuous backup, and runs only the commands that the messages advise.
 * Afterwards an old receipt checks, and so does a new one wherever writing is allowed.
 */
@Tag("gate")
final class DisasterTest {
    /** With so many, each of two shards has one. */
    private static final int RECORDS = 6;

    private static final Map<Setup, Original> ORIGINALS = new EnumMap<>(Setup.class);

    @TempDir
    private static Path past;

    @TempDir
    private Path temp;

    enum Setup {
        ALONE(1, "a"),
        CLUSTER(1, "a", "b", "c"),
        SHARDS(2, "a"),
        CLUSTER_WITH_SHARDS(2, "a", "b", "c");

        final int shards;

        @SuppressWarnings("ImmutableEnumChecker") // List.of is immutable.
        final List<String> members;

        Setup(int shards, String... members) {
            this.shards = shards;
            this.members = List.of(members);
        }
    }

    enum Keys {
        SAVED,
        LOST,
        FOUND_LATER
    }

    enum Until {
        END,
        PAST
    }

    /**
     * What is left of a database.
     *
     * @param receipts those of the records {@code old-N}
     * @param time after these records, and before the record {@code late}
     */
    private record Original(String backup, String publicKeys, String privateKeys, List<String> receipts, String time) {}

    @ParameterizedTest(name = "{0}, keys {1}, to the {2}")
    @CsvSource({
        "ALONE,   SAVED,       END",
        "ALONE,   LOST,        PAST",
        "ALONE,   FOUND_LATER, END",
        "SHARDS,  SAVED,       PAST",
    })
    void proofsWorkAfterDisasterRecovery(Setup setup, Keys keys, Until until) throws Exception {
        recover(setup, keys, until);
    }

    @Tag("full")
    @ParameterizedTest(name = "{0}, keys {1}, to the {2}")
    @CsvSource({
        "ALONE,               SAVED,       PAST",
        "ALONE,               LOST,        END",
        "ALONE,               FOUND_LATER, PAST",
        "CLUSTER,             SAVED,       END",
        "CLUSTER,             SAVED,       PAST",
        "CLUSTER,             LOST,        END",
        "CLUSTER,             LOST,        PAST",
        "CLUSTER,             FOUND_LATER, END",
        "CLUSTER,             FOUND_LATER, PAST",
        "SHARDS,              SAVED,       END",
        "SHARDS,              LOST,        END",
        "SHARDS,              LOST,        PAST",
        "SHARDS,              FOUND_LATER, END",
        "SHARDS,              FOUND_LATER, PAST",
        "CLUSTER_WITH_SHARDS, SAVED,       END",
        "CLUSTER_WITH_SHARDS, LOST,        PAST",
        "CLUSTER_WITH_SHARDS, FOUND_LATER, END",
    })
    void proofsWorkAfterTheOtherDisasters(Setup setup, Keys keys, Until until) throws Exception {
        recover(setup, keys, until);
    }

    private void recover(Setup setup, Keys keys, Until until) throws Exception {
        Original original = original(setup);
        try (Site site = new Site(temp.resolve("new site"), setup.shards)) {
            List<String> restore = new ArrayList<>(
                    List.of("-d", site.path("a"), "restore", original.backup, "--key", original.publicKeys));
            restore.addAll(until == Until.PAST ? List.of("--at", original.time) : List.of());
            String advice = site.run(restore.toArray(String[]::new)).err();
            assertEquals(setup.shards > 1, advice.contains("--shards " + setup.shards), advice);
            if (until == Until.PAST) {
                lookAtThePast(site, original, advice);
            }

            Map<String, String> saved = Map.of("FOLDER", original.privateKeys);
            boolean rotatesLater = advice.contains("first start the server");
            String trusted = original.publicKeys;
            if (keys == Keys.SAVED) {
                site.follow(advice, "key load FOLDER", saved);
            } else if (keys == Keys.LOST && !rotatesLater) {
                trusted = replaceKeys(site, advice);
            }
            site.start(setup.members, Map.of());
            IntStream.range(0, RECORDS).forEach(i -> site.eventually("--url", site.url("a"), "put", "new-" + i, "1"));
            if (keys == Keys.FOUND_LATER) {
                String health = awaitDegraded(site);
                assertTrue(health.contains("key load"), health);
                site.follow(advice, "key load FOLDER", saved);
            } else if (keys == Keys.LOST && rotatesLater) {
                String health = awaitDegraded(site);
                assertTrue(health.contains("key rotate --lost"), health);
                trusted = replaceKeys(site, advice);
            }

            assertEquals(
                    until == Until.END ? 0 : 1,
                    site.attempt("--url", site.url("a"), "get", "late").exit());
            for (String receipt : original.receipts) {
                site.run("check", receipt, "--key", trusted);
            }
            checkReceipts(site, "old-", trusted);
            checkReceipts(site, "new-", trusted);
        }
    }

    /** Ends by accepting the fork. */
    private static void lookAtThePast(Site site, Original original, String advice) throws Exception {
        site.start(List.of("a"), Map.of());
        String url = site.url("a");
        assertEquals(RECORDS, site.run("--url", url, "export").out().lines().count());
        checkReceipts(site, "old-", original.publicKeys);
        for (int i = 0; i < RECORDS; i++) {
            String refusal = site.post("a", "/api/v1/put", "{\"key\":\"new-" + i + "\",\"value\":\"1\"}");
            assertTrue(refusal.contains("would fork the ledger") && refusal.contains("PAST"), refusal);
        }
        site.stop();
        assertFalse(Files.exists(Path.of(site.path("a"), "raft")), "looking makes it no member");
        Matcher mark =
                Pattern.compile("which forks the ledger, delete (.*PAST)").matcher(advice);
        assertTrue(mark.find(), advice);
        Files.delete(Path.of(mark.group(1)));
    }

    private static String awaitDegraded(Site site) {
        return await(() -> site.get("a", "/health"), health -> health.contains("degraded") && health.contains("key"));
    }

    /** Returns the file that everybody gets. */
    private static String replaceKeys(Site site, String advice) throws IOException {
        Map<String, String> server = Map.of("URL", site.url("a"));
        site.follow(advice, "key rotate --lost", server);
        return site.save("new.vkey", site.follow(advice, " key list", server));
    }

    private static void checkReceipts(Site site, String prefix, String trusted) throws IOException {
        for (int i = 0; i < RECORDS; i++) {
            String receipt = site.save("receipt", site.eventually("--url", site.url("a"), "receipt", prefix + i));
            site.run("check", receipt, "--key", trusted);
        }
    }

    /** Runs a database as docs/operate/backup.md says, once for all its rows. */
    private static synchronized Original original(Setup setup) throws Exception {
        if (ORIGINALS.containsKey(setup)) {
            return ORIGINALS.get(setup);
        }
        try (Site site = new Site(past.resolve(setup.name()), setup.shards)) {
            String backup = site.path("continuous");
            site.start(setup.members, Map.of("backup.url", backup));
            String url = site.url("a");
            if (setup.members.size() > 1) {
                site.eventually("--url", url, "cluster", "health");
            }
            int keys = setup.shards * setup.members.size();
            await(
                    "all members have keys",
                    () -> site.run("--url", url, "key").out().lines().count() == keys);
            List<String> receipts = new ArrayList<>();
            for (int i = 0; i < RECORDS; i++) {
                site.eventually("--url", url, "put", "old-" + i, "1");
                receipts.add(site.save("old-" + i, site.eventually("--url", url, "receipt", "old-" + i)));
            }
            String publicKeys = site.save("blockdb.vkey", site.run("-d", site.path("a"), "key"));
            site.run("-d", site.path("a"), "key", "save", site.path("saved-keys"));
            Instant time = site.awaitUpload(setup.members);
            site.run("--url", url, "put", "late", "1");
            assertNotEquals(time, site.awaitUpload(setup.members));
            site.stop();
            site.run("backup", "verify", backup, "--key", publicKeys);
            ORIGINALS.put(setup, new Original(backup, publicKeys, site.path("saved-keys"), receipts, time.toString()));
            return ORIGINALS.get(setup);
        }
    }
}
