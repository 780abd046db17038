package io.blockdb.cli.prove;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.proof.Checkpoint;
import io.blockdb.server.Server;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.testing.Directories;
import io.blockdb.testing.Ports;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A reported theft stays in every later list, also after a restore. */
@Tag("gate")
final class StolenKeyTest {
    @TempDir
    private Path temp;

    private CliHarness owner;
    private String id;

    /** The backups and the saved keys are older than the rotation, and the thief has a copy of that time. */
    @BeforeEach
    void stealAndRotate() throws IOException {
        owner = at("data");
        out(owner.run("put", "invoice-17", "paid", "--receipt", path("honest")));
        save("monday", owner.run("checkpoint"));
        id = idOf(out(owner.run("key")));
        out(owner.run("key", "save", path("saved")));
        out(owner.run("backup", path("backup"), "--copy"));
        out(owner.run("backup", path("with-keys"), "--copy", "--with-keys"));
        Directories.copy(owner.directory(), temp.resolve("thief"));
        out(at("thief").run("put", "refund", "900 EUR", "--receipt", path("forged")));
        out(owner.run("put", "invoice-18", "open"));
        out(owner.run("key", "rotate"));
    }

    @Test
    void laterKeyListsKeepTheEarliestCutoffOfACompromisedKey() throws IOException {
        String atRetirement = out(report(owner));
        assertEquals(atRetirement, owner.run("key", "list").done());
        assertForgeryFails(owner);

        String earlier = out(owner.run("key", "list", "--stolen", id, "--checkpoint", path("monday")));
        assertNotEquals(atRetirement, earlier);
        Map<String, String> files = owner.fingerprint();
        assertEquals(earlier, report(owner).done());
        assertEquals(earlier, owner.run("key", "list").done());
        assertEquals(files, owner.fingerprint());

        assertSays(0, "key " + id + " as stolen", owner.run("log", "--scope", "admin"));
        assertSays(0, "\"stolen\":true", owner.run("key", "-o", "jsonl"));
        out(owner.run("verify"));
    }

    @Test
    void aReportNamesTheKeyThatMayHaveBeenPrepared() throws IOException {
        String next = out(owner.run("key"))
                .lines()
                .map(StolenKeyTest::idOf)
                .filter(other -> !other.equals(id))
                .findAny()
                .orElseThrow();
        assertSays(0, "Then run 'key rotate' again, and add --stolen " + next, report(owner));
        out(owner.run("key", "rotate"));
        String both = owner.run("key", "list", "--stolen", id + "," + next).err();
        assertTrue(both.contains(next + " is recorded") && !both.contains("--stolen " + next), both);
    }

    @Test
    void anAuditThatHasTheKeyListDoesNotAskForIt() throws IOException {
        String late = save("late", owner.run("checkpoint"));
        String newest = idOf(out(owner.run("key")).lines().reduce("", (earlier, later) -> later));
        out(owner.run("key", "rotate"));
        String list = save("list", owner.run("key", "list", "--stolen", newest, "--checkpoint", path("monday")));

        CliHarness.Result audit = owner.run(
                "audit", "--key", list, "--checkpoint", late, "--checkpoint", save("now", owner.run("checkpoint")));
        assertSays(0, "is stolen", audit);
        assertFalse(audit.err().contains("key list"), audit::err);
    }

    @Test
    void onlyAnAdminRecordsIt() throws Exception {
        String admin = token("admin");
        String auditor = token("auditor");
        try (Server server = start("data", Map.of("auth.enabled", "true", "auth.require_auth_for_reads", "false"))) {
            CliHarness remote = at(server).set("BLOCKDB_TOKEN_FILE", auditor);
            for (CliHarness other : List.of(remote, owner)) {
                CliHarness.Result listed = report(other);
                assertSays(0, "not recorded", listed);
                assertTrue(listed.out().contains(" stolen"));
            }
            assertFalse(remote.run("key", "list").done().contains(" stolen"));

            CliHarness.Result recorded = at(server)
                    .set("BLOCKDB_TOKEN_FILE", admin)
                    .run("key", "list", "--stolen", id, "--checkpoint", path("monday"));
            assertSays(0, "is recorded", recorded);
            assertEquals(recorded.out(), remote.run("key", "list").done());
            assertEquals(recorded.out(), owner.run("key", "list").done());
            assertForgeryFails(remote);
            for (String route : List.of("keys", "checkpoints")) {
                URI uri = URI.create("http://127.0.0.1:" + server.port() + "/api/v1/ledger/" + route);
                String plain = HttpClient.newHttpClient()
                        .send(HttpRequest.newBuilder(uri).build(), BodyHandlers.ofString())
                        .body();
                assertTrue(plain.contains("blockdb/") && !plain.contains(id), plain);
            }
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"backup", "with-keys"})
    void anOlderBackupDoesNotReviveTheKey(String backup) throws IOException {
        out(report(owner));
        out(owner.run("key", "save", path("saved")));
        CliHarness restored = restore(backup);

        assertSays(3, "key " + id + " was compromised", restored.run("key", "load", path("saved")));
        assertEquals(backup.equals("with-keys"), Files.exists(temp.resolve("restored/keys/" + id + ".pem")));
        String end = endIn(restored);
        for (int i = 0; i < 4; i++) {
            out(restored.run("put", "new" + i, "v"));
        }
        assertSays(3, "was compromised", restored.run("receipt", "new0"));
        assertSays(
                3, "was compromised", restored.run("--signing-key", path("saved/" + id + ".pem"), "receipt", "new0"));
        Files.delete(temp.resolve("saved/" + id + ".stolen"));
        assertSays(3, "was compromised", restored.run("key", "load", path("saved")));

        out(restored.run("key", "rotate", "--lost"));
        assertEquals(end, endIn(restored));
        assertForgeryFails(restored);
        String list = save("list", restored.run("key", "list"));
        assertSays(0, "✓", restored.run("check", path("honest"), "--key", list));
        assertSays(0, "✓", restored.run("get", "new0", "--verified", "--verifier-key", list));
        out(restored.run("verify"));
    }

    @Test
    void aRestoreTakesTheTheftsOfItsKeyList() throws IOException {
        out(owner.run("backup", path("later"), "--copy"));
        String list = save("list", report(owner));
        assertSays(0, "is a backup", report(at("later")));

        assertSays(0, "recorded again", at("restored").run("restore", path("later"), "--key", list));
        assertEquals(endIn(owner), endIn(at("restored")));
    }

    @Test
    void noKeyIsLoadedUnlessTheTheftCanBeRecorded() throws IOException {
        save("saved/any-name", report(owner));
        CliHarness restored = restore("backup");
        try (BlockDb running = BlockDb.open(restored.directory(), Options.defaults())) {
            assertSays(3, "Stop its server", restored.run("key", "load", path("saved")));
            assertEquals(Map.of(), running.stolenKeys());
        }
        Files.writeString(temp.resolve("saved/" + id + ".stolen"), "damaged");
        assertSays(3, "may name a compromised key", restored.run("key", "load", path("saved/" + id + ".pem")));
        assertEquals(List.of(), Directories.filesWith(restored.directory(), "PRIVATE KEY"));
    }

    @Test
    void aWrongReportChangesNothing() throws Exception {
        Checkpoint forked = Checkpoint.parse(out(at("thief").run("checkpoint")));
        try (BlockDb db = BlockDb.open(owner.directory(), Options.defaults())) {
            String active = db.keys().get(1).key().keyId();
            assertThrows(IllegalArgumentException.class, () -> db.reportStolenKey(active, null, ""));
            assertThrows(IllegalArgumentException.class, () -> db.reportStolenKey("unknown", null, ""));
            assertThrows(IllegalArgumentException.class, () -> db.reportStolenKey(id, forked, ""));
            assertEquals(Map.of(), db.stolenKeys());
        }
    }

    @Test
    void eachShardsKeyStaysCompromisedAfterARestore() throws IOException {
        Map<String, String> settings = Map.of("cluster.shards", "2", "database.backup_dir", path("copies"));
        try (Server server = start("member", settings)) {
            CliHarness remote = at(server);
            String ids = out(remote.run("key")).lines().map(StolenKeyTest::idOf).collect(Collectors.joining(","));
            out(at("member").run("key", "save", path("saved")));
            out(remote.run("backup", "old"));
            out(remote.run("key", "rotate"));
            String list = out(remote.run("key", "list", "--stolen", ids));
            assertEquals(list, remote.run("key", "list").done());
            out(at("member").run("key", "save", path("saved")));
            assertSays(
                    0,
                    "✓",
                    remote.run("put", "k", "v", "--verified", "--verifier-key", save("plain", remote.run("key"))));
        }
        assertSays(3, "was compromised", restore("copies/old").run("key", "load", path("saved")));
        try (Server server = start("restored", settings)) {
            out(at(server).run("key", "rotate", "--lost"));
            assertEquals(2, endIn(at(server)).lines().count());
        }
    }

    private void assertForgeryFails(CliHarness source) throws IOException {
        assertSays(1, "stolen", owner.run("check", path("forged"), "--key", save("list", source.run("key", "list"))));
        assertEquals(
                1,
                owner.run("check", path("forged"), "--key", save("plain", source.run("key")))
                        .exit());
    }

    private CliHarness.Result report(CliHarness who) {
        return who.run("key", "list", "--stolen", id);
    }

    /** The lines of the stolen keys. */
    private static String endIn(CliHarness source) {
        return out(source.run("key", "list"))
                .lines()
                .filter(line -> line.endsWith(" stolen"))
                .reduce((one, other) -> one + "\n" + other)
                .orElseThrow();
    }

    private CliHarness restore(String backup) {
        out(at("restored").run("restore", path(backup)));
        return at("restored");
    }

    private String token(String role) throws IOException {
        out(owner.run("auth", "add-principal", role, "--role", role));
        return save(role, owner.run("auth", "token", "create", role));
    }

    private Server start(String directory, Map<String, String> more) throws IOException {
        Map<String, String> settings = new HashMap<>(more);
        settings.put("database.data_dir", path(directory));
        settings.put("server.port", "" + Ports.reserveForMember());
        return Server.start(ServerConfig.of(settings));
    }

    private CliHarness at(String directory) {
        return new CliHarness(temp.resolve(directory)).set("XDG_STATE_HOME", path(directory + ".state"));
    }

    private CliHarness at(Server server) {
        return at("client").unset("BLOCKDB_DATA_DIR").set("BLOCKDB_URL", "http://127.0.0.1:" + server.port());
    }

    private String path(String name) {
        return temp.resolve(name).toString();
    }

    private String save(String name, CliHarness.Result result) throws IOException {
        return Files.writeString(temp.resolve(name), out(result)).toString();
    }

    private static String idOf(String key) {
        return key.split("\\+", -1)[1];
    }

    private static String out(CliHarness.Result result) {
        assertEquals(0, result.exit(), result::err);
        return result.out();
    }

    private static void assertSays(int exit, String expected, CliHarness.Result result) {
        String printed = result.out() + result.err();
        assertTrue(printed.contains(expected), printed);
        assertEquals(exit, result.exit(), printed);
    }
}
