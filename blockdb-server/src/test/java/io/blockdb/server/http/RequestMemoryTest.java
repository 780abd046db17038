package io.blockdb.server.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.service.MemoryBudget;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Bodies, values, transactions and watchers share one budget. Small requests go on when it is used up. */
@Timeout(120)
class RequestMemoryTest {
    private static final String LONG = "x".repeat(100_000);
    private static final String WATCH = "/api/v1/watch?key=" + "k".repeat(5_000);

    private static String put(String key, String value) {
        return JsonTree.text(Map.of("key", key, "value", value));
    }

    @Test
    void whatDoesNotFitIsRefusedAndEverythingIsGivenBack(@TempDir Path directory) throws Exception {
        try (TrialServer server = new TrialServer(directory)) {
            RunningServer http = RunningServer.at(server.port());
            assertEquals(201, http.post("/api/v1/put", put("long", LONG)).status());
            String transaction = "/api/v1/tx/"
                    + JsonTree.object(JsonTree.parse(http.post("/api/v1/tx", "").body()))
                            .get("tx_id");

            try (MemoryBudget.Account others = server.memory.forRequest()) {
                // The first put may give its memory back a moment after its answer.
                ShardedServers.await("only the transaction takes memory", () -> server.memory.taken() < LONG.length());
                assertTrue(others.tryTake(server.memory.max() - server.memory.taken()));

                assertEquals(
                        429,
                        http.post("/api/v1/put", put("other", "x".repeat(20_000)))
                                .status());
                assertEquals(429, http.get("/api/v1/get/long").status());
                assertEquals(
                        429, http.post(transaction + "/put", put("short", "v")).status());
                assertEquals(429, http.get(WATCH).status());
                assertEquals(201, http.post("/api/v1/put", put("short", "v")).status());
                assertEquals(200, http.get("/api/v1/get/short").status());
            }

            assertEquals(200, http.get("/api/v1/get/long").status());
            assertEquals(
                    200, http.post(transaction + "/get", "{\"key\":\"long\"}").status());
            assertEquals(200, http.post(transaction + "/rollback", "").status());
            ShardedServers.await("all memory is given back", () -> server.memory.taken() == 0);
        }
    }
}
