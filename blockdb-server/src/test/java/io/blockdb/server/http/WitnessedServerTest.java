package io.blockdb.server.http;

import static io.blockdb.server.http.ShardedServers.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.ReceiptVerifier;
import io.blockdb.proof.SignedNote;
import io.blockdb.proof.Signer;
import io.blockdb.proof.VerifierKey;
import io.blockdb.proof.WitnessPolicy;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.http.RunningServer.Answer;
import io.blockdb.testing.Directories;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** One server is the witness of another. */
@Timeout(240)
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
                assertEquals(409, fork.get("/api/v1/receipt/b0?witnessed=true").status());
            }
            assertEquals(
                    last.root(),
                    Checkpoint.parse(witness.server().get(newest).body()).root());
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
