package io.blockdb.cli.prove;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.cli.fixtures.Example;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.testing.Program;
import io.blockdb.testing.SignerScript;
import io.blockdb.testing.Vault;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The command line on a directory whose key is outside the process. */
@Timeout(300)
@Tag("gate")
class SignerCommandsTest {
    private static final String PAGE = "docs/operate/signing-keys.md";

    @TempDir
    private Path temp;

    private CliHarness cli;
    private int receipts;

    @BeforeEach
    void create() {
        cli = harness("db");
    }

    private CliHarness harness(String directory) {
        return new CliHarness(temp.resolve(directory)).set("BLOCKDB_SIGNER_TIMEOUT", "60");
    }

    private String file(String name) {
        return temp.resolve(name).toString();
    }

    private static String ok(CliHarness.Result result) {
        assertEquals(ExitCode.DONE, result.exit(), result::err);
        return result.out().strip();
    }

    private static void assertFails(String part, CliHarness.Result result) {
        assertNotEquals(ExitCode.DONE, result.exit());
        assertTrue((result.err() + result.out()).contains(part), result.err() + result.out());
    }

    /** Writes an entry, and checks its receipt with one key. */
    private void assertSignsWith(CliHarness with, String key) {
        String receipt = file("receipt-" + ++receipts);
        ok(with.run("put", "k" + receipts, "v", "--receipt", receipt));
        ok(with.run("check-receipt", receipt, "--key", key));
    }

    /** Returns the new key, for which the old one has vouched. */
    private String rotate(String old) {
        String handover = file("handover-" + ++receipts);
        String key = ok(cli.run("key", "rotate", "--receipt", handover));
        ok(cli.run("check-receipt", handover, "--key", old));
        assertSignsWith(cli, key);
        return key;
    }

    private long keyFiles() throws IOException {
        try (Stream<Path> files = Files.list(cli.directory().resolve("keys"))) {
            return files.filter(file -> file.toString().endsWith(".pem")).count();
        }
    }

    @Test
    void aCommandSignsForADirectoryAndItsRestoredBackupButNotForAnAuditor() throws Exception {
        SignerScript script = new SignerScript(temp.resolve("signer"));
        assertFails("--signer must be vault:", cli.run("put", "k", "v", "--signer", "command:sign"));
        assertFalse(Files.exists(cli.directory()));
        ok(cli.set("BLOCKDB_SIGNER", script.address()).run("put", "k", "v"));
        String key = ok(cli.run("key"));
        assertSignsWith(cli, key);
        assertTrue(cli.run("doctor").out().contains("command:/bin/sh signs with key"));
        ok(cli.run("backup", "--with-keys", file("backup")));
        assertEquals(0, keyFiles());

        script.switchOff();
        ok(cli.run("put", "late", "v"));
        assertFails("ended with exit code 3", cli.run("checkpoint"));
        assertFails("command:/bin/sh does not work", cli.run("doctor"));
        script.switchOn();

        List<String> calls = script.calls();
        ok(cli.run("verify"));
        ok(cli.run("stats"));
        CliHarness auditor = harness("db");
        ok(auditor.run("verify"));
        assertFails("configure its signer", auditor.run("receipt", "late"));
        assertEquals(calls, script.calls());

        CliHarness restored = harness("restored").set("BLOCKDB_SIGNER", script.address());
        ok(restored.run("restore", file("backup")));
        assertSignsWith(restored, key);
    }

    @Test
    @Tag("full")
    void aKeyMovesIntoVaultToItsNextVersionAndBack() throws Exception {
        ok(cli.run("put", "k", "v"));
        String key = ok(cli.run("key"));
        try (Vault vault = new Vault(temp.resolve("vault"))) {
            String signer = vault.createKey("blockdb");
            String policy =
                    Example.of(PAGE, "hcl").get(0).text().replace("\"", "\\\"").replace("\n", "\\n");
            vault.post("sys/policies/acl/blockdb", "{'policy':'" + policy + "'}");
            String token = vault.post("auth/token/create", "{'policies':['blockdb']}")
                    .replaceFirst("(?s).*\"client_token\":\"([^\"]+)\".*", "$1");

            cli.set("BLOCKDB_SIGNER", signer);
            assertFails("TLS failed", cli.run("key", "rotate"));
            cli.set("VAULT_CACERT", vault.authority().toString());
            assertFails("no token is set", cli.run("key", "rotate"));
            cli.set("VAULT_TOKEN", token);
            key = rotate(key);
            assertFalse(cli.run("doctor").out().contains(token));

            assertFails("Rotate the key in Vault first", cli.run("key", "rotate"));
            vault.post("transit/keys/blockdb/rotate", "{}");
            assertSignsWith(cli, key);
            cli.unset("VAULT_TOKEN").set("BLOCKDB_VAULT_TOKEN_FILE", file("token"));
            Files.writeString(temp.resolve("token"), token + "\n");
            key = rotate(key);
            assertEquals(1, keyFiles());

            vault.seal();
            ok(cli.run("put", "late", "v"));
            assertFails("Vault is sealed", cli.run("receipt", "late"));
            vault.unseal();

            cli.unset("BLOCKDB_SIGNER").set("BLOCKDB_PREVIOUS_SIGNER", signer);
            key = rotate(key);
        }
        assertSignsWith(cli.unset("BLOCKDB_PREVIOUS_SIGNER"), key);
        ok(cli.run("verify"));
    }

    @Test
    @Tag("full")
    void theScriptOfTheManualSignsWithSoftHsm() throws Exception {
        Path settings = Files.writeString(
                temp.resolve("softhsm2.conf"),
                "directories.tokendir=" + Files.createDirectory(temp.resolve("tokens")) + "\n");
        String setUp = """
                "$0" --init-token --free --label t --pin 1234 --so-pin 5678 && for id in 01 02; do
                    pkcs11-tool --module /usr/lib/softhsm/libsofthsm2.so --login --pin 1234 \
                        --keypairgen --key-type EC:edwards25519 --id $id || exit
                done""";
        ProcessBuilder builder =
                new ProcessBuilder("sh", "-c", setUp, Program.SOFTHSM.require()).redirectErrorStream(true);
        builder.environment().put("SOFTHSM2_CONF", settings.toString());
        Process process = builder.start();
        String printed = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, process.waitFor(), printed);
        Files.writeString(temp.resolve("hsm.pin"), "1234\n");
        Path script = Files.writeString(
                temp.resolve("hsm"), Example.of(PAGE, "bash").get(0).text().replace("/etc/blockdb", temp.toString()));
        String hsm = "command:/usr/bin/env SOFTHSM2_CONF=" + settings + " sh " + script;

        ok(cli.set("BLOCKDB_SIGNER", hsm + " 01").run("put", "k", "v"));
        String key = ok(cli.run("key"));
        assertSignsWith(cli, key);
        cli.set("BLOCKDB_SIGNER", hsm + " 02").set("BLOCKDB_PREVIOUS_SIGNER", hsm + " 01");
        rotate(key);

        assertTrue(cli.run("doctor").out().contains("has no active key of this ledger"));
        assertEquals(0, keyFiles());
    }
}
