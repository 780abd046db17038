package io.blockdb.cli.prove;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.server.Server;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.testing.Directories;
import io.blockdb.testing.Ports;
import io.blockdb.testing.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code key list}, and the commands that take its output. */
@Tag("gate")
final class KeyListCommandTest {
    @TempDir
    private Path temp;

    private CliHarness cli;

    /** A copy of the database with its first key. */
    private CliHarness thief;

    private String oldKey;
    private String oldId;

    @BeforeEach
    void createAndCopy() throws IOException {
        cli = harness("data");
        cli.run("table", "create", "t", "--policy", "versioned", "--proved").done();
        oldKey = file("old.vkey", cli.run("key").done());
        oldId = Files.readString(Path.of(oldKey)).split("\\+", -1)[1];
        Directories.copy(cli.directory(), temp.resolve("copy"));
        thief = harness("copy");
        cli.run("put", "k", "paid", "--table", "t").done();
    }

    private CliHarness harness(String name) {
        return new CliHarness(temp.resolve(name)).set("XDG_STATE_HOME", path(name + ".state"));
    }

    private String path(String name) {
        return temp.resolve(name).toString();
    }

    private String file(String name, String text) throws IOException {
        return Files.writeString(temp.resolve(name), text).toString();
    }

    private static void assertSays(int exit, String expected, CliHarness.Result result) {
        String printed = result.out() + result.err();
        assertTrue(printed.contains(expected), printed);
        assertEquals(exit, result.exit(), printed);
    }

    private static void assertOpen(CliHarness.Result result) {
        assertSays(ExitCode.DONE, "Open: ", result);
        assertFalse(result.out().contains("✓"), result.out());
    }

    private String rotateAndList(String... options) throws IOException {
        assertEquals(0, cli.run("key", "rotate").exit());
        List<String> command = new ArrayList<>(List.of("key", "list"));
        command.addAll(List.of(options));
        CliHarness.Result listed = cli.run(command.toArray(String[]::new));
        assertEquals(0, listed.exit(), listed::err);
        return file("list", listed.out());
    }

    private String proofFor(String file, String list) throws IOException {
        return file(
                "proof",
                cli.run("prove-consistency", "--from", file, "--to", list).done());
    }

    @Test
    void oldProofsOfEveryKindAreProvedWithTheConsistencyProof() throws IOException {
        cli.run("get", "k", "--table", "t", "--proof", path("state"));
        cli.run("evidence", "k", "--table", "t", "--output", path("evidence"));
        List<String> whole = List.of(
                file("receipt", cli.run("receipt", "k", "--table", "t").done()),
                file("note", cli.run("checkpoint").done()),
                path("evidence"),
                path("export"));
        assertEquals(0, cli.run("export", "--proofs", path("export")).exit());
        String list = rotateAndList();
        Files.writeString(Path.of(list), Files.readString(Path.of(list)).replace("\n", "\r\n"), UTF_16);
        for (String proof : whole) {
            assertOpen(cli.run("check", proof, "--key", list));
            assertSays(0, "\"unproved\":[\"retired-key\"", cli.run("check", proof, "--key", list, "--output", "json"));
            assertSays(0, "✓", cli.run("check", proof, "--key", list, "--consistency", proofFor(proof, list)));
        }
        String state = path("state");
        assertSays(0, "Only a new file proves all", cli.run("check", state, "--key", list));
        CliHarness.Result checked = cli.run("check", state, "--key", list, "--consistency", proofFor(state, list));
        assertOpen(checked);
        assertTrue(checked.out().contains("a seal or a confirmation")
                && !checked.out().contains("no consistency"));
        String growth = file(
                "growth", cli.run("prove-consistency", "--from", path("note")).done());
        assertSays(0, "✓", cli.run("check", growth, "--key", list, "--checkpoint", path("note")));
        String fresh = file("fresh", cli.run("receipt", "k", "--table", "t").done());
        assertSays(
                0, "✓", cli.run("check", fresh, "--key", list, "--checkpoint", path("note"), "--consistency", growth));
    }

    @Test
    void theAuditorsScriptTakesTheListAndTheProof() throws Exception {
        String receipt = file("receipt", cli.run("receipt", "k", "--table", "t").done());
        String list = rotateAndList();
        assertTrue(script(receipt, "--key", list).startsWith("open. "));
        assertTrue(script(receipt, "--key", list, "--consistency", proofFor(receipt, list))
                .startsWith("the receipt is valid"));
    }

    private static String script(String... arguments) throws Exception {
        List<String> command =
                new ArrayList<>(List.of(Program.PYTHON_FOR_CLIENT.require(), "../tools/verify_receipt.py", "receipt"));
        command.addAll(List.of(arguments));
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String printed = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertEquals(0, process.waitFor(), printed);
        return printed;
    }

    @Test
    void aRetiredKeySignsNeitherLaterBlocksNorAShorterFork() throws IOException {
        String honest = file("honest", cli.run("receipt", "k", "--table", "t").done());
        String list = rotateAndList();
        thief.run("put", "k", "open", "--table", "t").done();
        String fork = file("fork", thief.run("receipt", "k", "--table", "t").done());
        assertOpen(cli.run("check", fork, "--key", list));
        assertSays(1, "another history", cli.run("prove-consistency", "--from", fork, "--to", list));
        assertSays(
                1, "another history", cli.run("check", fork, "--key", list, "--consistency", proofFor(honest, list)));
        assertSays(3, "not proved", thief.run("get", "k", "--table", "t", "--verified", "--verifier-key", list));

        for (int i = 0; i < 6; i++) {
            thief.run("put", "k" + i, "v").done();
        }
        String later = file("later", thief.run("receipt", "k5").done());
        assertSays(1, "Key " + oldId + " is retired", cli.run("check", later, "--key", list));
        assertSays(
                0,
                "the key is retired",
                cli.run("check", later, "--key", file("plain", cli.run("key").done())));
    }

    @Test
    void aStolenKeyEndsAtTheKeptCheckpointAndNeedsTheProof() throws IOException {
        String early = file("early", cli.run("receipt", "k", "--table", "t").done());
        cli.run("put", "second", "v").done();
        String kept = file("kept", cli.run("checkpoint").done());
        cli.run("put", "third", "v").done();
        String late = file("late", cli.run("receipt", "third").done());
        assertSays(2, "Run 'blockdb-cli key rotate'", cli.run("key", "list", "--stolen", oldId));

        String list = rotateAndList("--stolen", oldId, "--checkpoint", kept);
        assertSays(1, "prove-consistency", cli.run("check", early, "--key", list));
        assertSays(0, "✓", cli.run("check", early, "--key", list, "--consistency", proofFor(early, list)));
        assertSays(1, "is stolen", cli.run("check", late, "--key", list));

        String forked = file("forked", forkedCheckpoint());
        assertSays(3, "history was changed", cli.run("key", "list", "--stolen", oldId, "--checkpoint", forked));
        assertSays(2, "no key with the id", cli.run("key", "list", "--stolen", "00000000"));
        assertSays(2, "needs --stolen", cli.run("key", "list", "--checkpoint", kept));
        assertSays(2, "no other key beside it", cli.run("check", early, "--key", list, "--key", oldKey));
    }

    private String forkedCheckpoint() {
        thief.run("put", "k", "open", "--table", "t").done();
        return thief.run("checkpoint").done();
    }

    @Test
    void anAuditComparesTheLedgerWithTheEnds() throws IOException {
        String common = file("common", thief.run("checkpoint").done());
        String list = rotateAndList();
        String fresh = file("fresh", cli.run("checkpoint").done());
        assertEquals(0, cli.run("audit", "--key", list, "--checkpoint", common).exit());
        assertSays(1, "Signed by another key", cli.run("audit", "--key", oldKey, "--checkpoint", fresh));
        assertEquals(
                0,
                cli.run("verify", "--verifier-key", list, "--checkpoint", common)
                        .exit());
        assertSays(1, "Signed by another key", cli.run("verify", "--verifier-key", oldKey, "--checkpoint", fresh));
        for (int i = 0; i < 6; i++) {
            thief.run("put", "k" + i, "v").done();
        }
        assertEquals(
                0, thief.run("audit", "--key", oldKey, "--checkpoint", common).exit());
        assertSays(1, "the key list ends a key at", thief.run("audit", "--key", list, "--checkpoint", common));
    }

    @Test
    void verifyAndAuditRefuseWhatAThiefHasSigned() throws IOException {
        String common = file("common", thief.run("checkpoint").done());
        String list = rotateAndList();
        String stolen = file(
                "stolen",
                cli.run("key", "list", "--stolen", oldId.toUpperCase(Locale.ROOT), "--checkpoint", common)
                        .out());
        String fork = file("fork", forkedCheckpoint());
        assertSays(3, "use a newer copy", thief.run("verify", "--verifier-key", list, "--checkpoint", fork));
        for (int i = 0; i < 6; i++) {
            thief.run("put", "k" + i, "v").done();
        }
        String later = file("later", thief.run("checkpoint").done());

        assertSays(1, "another history", thief.run("verify", "--verifier-key", list, "--checkpoint", fork));
        assertSays(1, "is retired", thief.run("verify", "--verifier-key", list, "--checkpoint", later));
        assertSays(1, "is stolen", thief.run("verify", "--verifier-key", stolen, "--checkpoint", later));
        assertSays(1, "is stolen", thief.run("audit", "--key", stolen, "--checkpoint", common));
        assertSays(0, "✓", cli.run("verify", "--verifier-key", stolen, "--checkpoint", common));
        assertSays(0, "✓", cli.run("audit", "--key", stolen, "--checkpoint", common));
    }

    @Test
    void aServerThatCannotSignIsNotAuditedUntilItHasItsKey() throws IOException {
        assertEquals(0, cli.run("key", "save", path("old")).exit());
        String list = rotateAndList();
        String kept = file("kept", cli.run("checkpoint").done());
        StringBuilder joined = new StringBuilder(Files.readString(temp.resolve("old/" + oldId + ".pem")));
        try (Stream<Path> files = Files.list(cli.directory().resolve("keys"))) {
            for (Path key :
                    files.filter(file -> file.toString().endsWith(".pem")).toList()) {
                joined.append("the next key:\n").append(Files.readString(key));
                Files.delete(key);
            }
        }
        try (Server server = start(cli.directory(), Map.of("server.port", "0"))) {
            at(server).run("put", "unsigned", "v").done();
            assertSays(3, "Not audited", at(server).run("audit", "--key", list, "--checkpoint", kept));

            assertSays(0, ".pem", cli.run("key", "load", file("joined", joined.toString())));
            assertSays(0, "✓", at(server).run("audit", "--key", list, "--checkpoint", kept));
        }
    }

    @Test
    void aVerifiedWriteWithARetiredKeyWritesNothing() throws IOException {
        String list = rotateAndList();
        assertSays(3, "nothing was written", cli.run("put", "new", "v", "--verified", "--verifier-key", oldKey));
        assertEquals(ExitCode.NO, cli.run("get", "new").exit());
        assertSays(0, "✓", cli.run("put", "new", "v", "--verified", "--verifier-key", list));
    }

    /** A server gives the roots in the paths of receipts. The ends lie at many places of the tree. */
    @Test
    void aServerGivesTheSameListAsItsDirectory() throws IOException {
        for (int i = 0; i < 6; i++) {
            rotateAndList();
            cli.run("put", "k" + i, "v").done();
        }
        String list = Files.readString(temp.resolve("list"));
        try (Server server = start(cli.directory(), Map.of("server.port", "0"))) {
            assertEquals(list, at(server).run("key", "list").done());
        }
    }

    @Test
    @Tag("full")
    void oneListCoversAllShards() throws IOException {
        CliHarness member = harness("member");
        Map<String, String> settings = Map.of(
                "server.port",
                Integer.toString(Ports.reserveForMember()),
                "cluster.node_id",
                "a",
                "cluster.shards",
                "2");
        String list;
        String evidence = path("evidence");
        try (Server server = start(member.directory(), settings)) {
            CliHarness remote = at(server);
            for (int i = 0; i < 8; i++) {
                remote.run("put", "k" + i, "v").done();
            }
            remote.run("evidence", "--prefix", "k", "--output", evidence);
            String keys = file("keys", remote.run("key").done());
            for (String key : Files.readAllLines(Path.of(keys))) {
                String ledger = key.replaceFirst(".*?/([0-9a-f]{32})\\+.*", "$1");
                assertEquals(0, remote.run("key", "rotate", "--ledger", ledger).exit());
            }
            assertSays(3, "Signed by another key", remote.run("put", "x", "v", "--verified", "--verifier-key", keys));
            list = file("list", remote.run("key", "list").done());
            assertSays(0, "✓", remote.run("put", "x", "v", "--verified", "--verifier-key", list));
            file(
                    "remote",
                    remote.run("prove-consistency", "--from", evidence, "--to", list)
                            .done());
        }
        String text = member.run("key", "list").done();
        assertEquals(Files.readString(Path.of(list)), text);
        assertEquals(2, text.lines().filter(line -> line.contains(" until ")).count());
        assertEquals(
                Files.readString(temp.resolve("remote")),
                member.run("prove-consistency", "--from", evidence, "--to", list)
                        .done());
        CliHarness.Result checked = cli.run("check", evidence, "--key", list, "--consistency", path("remote"));
        assertSays(0, "Signed: default", checked);
        assertSays(0, "has been retired since", checked);
    }

    private static Server start(Path directory, Map<String, String> more) throws IOException {
        Map<String, String> settings = new HashMap<>(more);
        settings.put("database.data_dir", directory.toString());
        return Server.start(ServerConfig.of(settings));
    }

    private CliHarness at(Server server) {
        return harness("client").unset("BLOCKDB_DATA_DIR").set("BLOCKDB_URL", "http://127.0.0.1:" + server.port());
    }
}
