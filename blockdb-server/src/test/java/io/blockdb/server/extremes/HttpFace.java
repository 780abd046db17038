package io.blockdb.server.extremes;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.blockdb.server.http.fixtures.RunningServer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.URLEncoder;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.zip.GZIPOutputStream;

/** The routes of {@code openapi.json}. */
final class HttpFace implements Face {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final int FEED_MILLIS = 1_000;

    private final int port;
    private final RunningServer http;
    private final JsonNode description;

    HttpFace(int port) throws IOException {
        this.port = port;
        this.http = RunningServer.at(port);
        try (InputStream in = HttpFace.class.getResourceAsStream("/io/blockdb/server/http/openapi.json")) {
            this.description = JSON.readTree(in);
        }
    }

    /** Without the change of members, which calls other servers. */
    @Override
    public List<String> operations() {
        List<String> all = new ArrayList<>();
        description
                .get("paths")
                .properties()
                .forEach(path -> path.getValue().properties().stream()
                        .filter(method -> method.getValue().has("operationId"))
                        .forEach(method -> all.add(method.getKey() + " " + path.getKey())));
        all.removeIf(operation -> operation.matches(".* /cluster/(add|remove|transfer-leadership).*"));
        return all;
    }

    private JsonNode resolved(JsonNode node) {
        return node.has("$ref")
                ? resolved(description.at(node.get("$ref").asText().substring(1)))
                : node;
    }

    @Override
    public Callable<Outcome> request(String operation, Extremes extremes) throws IOException {
        String method = operation.substring(0, operation.indexOf(' '));
        String template = operation.substring(method.length() + 1);
        JsonNode route = description.get("paths").get(template);
        Map<String, String> arguments = new LinkedHashMap<>();
        for (JsonNode list : List.of(route.path("parameters"), route.get(method).path("parameters"))) {
            for (JsonNode each : list) {
                JsonNode parameter = resolved(each);
                String name = parameter.get("name").asText();
                String value = extremes.argument(name, 16_000);
                if (value != null || parameter.path("required").asBoolean()) {
                    arguments.put(name, Objects.requireNonNullElse(value, "1"));
                }
            }
        }
        byte[] body = body(template, route.get(method), extremes, arguments);
        arguments.remove("tx_id");
        String path = template;
        List<String> query = new ArrayList<>();
        for (Map.Entry<String, String> each : arguments.entrySet()) {
            String value = URLEncoder.encode(each.getValue(), UTF_8).replace("+", "%20");
            if (path.contains("{" + each.getKey() + "}")) {
                path = path.replace("{" + each.getKey() + "}", value);
            } else {
                query.add(each.getKey() + "=" + value);
            }
        }
        String line =
                method.toUpperCase(Locale.ROOT) + " " + path + (query.isEmpty() ? "" : "?" + String.join("&", query));
        boolean chunked = body.length > 0 && extremes.random.nextBoolean();
        return () -> {
            if (!line.contains("{tx_id}")) {
                return send(line, body, chunked, Face.isSlow(extremes));
            }
            String id = http.post("/api/v1/tx", "").field("tx_id");
            Outcome outcome = send(line.replace("{tx_id}", id), body, chunked, Face.isSlow(extremes));
            send("POST /api/v1/tx/" + id + "/commit", new byte[0], false, false);
            return outcome;
        };
    }

    private byte[] body(String template, JsonNode operation, Extremes extremes, Map<String, String> arguments)
            throws IOException {
        if (template.endsWith("/import") || template.contains("/ingest/")) {
            String format = template.endsWith("/import") ? extremes.oneOf(List.of("csv", "jsonl", "xlsx")) : "jsonl";
            arguments.put("key", "id");
            arguments.remove("value");
            if (template.endsWith("/import")) {
                arguments.putAll(Map.of("format", format, "skip_failed", "true"));
            } else {
                arguments.put("refused", "refused");
            }
            if (format.equals("xlsx")) {
                arguments.put("sheet", "1");
                return extremes.workbook();
            }
            boolean enveloped = format.equals("jsonl") && extremes.random.nextBoolean();
            if (enveloped) {
                arguments.put("array", "Records");
            }
            byte[] text = (format.equals("csv") ? extremes.csv() : extremes.events(enveloped)).getBytes(UTF_8);
            return extremes.random.nextInt(4) == 0 ? gzip(text) : text;
        }
        JsonNode schema = resolved(operation.path("requestBody")).at("/content/application~1json/schema");
        if (schema.isMissingNode()) {
            return new byte[0];
        }
        arguments.remove("table", template.contains("{table}") ? "" : arguments.get("table"));
        return JSON.writeValueAsBytes(value("", schema, extremes, Extremes.BATCH_MAX));
    }

    private static byte[] gzip(byte[] text) throws IOException {
        ByteArrayOutputStream packed = new ByteArrayOutputStream();
        try (OutputStream out = new GZIPOutputStream(packed)) {
            out.write(text);
        }
        return packed.toByteArray();
    }

    /** Null if the field is left out. */
    private JsonNode value(String name, JsonNode reference, Extremes extremes, int room) throws IOException {
        JsonNode schema = resolved(reference);
        if (schema.has("properties")) {
            ObjectNode object = JSON.createObjectNode();
            for (Map.Entry<String, JsonNode> field : schema.get("properties").properties()) {
                JsonNode value = field.getKey().equals("key") && name.equals("operations")
                        ? object.textNode(extremes.fresh(Math.min(64_000, room / 4)))
                        : value(field.getKey(), field.getValue(), extremes, room * 3 / 4);
                if (value != null) {
                    object.set(field.getKey(), value);
                } else if (schema.path("required").toString().contains('"' + field.getKey() + '"')) {
                    object.put(
                            field.getKey(),
                            resolved(field.getValue()).path("enum").path(0).asText("a"));
                }
            }
            return object;
        }
        if (schema.has("items")) {
            ArrayNode array = JSON.createArrayNode();
            for (int i = 0, count = name.equals("batches") ? 2 : extremes.count(10_000); i < count; i++) {
                JsonNode item = value(name.isEmpty() ? "key" : name, schema.get("items"), extremes, room / count);
                if (item == null) {
                    return null;
                }
                array.add(item);
            }
            return array;
        }
        String text = extremes.argument(name, room);
        boolean string = schema.path("type").toString().contains("string");
        return text == null ? null : string ? JSON.getNodeFactory().textNode(text) : JSON.readTree(text);
    }

    private Outcome send(String line, byte[] body, boolean chunked, boolean slow) throws Exception {
        ByteArrayOutputStream request = new ByteArrayOutputStream();
        request.writeBytes((line
                        + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nContent-Type: application/json\r\n"
                        + (chunked
                                ? "Transfer-Encoding: chunked\r\n\r\n" + Integer.toHexString(body.length) + "\r\n"
                                : "Content-Length: " + body.length + "\r\n\r\n"))
                .getBytes(UTF_8));
        request.writeBytes(body);
        request.writeBytes((chunked ? "\r\n0\r\n\r\n" : "").getBytes(UTF_8));
        String answer = "";
        try (Socket socket = Face.send(port, request.toByteArray(), slow)) {
            InputStream in = socket.getInputStream();
            answer = new String(in.readNBytes("HTTP/1.1 200".length()), UTF_8);
            if (answer.endsWith("200") && line.matches("GET (/api/v1/watch|/[a-z]+/subscribe/).*")) {
                socket.setSoTimeout(FEED_MILLIS);
            }
            answer += new String(in.readNBytes(1_500), UTF_8);
            in.transferTo(OutputStream.nullOutputStream());
        } catch (SocketTimeoutException e) {
            return new Outcome(answer.startsWith("HTTP/1.1 200") ? Verdict.DONE : Verdict.BROKEN, "no end: " + answer);
        } catch (SocketException e) {
            answer += e; // The system resets a connection whose request was not read to its end.
        }
        Verdict verdict = answer.matches("(?s)HTTP/1.1 [23].*")
                ? Verdict.DONE
                : answer.startsWith("HTTP/1.1 429")
                        ? Verdict.BUSY
                        : answer.startsWith("HTTP/1.1 500") ? Verdict.BROKEN : Verdict.REFUSED;
        return new Outcome(verdict, answer.replaceFirst("(?s)\r\n.*\"detail\"", ""));
    }
}
