package io.blockdb.cli.backup;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.cli.fixtures.Site;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A backup copy lacks something that the operator expects. The messages say what, and their advice works. */
@Tag("gate")
final class RestoreAdviceTest {
    @TempDir
    private Path temp;

    private static void assertSays(int exit, String part, CliHarness.Result result) {
        assertEquals(exit, result.exit(), result.err());
        assertTrue(result.err().contains(part), result.err());
    }

    @Test
    void aKeyThatWasRetiredAfterTheBackupMustBeRetiredAgain() throws IOException {
        try (Site site = new Site(temp, 1)) {
            String books = site.path("books");
            site.run("-d", books, "put", "a", "1");
            String retired = site.save("retired.vkey", site.run("-d", books, "key"));
            site.run("-d", books, "key", "save", site.path("saved"));
            site.run("-d", books, "backup", site.path("before"));
            site.run("-d", books, "key", "rotate");
            site.run("-d", books, "backup", site.path("after"));
            String list = site.save("list", site.run("-d", books, "key", "list"));
            String lost = site.save("lost.note", site.run("-d", books, "checkpoint"));

            String trial = site.run(
                            "-d", site.path("trial"), "restore", site.path("after"), "--key", list, "--detached")
                    .err();
            assertFalse(trial.contains("retires a key") || trial.contains("repeat the erasures"), trial);

            String again = site.path("again");
            CliHarness.Result restore = site.run("-d", again, "restore", site.path("before"), "--key", list);
            assertSays(0, "end at height 1, but the key list retires a key at height 3", restore);
            assertSays(0, "repeat the erasures, legal holds, permission revocations and key rotations", restore);
            site.run("-d", again, "key", "load", site.path("saved"));
            site.run("-d", again, "key", "rotate");
            site.run("-d", again, "put", "b", "2", "--receipt", site.path("b.json"));
            site.run(
                    "check",
                    site.path("b.json"),
                    "--key",
                    site.save("new key list", site.run("-d", again, "key", "list")));
            assertEquals(
                    1,
                    site.attempt("check", site.path("b.json"), "--key", retired).exit());
            assertSays(1, "forked after a restore", site.attempt("-d", again, "prove-consistency", "--from", lost));
        }
    }

    @Test
    void aWriteToACopyIsRestoredAndNamed() throws IOException {
        try (Site site = new Site(temp, 1)) {
            site.run("-d", site.path("books"), "put", "a", "1");
            site.run("-d", site.path("books"), "backup", site.path("copy"));
            site.run("-d", site.path("copy"), "put", "b", "2");
            assertSays(0, "somebody has written", site.run("-d", site.path("again"), "restore", site.path("copy")));
            assertEquals("2\n", site.run("-d", site.path("again"), "get", "b").out());
            assertSays(1, "somebody has written", site.attempt("-d", site.path("books"), "backup", site.path("copy")));
        }
    }

    @Test
    void aDetachedRestoreRejectsOrWarnsOfTheProductionKey() throws IOException {
        try (Site site = new Site(temp, 1)) {
            String books = site.path("books");
            String trial = site.path("trial");
            site.run("-d", books, "put", "a", "1");
            String key = "saved/" + site.run("-d", books, "key").out().split("\\+", -1)[1] + ".pem";
            site.run("-d", books, "key", "save", site.path("saved"));
            site.run("-d", books, "backup", site.path("copy"));
            site.run("-d", trial, "restore", site.path("copy"), "--detached");
            assertSays(2, "is a detached copy", site.attempt("-d", trial, "key", "load", site.path("saved")));
            assertEquals("", site.run("-d", trial, "put", "b", "2").err());
            assertEquals(3, site.attempt("-d", trial, "receipt", "b").exit());
            assertSays(0, "creates a fork", site.run("-d", trial, "--signing-key", site.path(key), "put", "c", "3"));

            site.run("-d", books, "backup", site.path("copy"), "--with-keys");
            assertSays(
                    0,
                    "has the real private key",
                    site.run("-d", site.path("other"), "restore", site.path("copy"), "--detached"));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aNewKeyInTheRestoredDirectoryOfAClusterWarnsOfSurvivors(boolean ofCluster) throws IOException {
        try (Site site = new Site(temp, 1)) {
            site.run("-d", site.path("books"), "put", "a", "1");
            if (ofCluster) {
                Files.writeString(Path.of(site.path("books"), "MEMBERS"), "0".repeat(32) + "\n127.0.0.1:1\n");
            }
            site.run("-d", site.path("books"), "backup", site.path("copy"));
            site.run("-d", site.path("again"), "restore", site.path("copy"));
            String said = site.run("-d", site.path("again"), "key", "rotate", "--lost")
                    .err();
            assertEquals(ofCluster, said.contains("A surviving member would"), said);
        }
    }

    @Tag("full")
    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void theCopyOfAClusterHasOneSignature(int shards) throws Exception {
        try (Site site = new Site(temp, shards)) {
            Path copies = Files.createDirectory(temp.resolve("copies"));
            site.start(List.of("a", "b", "c"), Map.of("database.backup_dir", copies.toString()));
            String url = site.url("a");
            await(
                    "all members have keys",
                    () -> site.attempt("--url", url, "key").out().lines().count() == 3L * shards);
            site.eventually("--url", url, "cluster", "health");
            String keys = site.save("keys", site.run("--url", url, "key", "list"));
            site.run("--url", url, "backup", "nightly");
            site.stop();

            String copy = copies.resolve("nightly").toString();
            String again = site.path("again");
            assertSays(
                    1,
                    "omit --threshold",
                    site.attempt("-d", again, "restore", copy, "--key", keys, "--threshold", "2"));
            site.run("-d", again, "restore", copy, "--key", keys);
        }
    }
}
