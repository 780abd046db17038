package io.blockdb.server.http.routes;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.NoteSigner;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.ReceiptVerifier;
import io.blockdb.proof.SignedNote;
import io.blockdb.proof.Signer;
import io.blockdb.proof.VerifierKey;
import io.blockdb.proof.WitnessPolicy;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.server.http.fixtures.RunningServer.Answer;
import io.blockdb.server.http.fixtures.WitnessServer;
import io.blockdb.testing.Directories;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** One server is the witness of another. */
@Timeout(240)
@Tag("gate")
class WitnessedServerTest {
    @TempDir
    private Path directory;

    private static void put(RunningServer log, String key, String value) throws IOException {
        assertEquals(
                201,
                log.post("/api/v1/put", "{\"key\":\"" + key + "\",\"value\":\"" + value + "\"}")
                        .status());
    }

    private static Checkpoint witnessed(RunningServer log, String key, String signingKey) throws Exception {
        String path = "/api/v1/receipt/" + key + "?witnessed=true";
        await("a witness has cosigned " + key, () -> log.get(path).status() == 200);
        Receipt receipt = Receipt.parse(log.get(path).body());
        return ReceiptVerifier.verify(receipt, List.of(Signer.of(VerifierKey.parse(signingKey))), 1)
                .checkpoint();
    }

    @Test
    void aLogWarnsOfARestoredWitness() throws Exception {
        Path data = directory.resolve("log");
        Path state = directory.resolve("witness/state/witness.state");
        try (WitnessServer witness = new WitnessServer(directory.resolve("witness"))) {
            byte[] older = Files.readAllBytes(state);
            String submissionKey;
            try (RunningServer log = new RunningServer(data, witness.settingsOfALog())) {
                submissionKey = log.get("/api/v1/ledger/submission-keys").body();
                witness.register(submissionKey);
                put(log, "a", "1");
                witnessed(log, "a", log.get("/api/v1/ledger/keys").body().strip());
                assertFalse(log.get("/health").body().contains("remembered only"));
            }
            Files.write(state, older);
            witness.register(submissionKey);
            try (RunningServer log = new RunningServer(data, witness.settingsOfALog())) {
                await("a warning", () -> log.get("/health").body().contains("but remembered only 0"));
            }
        }
    }

    @Test
    void aWitnessFollowsANewKeyAndRefusesANewHistory() throws Exception {
        Path data = directory.resolve("log");
        try (WitnessServer witness = new WitnessServer(directory.resolve("witness"))) {
            WitnessPolicy policy = WitnessPolicy.parse(witness.key());
            String submissionKey;
            String first;
            try (RunningServer log = new RunningServer(data, witness.settingsOfALog())) {
                first = log.get("/api/v1/ledger/keys").body().strip();
                submissionKey = log.get("/api/v1/ledger/submission-keys").body();
                put(log, "a", "1");
                Answer early = log.get("/api/v1/receipt/a?witnessed=true");
                assertEquals(409, early.status());
                assertTrue(early.body().contains("no checkpoint with a cosignature covers block 1"), early::body);

                witness.register(submissionKey);
                Checkpoint cosigned = witnessed(log, "a", first);
                assertEquals(
                        "example.com/witness", policy.verify(cosigned).get(0).witness());
                assertFalse(cosigned.isSignedBy(VerifierKey.parse(submissionKey.strip())));
                assertEquals(409, log.get("/api/v1/receipt/a?stamped=true").status());
                assertEquals(
                        cosigned.note(),
                        log.get("/api/v1/ledger/checkpoint?witnessed=true").body());
                Receipt plain = Receipt.parse(log.get("/api/v1/receipt/a").body());
                assertEquals(
                        1, SignedNote.parse(plain.checkpoint()).signatures().size());
            }
            Directories.copy(data, directory.resolve("copy"));

            Checkpoint last;
            try (RunningServer log = new RunningServer(data, witness.settingsOfALog())) {
                String second = log.post("/api/v1/ledger/keys/rotate", "{}").field("vkey");
                put(log, "b", "true");
                last = witnessed(log, "b", second);
                assertEquals(1, policy.verify(last).size());
                assertEquals(
                        submissionKey, log.get("/api/v1/ledger/submission-keys").body());
            }
            String newest = "/api/v1/witness/" + SignedNote.hashOf(last.origin().toString()) + "/checkpoint";
            assertEquals(
                    last.root(),
                    Checkpoint.parse(witness.server().get(newest).body()).root());

            try (RunningServer fork = new RunningServer(directory.resolve("copy"), witness.settingsOfALog())) {
                for (int i = 0; i < 5; i++) {
                    put(fork, "b" + i, "false");
                }
                await("an alarm", () -> fork.get("/health").body().contains("refuses to sign (422)"));
                assertEquals(409, fork.get("/api/v1/receipt/b0?witnessed=true").status());
            }
            assertEquals(
                    last.root(),
                    Checkpoint.parse(witness.server().get(newest).body()).root());
        }
    }

    @Test
    @Tag("full")
    void onlyAValidCosignatureCounts() throws Exception {
        NoteSigner witness = NoteSigner.ofWitness("w", new byte[NoteSigner.SEED_LENGTH]);
        String ofAnotherNote = witness.cosign(
                        SignedNote.parse("x\n1\n" + "A".repeat(43) + "=\n\n\u2014 x AAAAAAA=\n"), 1)
                .toString();
        AtomicReference<Map.Entry<Integer, String>> answer = new AtomicReference<>(Map.entry(500, "broken"));
        var mock =
                com.sun.net.httpserver.HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        mock.createContext("/", exchange -> {
            try (exchange) {
                Map.Entry<Integer, String> now = answer.get();
                exchange.getRequestBody().readAllBytes();
                exchange.sendResponseHeaders(now.getKey(), 0);
                exchange.getResponseBody().write(now.getValue().getBytes(StandardCharsets.UTF_8));
            }
        });
        mock.start();
        Map<String, String> settings = Map.of(
                "anchors.interval",
                "100ms",
                "anchors.witnesses",
                witness.key() + " http://127.0.0.1:" + mock.getAddress().getPort(),
                "anchors.submission_secret_file",
                Files.writeString(directory.resolve("secret"), "s".repeat(32)).toString());
        try (RunningServer log = new RunningServer(directory.resolve("log"), settings)) {
            for (var each : Map.of(
                            "has answered 500", Map.entry(500, "broken"),
                            "to register blockdb/", Map.entry(403, ""),
                            "409 without a size", Map.entry(409, "-1\n"),
                            "checkpoint has no signature", Map.entry(200, ""),
                            "has not signed with w+", Map.entry(200, "\u2014 x AAAAAAA=\n"),
                            "is invalid", Map.entry(200, ofAnotherNote))
                    .entrySet()) {
                answer.set(each.getValue());
                await(each.getKey(), () -> log.get("/health").body().contains(each.getKey()));
            }
            assertEquals(
                    409, log.get("/api/v1/ledger/checkpoint?witnessed=true").status());
        } finally {
            mock.stop(0);
        }
    }

    @Test
    void badSettingsAreRefusedWithAdvice() throws IOException {
        String key = "example.com/w+7d3b1a2c+AA";
        Map.of(
                        Map.of("witness.name", "w"), "needs witness.directory",
                        Map.of("witness.name", "a b"), "without spaces",
                        Map.of("witness.logs", key), "name+key_id+base64",
                        Map.of("anchors.witnesses", key + " http://127.0.0.1:1"), "KEY URL",
                        Map.of("database.data_dir", "d", "witness.directory", "d/w"), "outside the data directory")
                .forEach((settings, advice) -> {
                    Exception refused = assertThrows(IllegalArgumentException.class, () -> ServerConfig.of(settings));
                    assertTrue(refused.toString().contains(advice), refused::toString);
                });
        Path secret = Files.writeString(directory.resolve("secret"), "hush");
        IOException tooShort = assertThrows(
                IOException.class,
                () -> new RunningServer(
                        directory.resolve("db"), Map.of("anchors.submission_secret_file", secret.toString())));
        assertTrue(tooShort.toString().contains("openssl rand")
                && !tooShort.toString().contains("hush"));
        assertFalse(Files.exists(directory.resolve("db")));
    }
}
