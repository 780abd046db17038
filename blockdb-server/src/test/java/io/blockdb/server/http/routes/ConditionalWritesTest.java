package io.blockdb.server.http.routes;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.server.http.fixtures.JsonTree;
import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.server.http.fixtures.RunningServer.Answer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Writes with conditions, in fields and in headers. */
@Timeout(120)
class ConditionalWritesTest {
    private static final String GET = "/api/v1/get/k?table=t";

    @TempDir
    private Path directory;

    private RunningServer server;

    @BeforeEach
    void start() throws IOException {
        server = new RunningServer(directory.resolve("db"));
        status(201, server.post("/api/v1/tables", "{\"name\":\"t\",\"policy\":\"versioned\"}"));
    }

    @AfterEach
    void stop() throws IOException {
        server.close();
    }

    private static Answer status(int status, Answer answer) {
        assertEquals(status, answer.status(), answer::toString);
        return answer;
    }

    /** Puts a value under the key {@code k}, with further fields. */
    private Answer put(String value, String fields, String... headers) throws IOException {
        String body = "{\"table\":\"t\",\"key\":\"k\",\"value\":\"" + value + "\"" + fields + "}";
        return server.post("/api/v1/put", body, headers);
    }

    private static void failed(int status, String error, String current, Answer answer) {
        status(status, answer);
        assertEquals(error, answer.field("error"));
        assertEquals("CONDITION_FAILED", answer.field("reason"));
        assertEquals(current, answer.field("current_sequence"), answer::toString);
        assertTrue(answer.field("message").contains("'k'"), answer::toString);
    }

    @Test
    void fieldsOfAPut() throws IOException {
        failed(409, "Conflict", "", put("0", ",\"if_sequence\":5"));
        String first = status(201, put("1", ",\"if_absent\":true")).field("sequence_number");
        failed(409, "Conflict", first, put("2", ",\"if_absent\":true"));
        String second = status(201, put("2", ",\"if_sequence\":" + first)).field("sequence_number");
        failed(409, "Conflict", second, put("3", ",\"if_sequence\":" + first));
        status(201, put("3", ",\"if_absent\":false"));
    }

    @Test
    void headersTakeTheTagOfEveryForm() throws IOException {
        status(201, put("1", "", "If-None-Match: *"));
        String sequence = server.get(GET).field("sequence_number");
        failed(412, "PreconditionFailed", sequence, put("2", "", "If-None-Match: *"));
        String stale = server.get(GET).header("ETag");
        String base64 = "/api/v1/get/aw==?table=t&encoding=base64";
        for (String path : List.of(GET, GET + "&raw=true", base64, GET + "&receipt=true")) {
            String tag = status(200, server.get(path)).header("ETag");
            status(201, put("2", "", "If-Match: " + tag));
        }
        sequence = server.get(GET).field("sequence_number");
        failed(412, "PreconditionFailed", sequence, put("3", "", "If-Match: " + stale));
        String delete = "/api/v1/keys/k?table=t";
        failed(412, "PreconditionFailed", sequence, server.send("DELETE", delete, null, "If-Match: " + stale));
        String tag = server.get(GET).header("ETag");
        status(200, server.send("DELETE", delete, null, "If-Match: " + tag));
        failed(412, "PreconditionFailed", "", server.send("DELETE", delete, null, "If-Match: " + tag));
    }

    @Test
    void aBatchNamesTheOperationWhoseConditionFailed() throws IOException {
        String sequence = status(201, put("1", "")).field("sequence_number");
        String other = "{\"operations\":[{\"table\":\"t\",\"key\":\"new\",\"value\":\"\",\"if_absent\":true},"
                + "{\"type\":\"delete\",\"table\":\"t\",\"key\":\"k\",\"if_sequence\":";
        Answer refused = server.post("/api/v1/batch", other + "1}]}");
        failed(409, "Conflict", sequence, refused);
        assertEquals("1", refused.field("operation"));
        status(404, server.get("/api/v1/get/new?table=t"));
        status(201, server.post("/api/v1/batch", other + sequence + "}]}"));
    }

    /** A batch that writes a number to {@code k}, and ends with a put of a key. */
    private static String step(int number, String lastKey, String fields) {
        return """
                {"table":"t","on_behalf_of":"u%1$s","operations":[{"key":"k","value":"%1$s"%3$s},{"key":"%2$s","value":""}]}""".formatted(number, lastKey, fields);
    }

    private Answer chain(List<String> batches, String... headers) throws IOException {
        return server.post("/api/v1/batches", "{\"batches\":" + batches + "}", headers);
    }

    private static List<?> list(Answer answer, String field) {
        return JsonTree.array(
                JsonTree.object(JsonTree.parse(status(200, answer).body())).get(field));
    }

    @Test
    void aChainEndsAtItsFirstRefusal() throws IOException {
        String unrelated = "{\"operations\":[{\"table\":\"t\",\"key\":\"d\",\"value\":\"\"}]}";
        List<String> batches =
                List.of(step(1, "a", ""), step(2, "b", ""), step(3, "c", ",\"if_absent\":true"), unrelated);
        List<?> written = list(chain(batches), "sequence_numbers");
        assertEquals(2, written.size());
        assertEquals("/u2", server.get(GET).field("author"));
        failed(409, "Conflict", written.get(1).toString(), chain(batches.subList(2, 4)));
        status(400, chain(List.of(step(4, "c", ""), step(5, "c", ""))));
        status(400, chain(List.of(unrelated), "Idempotency-Key: a"));
        status(400, chain(List.of()));
        for (String bad : List.of("null", "{}")) {
            assertTrue(status(400, chain(List.of(unrelated, bad))).body().contains("batch 1"));
        }
        status(413, chain(Collections.nCopies(10_001, unrelated)));
        Answer found = server.post("/api/v1/lookup?table=t", "[\"a\",\"b\",\"c\",\"c\",\"d\"]");
        assertEquals(2, list(found, "entries").size());
        assertEquals("5", found.field("count"));
    }

    /** The other writer's batches have the same length, so they push each put to the expected place of the next one. */
    @Test
    @Tag("gate")
    void anotherWriterLeavesNoHoleInAChain() throws Exception {
        List<String> batches =
                IntStream.range(0, 200).mapToObj(n -> step(n, "s" + n, "")).toList();
        FutureTask<Boolean> chained = new FutureTask<>(() -> {
            for (int done = 0; done < batches.size(); ) {
                done += list(chain(batches.subList(done, Math.min(done + 10, batches.size()))), "sequence_numbers")
                        .size();
            }
            return true;
        });
        new Thread(chained).start();
        while (!chained.isDone()) {
            status(201, server.post("/api/v1/batch", step(0, "y", "").replace("\"k\"", "\"x\"")));
        }
        assertTrue(chained.get());
        assertEquals(
                IntStream.range(0, batches.size()).mapToObj(Integer::toString).toList(),
                list(server.get("/api/v1/history/k?table=t"), "revisions").stream()
                        .map(each -> JsonTree.object(each).get("value"))
                        .toList());
    }

    @Test
    void aRepeatedRequestGetsItsFirstAnswer() throws IOException {
        String first = status(201, put("1", ",\"if_absent\":true", "Idempotency-Key: a"))
                .field("sequence_number");
        status(201, put("2", ""));
        Answer again = status(200, put("1", ",\"if_absent\":true", "Idempotency-Key: a"));
        assertEquals(first, again.field("sequence_number"));
    }

    @Test
    void whatIsNoConditionIsRefused() throws IOException {
        for (String fields : List.of(
                ",\"if_sequence\":null",
                ",\"if_sequence\":0",
                ",\"if_sequence\":\"5\"",
                ",\"if_absent\":null",
                ",\"if_absent\":1",
                ",\"if_absent\":true,\"if_sequence\":5")) {
            status(400, put("1", fields));
        }
        status(400, put("1", "", "If-Match: *"));
        status(400, put("1", "", "If-None-Match: \"5\""));
        status(400, put("1", ",\"if_absent\":true", "If-None-Match: *"));
        status(400, server.send("DELETE", "/api/v1/keys/k?table=t", null, "If-None-Match: *"));
        status(
                400,
                server.post(
                        "/api/v1/batch",
                        "{\"table\":\"t\",\"operations\":[{\"type\":\"delete\",\"key\":\"k\",\"if_absent\":true}]}"));
        status(404, server.get(GET));
    }
}
