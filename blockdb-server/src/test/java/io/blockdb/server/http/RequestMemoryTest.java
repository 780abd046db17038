package io.blockdb.server.http;

import static io.blockdb.testing.Await.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.server.http.fixtures.JsonTree;
import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.server.http.fixtures.TrialServer;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.MemoryBudget;
import io.blockdb.service.StoreException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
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
                await("only the transaction takes memory", () -> server.memory.taken() < LONG.length());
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
            await("all memory is given back", () -> server.memory.taken() == 0);
        }
    }

    @Test
    void aListingCountsTheEscapesOfItsValues(@TempDir Path directory) throws Exception {
        try (TrialServer server = new TrialServer(directory);
                MemoryBudget.Account others = server.memory.forRequest()) {
            server.node().database().put(TableName.of("letters"), new byte[] {'k'}, LONG.getBytes(UTF_8));
            server.node().database().put(TableName.of("zeros"), new byte[] {'k'}, new byte[LONG.length()]);
            for (String table : List.of("letters", "zeros")) {
                server.node().database().put(TableName.of(table), new byte[] {'l'}, new byte[1]);
            }
            others.take(server.memory.max() - 4L * LONG.length(), "others");
            RunningServer http = RunningServer.at(server.port());
            assertEquals(200, http.get("/letters/store").status());
            await("its memory is given back", () -> server.memory.taken() == others.held());
            assertEquals(429, http.get("/zeros/store").status());
        }
    }

    @Test
    void theLongAnswerToAWriteIsNotRefused(@TempDir Path directory) throws Exception {
        try (TrialServer server = new TrialServer(directory);
                MemoryBudget.Account others = server.memory.forRequest()) {
            others.take(server.memory.max(), "others");
            List<Map<String, String>> puts = IntStream.range(0, 300)
                    .mapToObj(i -> Map.of("type", "put", "key", "k" + i, "value", ""))
                    .toList();
            RunningServer.Answer answer =
                    RunningServer.at(server.port()).post("/api/v1/batch", JsonTree.text(Map.of("operations", puts)));
            assertEquals(201, answer.status(), answer::toString);
            assertTrue(answer.body().length() > HttpResponseSender.AT_ONCE, answer::toString);

            String other = JsonTree.text(Map.of("table", "other", "operations", puts));
            answer = RunningServer.at(server.port()).post("/api/v1/batch?_signatures=1", other, "Idempotency-Key: r");
            assertEquals(201, answer.status(), answer::toString);
            assertFalse(answer.body().contains("\"written\""), "the evidence has no room");
        }
    }

    @Test
    void aBodyCountsOnlyWhatHasArrived(@TempDir Path directory) throws Exception {
        try (TrialServer server = new TrialServer(directory)) {
            String head = "POST /api/v1/ingest/events?key=id HTTP/1.1\r\nHost: test\r\nConnection: close\r\n";
            try (Socket slow = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
                slow.getOutputStream().write((head + "Content-Length: 11000000\r\n\r\n" + LONG).getBytes(UTF_8));
                await("the part is counted", () -> server.memory.taken() == 4L * LONG.length());
            }
            await("the part is given back", () -> server.memory.taken() == 0);

            try (MemoryBudget.Account others = server.memory.forRequest()) {
                others.take(server.memory.max(), "others");
                String chunked = head + "Transfer-Encoding: chunked\r\n\r\n8\r\n{\"id\":1}\r\n0\r\n\r\n";
                assertEquals("1", RunningServer.raw(server.port(), chunked).field("written"));
            }
        }
    }

    @Test
    @Tag("gate")
    void aSearchHoldsNeitherAllValuesThatItReadsNorAllCopiesOfOne(@TempDir Path directory) throws Exception {
        try (TrialServer server = new TrialServer(directory)) {
            RunningServer http = RunningServer.at(server.port());
            String value = "{\"n\":2,\"a\":{\"a\":{\"a\":\"" + LONG.repeat(30) + "\"}}}";
            server.node().database().put(TableName.of("healthcare"), new byte[] {'k'}, value.getBytes(UTF_8));
            String find = "/api/v1/find?table=healthcare&keys_only=true&";
            assertEquals(200, http.get(find + "fields=a,a.a").status());
            assertEquals(413, http.get(find + "fields=a,a.a,a.a.a").status());
            assertEquals(200, http.get("/healthcare/key/k").status());

            await("all memory is given back", () -> server.memory.taken() == 0);
            try (MemoryBudget.Account others = server.memory.forRequest()) {
                others.take(server.memory.max(), "others");
                assertEquals("2", http.get(find + "sum=n").field("sum(n)"));
                assertEquals(429, http.get("/healthcare/key/k").status());
            }
        }
    }

    @Test
    void aRequestLargerThanTheWholeBudgetIsTooLargeRatherThanBusy() {
        MemoryBudget budget = new MemoryBudget(1000);
        MemoryBudget.Account own = budget.forRequest();
        own.take(600, "this");
        budget.forRequest().take(300, "another");
        assertEquals(
                ErrorCode.BUSY,
                assertThrows(StoreException.class, () -> own.take(400, "this")).code());
        assertEquals(
                ErrorCode.TOO_LARGE,
                assertThrows(StoreException.class, () -> own.take(401, "this")).code());
    }
}
