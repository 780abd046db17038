package io.blockdb.cli.check;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.client.BlockDbClient;
import io.blockdb.client.Key;
import io.blockdb.client.ProvedReceipt;
import io.blockdb.client.RefusedException;
import io.blockdb.client.Transaction;
import io.blockdb.client.UnprovedException;
import io.blockdb.io.Environment;
import io.blockdb.proof.Demands;
import io.blockdb.proof.NoteSigner;
import io.blockdb.proof.WitnessPolicy;
import io.blockdb.server.Server;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.testing.Ports;
import io.blockdb.testing.StampAuthority;
import io.blockdb.tls.PemFile;
import io.blockdb.witness.Witness;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Receipts with a cosignature and a time stamp, on the command line and in the Java client. */
@Tag("full")
@Timeout(240)
final class EndorsedReceiptsTest {
    private static final String SECRET = "s".repeat(32);
    private static final String STRANGER = NoteSigner.ofWitness("stranger", new byte[NoteSigner.SEED_LENGTH])
            .key()
            .toString();

    @TempDir
    private Path temp;

    private CliHarness cli;
    private String key;
    private String witness;
    private Path roots;

    private String file(String name, String text) throws IOException {
        return Files.writeString(temp.resolve(name), text).toString();
    }

    /** To save a second server, this one is its own witness. */
    private Server start(int port, StampAuthority authority) throws IOException {
        try (Witness created = Witness.open(Environment.system(), temp.resolve("witness"), "w.example", List.of())) {
            witness = created.key().toString();
        }
        Map<String, String> settings = new HashMap<>();
        settings.put("database.data_dir", cli.directory().toString());
        settings.put("server.port", Integer.toString(port));
        settings.put("witness.name", "w.example");
        settings.put("witness.directory", temp.resolve("witness").toString());
        settings.put(
                "witness.logs",
                NoteSigner.ofSubmissions(key.split("\\+", -1)[0], SECRET).key().toString());
        settings.put("anchors.witnesses", witness + " http://127.0.0.1:" + port + "/api/v1/witness/");
        settings.put("anchors.submission_secret_file", file("secret", SECRET));
        settings.put("anchors.stamp_url", authority.url());
        settings.put("anchors.stamp_ca", roots.toString());
        settings.put("anchors.interval", "100ms");
        return Server.start(ServerConfig.of(settings));
    }

    private CliHarness.Result check(String proof, String policy) throws IOException {
        return cli.run(
                "check",
                file("proof", proof),
                "--key",
                key,
                "--witnesses",
                file("policy", policy),
                "--stamp-ca",
                roots.toString());
    }

    /** Makes an evidence file, and demands cosignatures and a time stamp of it. */
    private CliHarness.Result evidence(String policy, String... command) throws IOException {
        String file = temp.resolve("evidence.html").toString();
        cli.run(Stream.concat(Stream.of(command), Stream.of("--output", file)).toArray(String[]::new))
                .done();
        return cli.run(
                "check-evidence",
                file,
                "--key",
                key,
                "--witnesses",
                file("policy", policy),
                "--stamp-ca",
                roots.toString());
    }

    private void assertEndorsed(String proof) throws IOException {
        String report = check(proof, witness).done();
        assertTrue(
                report.contains("\n  Witness:   w.example, at 2") && report.contains("\n  Stamp:     CN=tsa"), report);
        assertRefused("missing: stranger", check(proof, witness + "\n" + STRANGER));
    }

    private static void assertRefused(String reason, CliHarness.Result result) {
        assertEquals(ExitCode.NO, result.exit());
        assertTrue(result.err().contains(reason), result::err);
    }

    @Test
    void witnessedAndStampedReceiptsAreServedAndCanBeRequired() throws Exception {
        cli = new CliHarness(temp.resolve("data"));
        cli.run("put", "old", "v").done();
        key = cli.run("key").done().strip();
        int port = Ports.reserve();
        String url = "http://127.0.0.1:" + port;
        try (StampAuthority authority = new StampAuthority(temp.resolve("authority"));
                BlockDbClient client =
                        BlockDbClient.builder(url).verifierKeys(key).build()) {
            roots = authority.root();
            Server server = start(port, authority);
            try (server) {
                String id;
                try (Transaction transaction = client.begin()) {
                    transaction.put(Key.of("k"), "v".getBytes(UTF_8));
                    id = transaction.id();
                    transaction.commit();
                }
                while (cli.run("--url", url, "receipt", "k", "--witnessed", "--stamped")
                                .exit()
                        != ExitCode.DONE) {
                    TimeUnit.MILLISECONDS.sleep(50);
                }
                assertEndorsed(cli.run("--url", url, "receipt", "k", "--witnessed", "--stamped")
                        .done());
                assertEndorsed(cli.run("--url", url, "tx", "receipt", id, "--witnessed", "--stamped")
                        .done());
                assertRefused(
                        "witnesses: too few",
                        check(cli.run("--url", url, "tx", "receipt", id).done(), witness));
                assertRefused(
                        "stamp: the checkpoint has no",
                        check(
                                cli.run("--url", url, "receipt", "k", "--witnessed")
                                        .done(),
                                witness));
                assertEquals(
                        cli.run("checkpoint", "--witnessed").done(),
                        cli.run("--url", url, "checkpoint", "--witnessed").done());
                inTheClient(client, id);
                assertTrue(
                        evidence(witness, "--url", url, "evidence", "k").done().contains("Stamp:     CN=tsa"));
            }
            cli.run("put", "later", "v").done();
            assertEndorsed(cli.run("receipt", "old", "--witnessed", "--stamped").done());
            assertTrue(evidence(witness, "evidence", "old").done().contains("Witness:   w.example"));
            assertRefused("missing: stranger", evidence(STRANGER, "evidence", "old"));
            assertRefused("no anchor in the file covers", evidence(witness, "evidence", "later"));
            CliHarness.Result early = cli.run("receipt", "later", "--stamped");
            assertTrue(early.exit() != ExitCode.DONE && early.err().contains("with a time stamp covers"), early::err);
            assertEquals(ExitCode.USAGE, check("{}", "quorum").exit());
            whileTheAnchorsLag(port, client);
        }
    }

    private Demands demands(String policy) throws Exception {
        return Demands.NONE
                .withWitnesses(WitnessPolicy.parse(policy))
                .withStamp(PemFile.read(roots).certificates());
    }

    private void inTheClient(BlockDbClient client, String id) throws Exception {
        ProvedReceipt plain = client.receipt(Key.of("k")).orElseThrow();
        assertEndorsed(client.endorsed(plain, demands(witness)).receipt().toJson());
        assertEndorsed(client.bundle(id, demands(witness)).bundle().toJson());
        Demands more = demands(STRANGER);
        assertThrows(UnprovedException.class, () -> client.endorsed(plain, more));
        assertThrows(UnprovedException.class, () -> client.bundle(id, more));
    }

    /** The client remembers a checkpoint that is newer than any that the anchors have. */
    private void whileTheAnchorsLag(int port, BlockDbClient client) throws Exception {
        Map<String, String> settings = Map.of(
                "database.data_dir", cli.directory().toString(),
                "server.port", Integer.toString(port),
                "anchors.webhook", "http://127.0.0.1:" + port + "/nobody/listens");
        Demands demands = demands(witness);
        try (Server server = Server.start(ServerConfig.of(settings))) {
            ProvedReceipt later = client.receipt(Key.of("later")).orElseThrow();
            assertEquals(
                    409,
                    assertThrows(RefusedException.class, () -> client.endorsed(later, demands))
                            .status());
            while (cli.run("--url", "http://127.0.0.1:" + server.port(), "checkpoint", "--stamped")
                            .exit()
                    != ExitCode.DONE) {
                TimeUnit.MILLISECONDS.sleep(50);
            }
            assertEndorsed(client.endorsed(client.receipt(Key.of("k")).orElseThrow(), demands)
                    .receipt()
                    .toJson());
        }
    }
}
