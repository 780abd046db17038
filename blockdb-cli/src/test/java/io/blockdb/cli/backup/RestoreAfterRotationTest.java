package io.blockdb.cli.backup;

import static io.blockdb.testing.Await.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.bucket.Buckets;
import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.cli.fixtures.Site;
import io.blockdb.db.BlockDb;
import io.blockdb.db.ContinuousBackup;
import io.blockdb.db.LedgerKey;
import io.blockdb.db.Options;
import io.blockdb.testing.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code restore --key} and {@code backup verify --key} with an older key, and with a key list. */
@Tag("gate")
final class RestoreAfterRotationTest {
    @TempDir
    private Path temp;

    private String oldKey;
    private String list;
    private String stolen;
    private LedgerKey added;
    private int restores;

    /** The database {@code thief} is a copy from before the rotation, with the old private key. */
    @BeforeEach
    void rotate() throws IOException {
        write("db", "early", 1);
        upload("db", "continuous");
        upload("db", "continuous-before");
        run(0, "-d", path("db"), "backup", path("copy-before"), "--copy");
        oldKey = save("old.vkey", "key");
        Directories.copy(temp.resolve("db"), temp.resolve("thief"));
        write("db", "middle", 2);
        run(0, "-d", path("db"), "key", "rotate");
        write("db", "late", 1);
        upload("db", "continuous");
        run(0, "-d", path("db"), "backup", path("copy"), "--copy");
        try (BlockDb db = BlockDb.open(temp.resolve("db"), Options.defaults())) {
            added = db.keys().get(1);
            list = save("list", "key", "list");
            stolen = save(
                    "stolen", "key", "list", "--stolen", db.keys().get(0).key().keyId());
        }
    }

    private String path(String name) {
        return temp.resolve(name).toString();
    }

    private void write(String database, String prefix, int blocks) throws IOException {
        try (BlockDb db = BlockDb.open(temp.resolve(database), Options.defaults())) {
            for (int i = 0; i < blocks; i++) {
                db.put((prefix + i).getBytes(UTF_8), new byte[1]);
            }
        }
    }

    private void upload(String database, String backup) throws IOException {
        try (BlockDb db = BlockDb.open(temp.resolve(database), Options.defaults())) {
            ContinuousBackup writer = new ContinuousBackup(
                    Buckets.open(path(backup), Map.of()),
                    Duration.ZERO,
                    List.of(db.shardBackups()),
                    () -> List.of(db.snapshot().height()));
            assertTrue(writer.copy());
            writer.release();
        }
    }

    private String save(String name, String... command) throws IOException {
        CliHarness.Result result = new CliHarness(temp.resolve("db")).run(command);
        assertEquals(0, result.exit(), result.err());
        return Files.write(temp.resolve(name), result.outBytes()).toString();
    }

    private String run(int exit, String... arguments) {
        CliHarness.Result result = new CliHarness(temp.resolve("restored" + restores)).run(arguments);
        assertEquals(exit, result.exit(), result.err());
        return result.out() + result.err();
    }

    private String restore(int exit, String backup, String... options) {
        restores++;
        List<String> arguments = new ArrayList<>(List.of("restore", path(backup)));
        arguments.addAll(List.of(options));
        return run(exit, arguments.toArray(String[]::new));
    }

    private static void assertHas(String text, String part) {
        assertTrue(text.contains(part), text);
    }

    @Test
    void anOlderKeyIsToldOfTheRotationAndEachAdvisedCureWorks() throws IOException {
        String cause =
                "Block " + added.height() + " added the key " + added.key().keyId();
        assertHas(run(1, "backup", "verify", path("continuous"), "--key", oldKey), cause);
        for (String backup : List.of("continuous", "copy")) {
            String refusal = restore(1, backup, "--key", oldKey);
            assertHas(refusal, cause);
            assertHas(refusal, "a rotation or a forgery");
            assertFalse(refusal.contains("--salvage") || refusal.contains("--drop-unsigned"), refusal);
            run(0, "restore", path(backup), "--key", save("new.vkey", "key")); // into the same directory
            run(0, "get", "late0");
            String proved = restore(0, backup, "--key", list);
            assertFalse(proved.contains("a retired key") || proved.contains("retires a key"), proved);
            restore(0, backup);
        }
        assertHas(restore(0, "continuous", "--key", oldKey, "--salvage"), cause);
        run(0, "backup", "verify", path("continuous"), "--key", stolen);
    }

    /** The backup's only checkpoint comes after the restored blocks, and nobody writes between the two restores. */
    @Test
    void aPointInTimeRestoreSignsAgainAndItsBackupKeepsTheKeyCompromised() throws IOException {
        String id = Files.readString(Path.of(oldKey)).split("\\+", -1)[1];
        assertHas(run(0, "-d", path("db"), "key", "list", "--stolen", id), "is recorded");
        run(0, "-d", path("db"), "key", "save", path("saved"));
        upload("db", "begun-late");
        String said = run(0, "-d", path("past"), "restore", path("begun-late"), "--at", "1", "--key", list);
        assertFalse(said.contains("retires a key"), said);
        assertHas(restore(0, "begun-late", "--at", "1", "--key", list, "--skip-later-protections"), "retires a key");
        Files.delete(temp.resolve("past/PAST"));
        run(0, "-d", path("past"), "key", "load", path("saved"));
        run(0, "-d", path("past"), "checkpoint");
        upload("past", "of-the-past");

        restore(0, "of-the-past");

        assertHas(run(0, "key", "list"), " stolen");
        assertHas(run(0, "log", "--scope", "admin"), "Changes after block 1 of ");
        assertTrue(run(0, "log").lines().anyMatch(line -> line.endsWith("It counts at most up to block 1")));
        run(0, "verify");
    }

    @Test
    void aBackupThatEndsBeforeItsKeyIsUnprovedOrRefused() {
        for (String backup : List.of("continuous-before", "copy-before")) {
            assertHas(restore(0, backup, "--key", list), "was signed by a retired key");
            assertHas(restore(0, backup, "--key", list, "--output", "json"), "\"unproved\":[\"retired-key\"]");
            assertHas(restore(1, backup, "--key", stolen), "stolen key");
        }
        assertHas(
                run(0, "backup", "verify", path("continuous-before"), "--key", list, "--output", "json"),
                "\"unproved\":[\"retired-key\"]");
        restore(1, "continuous-before", "--key", stolen, "--drop-unsigned");
    }

    @Test
    void aRetiredKeySignsNeitherLaterBlocksNorAFork() throws IOException {
        upload("thief", "forged");
        write("thief", "forged", 10);
        upload("thief", "forged");
        run(0, "-d", path("thief"), "backup", path("forged-copy"), "--copy");
        for (String backup : List.of("forged", "forged-copy")) {
            restore(0, backup, "--key", oldKey);
            assertHas(restore(1, backup, "--key", list), "is retired");
        }
        assertHas(restore(1, "forged", "--key", list, "--drop-unsigned"), "no restore point that can be proved");
    }

    @Test
    void aSalvageValidatesItsRestorePointWithTheBlocksAfterIt() throws IOException {
        try (var points = Files.walk(temp.resolve("continuous/points"))) {
            Files.write(points.filter(Files::isRegularFile).sorted().findFirst().orElseThrow(), new byte[100]);
        }
        String said = restore(0, "continuous", "--key", stolen, "--salvage");
        assertFalse(said.contains("a retired key"), said);
        assertHas(said, "NOT carried over");
        run(0, "get", "early0");
        run(1, "get", "middle0");
    }

    @Test
    @Tag("full")
    void threeMembersSignAgainWithTheKeysThatWereCarried() throws Exception {
        List<String> members = List.of("a", "b", "c");
        try (Site site = new Site(temp.resolve("site"), 1)) {
            site.start(members, Map.of("backup.url", site.path("bucket")));
            site.run("--url", site.url("a"), "put", "early", "v");
            await(() -> site.run("--url", site.url("a"), "key").out().lines().count(), keys -> keys == 3);
            String then = site.awaitUpload(members).toString();
            for (String member : members) {
                site.run("--url", site.url(member), "key", "rotate");
                site.run("-d", site.path(member), "key", "save", site.path("keys-" + member));
            }
            String keys = site.run("--url", site.url("c"), "key").out();
            site.awaitUpload(members);
            site.stop();
            for (String member : members) {
                Directories.delete(Path.of(site.path(member)));
            }

            site.run("-d", site.path("a"), "restore", site.path("bucket"), "--at", then);
            Files.delete(Path.of(site.path("a/PAST")));
            assertEquals(keys, site.run("-d", site.path("a"), "key").out());
            site.run("-d", site.path("a"), "key", "load", site.path("keys-a"));
            site.start(members, Map.of());
            for (String member : members) {
                String url = site.url(member);
                site.run("--url", url, "put", member, "v");
                String receipt = site.save("receipt", site.eventually("--url", url, "receipt", member));
                site.run("check", receipt, "--key", site.save("list", site.run("--url", url, "key", "list")));
            }
            site.run("--url", site.url("c"), "verify");
        }
    }
}
