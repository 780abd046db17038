package io.blockdb.system.conformance;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.blockdb.server.Server;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.testing.lies.Responder;
import io.blockdb.testing.lies.RoundTrip.Reply;
import io.blockdb.testing.lies.RoundTrip.Request;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/** A real server in this process. Its proofs of state come in pages of three rows, so that short lists have several. */
final class Site implements Responder, AutoCloseable {
    static final ObjectMapper JSON = new ObjectMapper();

    private final Server server;
    private final Responder http;
    private final Map<String, String> asAdmin = new HashMap<>(Map.of("content-type", "application/json"));
    private final Queue<Request> rollbacks = new ConcurrentLinkedQueue<>();

    /** @param token of an admin; null switches authentication off */
    Site(Path directory, String token, Map<String, String> more) throws IOException {
        Map<String, String> settings = new HashMap<>(Map.of(
                "database.data_dir",
                directory.toString(),
                "server.port",
                "0",
                "server.shutdown_timeout",
                "0s",
                "auth.enabled",
                Boolean.toString(token != null)));
        settings.putAll(more);
        server = Server.start(ServerConfig.of(settings));
        http = Responder.at(server.port());
        if (token != null) {
            asAdmin.put("authorization", "Bearer " + token);
        }
    }

    Map<String, String> asAdmin() {
        return asAdmin;
    }

    int port() {
        return server.port();
    }

    @Override
    public Reply answer(Request request) throws IOException {
        String target = request.target();
        if (target.matches("/api/v1/state/(scan|history).*\\?.*")) {
            target = target.replaceAll("(?<=[?&])limit=\\d+&?", "")
                    .replaceFirst("\\?", "?limit=3&")
                    .replaceFirst("&$", "");
        }
        Reply reply = http.answer(request.withTarget(target));
        if (target.matches("/api/v1/tx(\\?.*)?") && reply.status() < 300) {
            String id = JSON.readTree(reply.body()).get("tx_id").asText();
            rollbacks.add(new Request("POST", "/api/v1/tx/" + id + "/rollback", request.headers(), ""));
        }
        return reply;
    }

    /** Frees the locks of transactions whose client has lost them. */
    void endTransactions() throws IOException {
        for (Request next = rollbacks.poll(); next != null; next = rollbacks.poll()) {
            http.answer(next);
        }
    }

    /** Reads as an admin. The result may be an error. */
    JsonNode get(String path) throws IOException {
        return JSON.readTree(bytes(path));
    }

    byte[] bytes(String path) throws IOException {
        return reply(path).body().getBytes(ISO_8859_1);
    }

    Reply reply(String path) throws IOException {
        return http.answer(new Request("GET", "/api/v1/" + path, asAdmin, ""));
    }

    JsonNode post(String path, Map<String, ?> body) throws IOException {
        Reply reply = http.answer(new Request("POST", "/api/v1/" + path, asAdmin, JSON.writeValueAsString(body)));
        assertTrue(reply.status() < 300, reply::body);
        return JSON.readTree(reply.body());
    }

    JsonNode put(String table, String key, String value) throws IOException {
        return post("put", Map.of("table", table, "key", key, "value", value));
    }

    /** Writes all in one batch. */
    JsonNode put(String table, Map<String, String> values) throws IOException {
        return post(
                "batch",
                Map.of(
                        "table",
                        table,
                        "operations",
                        values.entrySet().stream()
                                .sorted(Map.Entry.comparingByKey())
                                .map(each -> Map.of("type", "put", "key", each.getKey(), "value", each.getValue()))
                                .toList()));
    }

    void deleteIfPresent(String table, String key) throws IOException {
        if (get("get/" + key.replace("/", "%2F") + "?table=" + table).has("value")) {
            post("batch", Map.of("table", table, "operations", List.of(Map.of("type", "delete", "key", key))));
        }
    }

    void erase(String table, String key) throws IOException {
        long sequence = get("get/" + key.replace("/", "%2F") + "?table=" + table)
                .get("sequence_number")
                .asLong();
        post(
                "erase",
                Map.of("table", table, "key", key, "sequence_number", sequence, "reason", "asked", "wait_ms", 60_000));
    }

    @Override
    public void close() throws IOException {
        server.close();
    }
}
