package io.blockdb.server.http.openapi;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.server.http.fixtures.Description;
import io.blockdb.server.http.fixtures.RunningServer.Answer;
import java.io.IOException;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Checks that every query parameter is used: an invalid value is refused with a message that names the parameter. */
record AskingWithBadParameters(Asking asking, Description description) {
    void everything() throws IOException {
        for (Description.Operation operation : description.operations().values()) {
            for (Map<String, @Nullable Object> parameter : operation.parameters()) {
                String name = String.valueOf(parameter.get("name"));
                if ("query".equals(parameter.get("in")) && !operation.path().startsWith("/api/v1/auth/")) {
                    Map<String, @Nullable Object> schema = description.schemas().resolved(parameter.get("schema"));
                    badParameter(operation.id(), name, String.valueOf(schema.get("type")));
                }
            }
        }
        asking.request("block").with("height", "x").expect(400);
    }

    private void badParameter(String id, String name, String type) throws IOException {
        if (name.equals("_key")) {
            return; // Released servers ignore it, so no value is bad. NginxClientsTest sends that of another key.
        }
        if (name.equals("ledger")) {
            Answer answer = asking.request(id).with(name, "00").expect(404);
            assertTrue(answer.field("message").contains("on this server: it keeps"), answer::toString);
            return;
        }
        Asking.Request request = asking.request(id);
        if (id.equals("importFile")) {
            request.with("format", "csv").with("key", "id").body("id,text\n1,a\n");
        }
        switch (name) {
            case "prefix", "from", "to", "key", "from_key", "to_key" -> {
                if (type.equals("string") && !id.equals("ingest") && !id.equals("importFile")) {
                    request.with("encoding", "base64");
                }
                request.with(name, "{");
            }
            case "table", "tables", "refused", "debezium", "file", "author", "on_behalf_of" ->
                request.with(name, "t".repeat(256));
            case "reference", "key_contains" -> request.with(name, "t".repeat(257));
            default -> request.with(name, "no such thing");
        }
        Answer answer = request.expect(400);
        // An import names its options as the command line does. A request has only one cursor, of either kind.
        String named = name.equals("untrusted_cursor") ? "cursor" : name;
        assertTrue(answer.field("message").replace('-', '_').contains(named), () -> id + " " + name + ": " + answer);
    }
}
