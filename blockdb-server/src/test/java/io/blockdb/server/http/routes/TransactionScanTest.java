package io.blockdb.server.http.routes;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.server.http.fixtures.RunningServer.Answer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The pages of a scan within a transaction. */
@Tag("gate")
class TransactionScanTest {
    @Test
    void aCursorDoesNotLeaveTheRequestedRange(@TempDir Path directory) throws IOException {
        try (RunningServer server = new RunningServer(directory)) {
            for (String key : List.of("a1", "a2", "b1", "c1", "c2")) {
                server.post("/api/v1/put", "{\"key\":\"" + key + "\",\"value\":\"v\"}");
            }
            String scan = "/api/v1/tx/" + server.post("/api/v1/tx", "{}").field("tx_id") + "/scan";
            for (String prefix : List.of("a", "c")) {
                String cursor = server.post(scan, "{\"prefix\":\"" + prefix + "\",\"limit\":1}")
                        .field("cursor");
                String page = "{\"prefix\":\"%s\",\"cursor\":\"" + cursor + "\"}";
                assertEquals(
                        prefix + "2", server.post(scan, page.formatted(prefix)).field("key"));
                Answer outside = server.post(scan, page.formatted("b"));
                assertEquals(400, outside.status(), outside::toString);
            }
        }
    }
}
