package io.blockdb.server.http.openapi;

import io.blockdb.proof.MalformedException;
import io.blockdb.proof.NoteSigner;
import io.blockdb.proof.SignedNote;
import io.blockdb.server.http.fixtures.RunningServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** The part of {@link OpenApiAnswersTest} about witnesses and tiles. */
record AskingAWitness(Asking asking) {
    private static final String SECRET = "s".repeat(32);
    private static final String ORIGIN = "example.com/log";

    void everything(Path directory) throws IOException, MalformedException {
        NoteSigner log = NoteSigner.ofSubmissions(ORIGIN, SECRET);
        Path secret = Files.writeString(Files.createDirectories(directory).resolve("secret"), SECRET);
        Map<String, String> settings = Map.of(
                "anchors.submission_secret_file", secret.toString(),
                "witness.name", "example.com/witness",
                "witness.directory", directory.resolve("state").toString(),
                "witness.logs", log.key().toString());
        try (RunningServer server = new RunningServer(directory.resolve("db"), settings)) {
            asking.of(server.port(), null);
            asking.request("witnessKey").expect(200);
            asking.request("witnessedCheckpoint").expect(404);
            add("old 0\n\n" + note(log, ORIGIN, 'A'), 200);
            add("old 0\n\n" + note(log, ORIGIN, 'A'), 409);
            add("old 1\n\n" + note(log, ORIGIN, 'B'), 422);
            add("old 0\n\n" + note(log, "another", 'A'), 404);
            add("old 0\n\n" + note(NoteSigner.ofSubmissions(ORIGIN, "another"), ORIGIN, 'A'), 403);
            add("new", 400);
            asking.request("addCheckpoint").expectTooLarge();
            asking.request("witnessedCheckpoint")
                    .with("origin_hash", SignedNote.hashOf(ORIGIN))
                    .expect(200);
            tiles(asking.request("submissionKeys").expect(200).body().split("[/+]", -1)[1]);
        }
    }

    private void tiles(String ledger) throws IOException {
        for (String id : List.of("tiledCheckpoint", "tile", "tileEntries")) {
            asking.request(id).expect(404);
        }
        asking.request("tiledCheckpoint").with("ledger_id", ledger).expect(200);
        for (String id : List.of("tile", "tileEntries")) {
            asking.request(id)
                    .with("ledger_id", ledger)
                    .with("index", "000.p/1")
                    .expect(200);
        }
    }

    private void add(String body, int status) throws IOException {
        asking.request("addCheckpoint")
                .header("Content-Type: text/plain")
                .body(body)
                .expect(status);
    }

    private static SignedNote note(NoteSigner signer, String origin, char root) throws MalformedException {
        SignedNote text = SignedNote.parse(origin + "\n1\n" + root + "A".repeat(42) + "=\n\n\u2014 none AAAAAAA=\n");
        return text.signedBy(List.of(signer.sign(text)));
    }
}
