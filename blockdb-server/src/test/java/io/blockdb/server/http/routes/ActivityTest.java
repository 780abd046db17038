package io.blockdb.server.http.routes;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blockdb.access.Grant;
import io.blockdb.access.Principal;
import io.blockdb.access.Role;
import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.server.http.fixtures.JsonTree;
import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.server.http.fixtures.RunningServer.Answer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that the lists of the newest writes and of a batch have what the caller may see, and nothing else. */
class ActivityTest {
    @TempDir
    private Path directory;

    private static String bearer(BlockDb db, String name, Grant grant) throws IOException {
        Principal principal = db.principals().add(name, List.of(grant), "");
        return "Authorization: Bearer "
                + db.principals()
                        .createToken(principal.id(), name, 0, "")
                        .text()
                        .reveal();
    }

    /** A batch of keys, each in the table that its first letter names. */
    private static String batch(String... keys) {
        return Stream.of(keys)
                .map(key -> "{\"type\":\"put\",\"table\":\"%s\",\"key\":\"%s\",\"value\":\"v\"}"
                        .formatted(key.charAt(0), key))
                .collect(Collectors.joining(",", "{\"operations\":[", "]}"));
    }

    private static String keys(Answer answer) {
        assertEquals(200, answer.status(), answer::toString);
        return JsonTree.array(JsonTree.object(JsonTree.parse(answer.body())).get("entries")).stream()
                .map(entry -> String.valueOf(JsonTree.object(entry).get("key")))
                .collect(Collectors.joining(" "));
    }

    @Test
    void aMisspeltTableGetsAWarning() throws IOException {
        try (RunningServer server = new RunningServer(directory, Map.of())) {
            server.post("/api/v1/batch", batch("a1"));
            for (String route : List.of("activity?", "activity?to=0&", "diff?", "diff?to=0&", "diff?count=true&")) {
                String path = "/api/v1/" + route + "table=";
                assertEquals(List.of(), warnings(server.get(path + "a")), route);
                assertEquals(
                        List.of("There is no table 'b'. Check the spelling and the case."),
                        warnings(server.get(path + "b")),
                        route);
            }
        }
    }

    private static List<?> warnings(Answer answer) {
        return JsonTree.array(JsonTree.object(JsonTree.parse(answer.body())).get("warnings"));
    }

    @Test
    void callersSeeTheWritesOfTheirTables() throws IOException {
        String auditor;
        String reader;
        String writer;
        try (BlockDb db = BlockDb.open(directory, Options.defaults())) {
            auditor = bearer(db, "auditor", Grant.of(Role.AUDITOR));
            reader = bearer(db, "reader", Grant.of(Role.READER, TableName.of("a")));
            writer = bearer(db, "writer", Grant.of(Role.WRITER));
        }
        try (RunningServer server = new RunningServer(directory, Map.of("auth.enabled", "true"))) {
            server.post("/api/v1/batch", batch("a1"), writer);
            long first = Long.parseLong(server.post("/api/v1/batch", batch("a2", "b1", "a3"), writer)
                    .field("sequence_number"));
            String id = server.post("/api/v1/tx", "{}", writer).field("tx_id");
            server.post("/api/v1/tx/" + id + "/put", "{\"table\":\"b\",\"key\":\"b2\",\"value\":\"v\"}", writer);
            server.post("/api/v1/tx/" + id + "/commit", "{}", writer);

            String recent = "/api/v1/ledger/recent";
            assertEquals("b2 a3 b1 a2 a1", keys(server.get(recent, auditor)));
            assertEquals("a3 a2", keys(server.get(recent + "?limit=2", reader)));
            assertEquals("", keys(server.get(recent, writer)));

            String batch = "/api/v1/ledger/batch?sequence=";
            Answer whole = server.get(batch + (first + 2), auditor);
            assertEquals("a2 b1 a3", keys(whole));
            assertEquals("null false", whole.field("tx_id") + " " + whole.field("withheld"));
            assertEquals("b1", keys(server.get(batch + first + "&skip=1&limit=1", auditor)));
            Answer part = server.get(batch + first, reader);
            assertEquals("a2 a3", keys(part));
            assertEquals("2 true", part.field("count") + " " + part.field("withheld"));
            assertEquals(403, server.get(batch + (first + 1), reader).status());
            assertEquals(403, server.get(batch + 0, reader).status());
            String newest = server.get(recent, auditor).field("sequence_number");
            assertEquals(id, server.get(batch + newest, auditor).field("tx_id"));
        }
    }
}
