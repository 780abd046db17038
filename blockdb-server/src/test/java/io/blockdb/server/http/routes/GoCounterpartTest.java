package io.blockdb.server.http.routes;

import static io.blockdb.testing.Await.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.WitnessPolicy;
import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.server.http.fixtures.WitnessServer;
import io.blockdb.testing.Directories;
import io.blockdb.testing.Program;
import java.io.BufferedReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Checkpoints, tiles and both sides of witnessing, against Go's packages note and tlog. */
@Tag("full")
@Timeout(300)
class GoCounterpartTest {
    @TempDir
    private static Path directory;

    private static String program;

    @BeforeAll
    @Timeout(600)
    static void compile() throws Exception {
        program = directory.resolve("counterpart").toString();
        ProcessBuilder build =
                new ProcessBuilder(Program.GO.require(), "build", "-o", program, "src/test/go/counterpart.go");
        build.environment().putAll(Map.of("GO111MODULE", "off", "GOPATH", "/usr/share/gocode", "GOPROXY", "off"));
        assertEquals("", output(build));
    }

    private static String output(ProcessBuilder command) throws Exception {
        Process process = command.redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8).strip();
        assertEquals(0, process.waitFor(), output);
        return output;
    }

    @Test
    void goReadsTheTiles() throws Exception {
        readTiles(600, "600 headers of 600", "0/002", "0/002.p/89", "entries/002.p/89", "2/000.p/1");
    }

    /** From 256,000 blocks on there are three levels, and the number of a tile has two parts. */
    @Test
    @Tag("soak")
    void goReadsTheTilesOfALongLedger() throws Exception {
        readTiles(
                256_300,
                "556 headers of 256300",
                "0/x001/001",
                "0/x001/001.p/45",
                "entries/x001/001.p/45",
                "3/000.p/1");
    }

    private void readTiles(int blocks, String expected, String... beyondTheEnd) throws Exception {
        Path data = directory.resolve("tiled");
        String key;
        String prefix;
        try (BlockDb db = BlockDb.open(data, Options.defaults().withWalSyncIntervalMillis(10_000))) {
            for (int i = 1; i < blocks; i++) {
                db.put(Integer.toString(i).getBytes(UTF_8), new byte[0]);
            }
            key = db.keys().get(0).key().toString();
            prefix = "/api/v1/tiles/" + db.engine().ledgerId();
        }
        try (RunningServer server = new RunningServer(data)) {
            assertEquals(
                    expected, output(new ProcessBuilder(program, "tiles", "127.0.0.1:" + server.port(), prefix, key)));
            for (String absent : beyondTheEnd) {
                assertEquals(404, server.get(prefix + "/tile/" + absent).status(), absent);
            }
            for (String absent : List.of(
                    "6/x999/x999/x999/x999/999", "0/x000/001", "0/1", "0/000.p/0", "0/000.p/256", "00/000", "64/000")) {
                assertEquals(404, server.get(prefix + "/tile/" + absent).status(), absent);
            }
        }
    }

    @Test
    void aLogInGoSubmitsToOurWitness() throws Exception {
        try (WitnessServer witness = new WitnessServer(directory.resolve("witness"))) {
            witness.register(output(new ProcessBuilder(program, "key")));
            String address = "127.0.0.1:" + witness.server().port();
            assertEquals("cosigned 257", output(new ProcessBuilder(program, "log", address, witness.key())));
        }
    }

    @Test
    void aWitnessInGoCosignsOurLedgerAndNoOtherHistory() throws Exception {
        Path data = directory.resolve("log");
        Path secret = Files.writeString(directory.resolve("secret"), "s".repeat(32));
        Map<String, String> settings =
                new HashMap<>(Map.of("anchors.submission_secret_file", secret.toString(), "anchors.interval", "100ms"));
        String submissionKey;
        try (RunningServer log = new RunningServer(data, settings)) {
            submissionKey = log.get("/api/v1/ledger/submission-keys").body().strip();
        }
        Directories.copy(data, directory.resolve("fork"));
        Process witness = new ProcessBuilder(program, "witness", submissionKey).start();
        try (BufferedReader said = witness.inputReader(UTF_8)) {
            String keyAndAddress = said.readLine();
            settings.put("anchors.witnesses", keyAndAddress);
            WitnessPolicy policy = WitnessPolicy.parse(keyAndAddress.split(" ", -1)[0]);
            try (RunningServer log = new RunningServer(data, settings)) {
                for (int i = 0; i < 3; i++) {
                    log.post("/api/v1/put", "{\"key\":\"k" + i + "\",\"value\":\"true\"}");
                    String path = "/api/v1/receipt/k" + i + "?witnessed=true";
                    await("a cosignature", () -> log.get(path).status() == 200);
                    Checkpoint cosigned =
                            Checkpoint.parse(Receipt.parse(log.get(path).body()).checkpoint());
                    assertEquals(
                            "example.com/go-witness",
                            policy.verify(cosigned).get(0).witness());
                }
            }
            try (RunningServer fork = new RunningServer(directory.resolve("fork"), settings)) {
                awaitAlarm(fork, "the ledger has only 1");
                for (int i = 0; i < 3; i++) {
                    fork.post("/api/v1/put", "{\"key\":\"k" + i + "\",\"value\":\"false\"}");
                }
                awaitAlarm(fork, "refuses to sign (409)");
                fork.post("/api/v1/put", "{\"key\":\"more\",\"value\":\"\"}");
                awaitAlarm(fork, "refuses to sign (422)");
            }
        } finally {
            witness.destroy();
        }
    }

    private static void awaitAlarm(RunningServer server, String text) throws Exception {
        await(text, () -> server.get("/health").body().contains(text));
    }
}
