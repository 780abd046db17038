package io.blockdb.server.http.openapi;

import static io.blockdb.testing.Await.await;

import io.blockdb.server.http.fixtures.TrialServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/** Provokes the responses of the routes for proofs of state and evidence files. */
record AskingForState(Asking asking) {
    void everything() throws IOException {
        createProvedTable();
        asking.request("listTables").expect(200);
        for (String operation : List.of("stateOfKey", "stateOfHistory", "stateOfList")) {
            asking.request(operation).with("table", "titles").expect(200);
            asking.request(operation).expect(409);
        }
        asking.request("evidence").with("table", "titles").expect(200);
        for (String operation : List.of("evidence", "evidenceOfQuestion")) {
            asking.request(operation)
                    .with("table", "titles")
                    .with("version", "4")
                    .expect(200);
            asking.request(operation)
                    .with("table", "titles")
                    .with("version", "5")
                    .expect(400);
        }
        asking.request("evidence").with("table", "nowhere").expect(404);
        asking.request("evidence").with("key", "a").with("prefix", "b").expect(400);
        asking.request("evidenceOfQuestion").with("table", "titles").expect(200);
        asking.request("evidenceOfQuestion").with("table", "nowhere").expect(404);
    }

    private void createProvedTable() throws IOException {
        asking.request("createTable")
                .body("{\"name\":\"titles\",\"proved\":true}")
                .expect(201);
        asking.request("put")
                .body("{\"table\":\"titles\",\"key\":\"invoice-17\",\"value\":\"\"}")
                .expect(201);
    }

    /**
     * Provokes a proof with a tail, which a server sends only within {@code root_pause} of the last root. A slow machine
     * cannot write and read within the default, so this uses its own server with a long pause.
     */
    void tail(Path directory) throws IOException {
        try (TrialServer server = new TrialServer(directory, Map.of("database.root_pause", "5000"))) {
            asking.of(server.port(), null);
            createProvedTable();
            await("an answer with a tail", this::getsTailAfterPut);
        }
    }

    /** False if the next root was due already. */
    private boolean getsTailAfterPut() throws IOException {
        asking.request("stateOfKey").with("table", "titles").expect(200);
        asking.request("put")
                .body("{\"table\":\"titles\",\"key\":\"" + UUID.randomUUID() + "\",\"value\":\"\"}")
                .expect(201);
        return asking.request("stateOfKey")
                .with("table", "titles")
                .with("_tail", "0.0")
                .expect(200)
                .body()
                .contains("\"tail\":");
    }

    static void withoutKey(Asking asking) throws IOException {
        asking.request("evidence").expect(409);
        asking.request("evidenceOfQuestion").expect(409);
    }

    /** Each character of these values takes six bytes in the file. */
    void tooMuchEvidence() throws IOException {
        for (int i = 0; i < 44; i++) {
            asking.request("put")
                    .body("{\"table\":\"titles\",\"key\":\"scan-" + i + "\",\"value\":\"" + "<".repeat(64 << 10)
                            + "\"}")
                    .expect(201);
        }
        asking.request("evidence").with("table", "titles").expect(413);
        asking.request("evidenceOfQuestion").with("table", "titles").expect(413);
    }
}
