package io.blockdb.server.http.openapi;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.server.http.fixtures.Description;
import io.blockdb.server.http.fixtures.JsonTree;
import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.server.http.fixtures.RunningServer.Answer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Sends requests based on the API description, and checks the responses against it. */
final class Asking {
    /** The schema of an event in the live feed. */
    static final Map<String, @Nullable Object> EVENT = Map.of("$ref", "#/components/schemas/Event");

    private final Description description;
    private final Set<String> reached = new TreeSet<>();
    private int port;
    private @Nullable String credentials;

    Asking(Description description) {
        this.description = description;
    }

    /** Sets the server for the following requests, and the credentials: a header, or null. */
    void of(int server, @Nullable String authorization) {
        port = server;
        credentials = authorization;
    }

    /** Whether requests are sent with credentials. */
    boolean authenticated() {
        return credentials != null;
    }

    /** The operations and statuses that occurred, such as {@code put 201}. */
    Set<String> reached() {
        return reached;
    }

    /** A minimal request for an operation, with the required parameters from the examples. */
    Request request(String id) {
        return new Request(description.operation(id));
    }

    /** Sends a request to each operation that lists a status, and expects that status. */
    void everywhere(int status, UnaryOperator<Request> change) throws IOException {
        everywhere(status, operation -> true, change);
    }

    /** As {@link #everywhere(int, UnaryOperator)}, for some of the operations. */
    void everywhere(int status, Predicate<Description.Operation> some, UnaryOperator<Request> change)
            throws IOException {
        for (Description.Operation operation : description.operations().values()) {
            if (some.test(operation)
                    && operation.responses().containsKey(status)
                    && !reached.contains(operation.id() + " " + status)) {
                change.apply(new Request(operation)).expect(status);
            }
        }
    }

    /** A request under construction. */
    final class Request {
        private final Description.Operation operation;
        private final Map<String, String> path = new LinkedHashMap<>();
        private final Map<String, String> query = new LinkedHashMap<>();
        private final List<String> headers = new ArrayList<>();
        private @Nullable String body;

        private Request(Description.Operation operation) {
            this.operation = operation;
            for (Map<String, @Nullable Object> parameter : operation.parameters()) {
                if (Boolean.TRUE.equals(parameter.get("required"))) {
                    Map<String, String> to = "path".equals(parameter.get("in")) ? path : query;
                    to.put(String.valueOf(parameter.get("name")), String.valueOf(parameter.get("example")));
                }
            }
            this.body = operation.body() == null ? null : JsonTree.text(operation.example());
        }

        Description.Operation operation() {
            return operation;
        }

        /** Sets a parameter, which must be in the description. */
        Request with(String name, Object value) {
            Map<String, @Nullable Object> parameter = operation.parameters().stream()
                    .filter(one -> name.equals(one.get("name")))
                    .findFirst()
                    .orElseThrow(() -> new AssertionError(operation.id() + " describes no " + name));
            switch (String.valueOf(parameter.get("in"))) {
                case "path" -> path.put(name, value.toString());
                case "query" -> query.put(name, value.toString());
                default -> headers.add(name + ": " + value);
            }
            return this;
        }

        Request without(String name) {
            query.remove(name);
            return this;
        }

        Request header(String header) {
            headers.add(header);
            return this;
        }

        Request body(String text) {
            body = text;
            return this;
        }

        private String target() {
            String target = operation.path();
            for (Map.Entry<String, String> one : path.entrySet()) {
                target = target.replace("{" + one.getKey() + "}", escaped(one.getValue()));
            }
            StringBuilder all = new StringBuilder(target);
            query.forEach((name, value) -> all.append(all.indexOf("?") < 0 ? '?' : '&')
                    .append(name)
                    .append('=')
                    .append(escaped(value)));
            return all.toString();
        }

        private String escaped(String text) {
            return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
        }

        private String[] allHeaders() {
            List<String> all = new ArrayList<>(headers);
            if (credentials != null && headers.stream().noneMatch(header -> header.startsWith("Authorization:"))) {
                all.add(credentials);
            }
            return all.toArray(new String[0]);
        }

        /** Sends the request. The response must have this status and match the description. */
        Answer expect(int status) throws IOException {
            return checked(status, RunningServer.send(port, operation.method(), target(), body, allHeaders()));
        }

        /** Sends the request with a body that is no text. */
        Answer expect(int status, byte[] file) throws IOException {
            try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
                socket.getOutputStream().write(head(file.length).getBytes(StandardCharsets.UTF_8));
                socket.getOutputStream().write(file);
                return checked(status, RunningServer.read(socket.getInputStream()));
            }
        }

        /** Announces a body that is too long, without sending it. */
        Answer expectTooLarge() throws IOException {
            return checked(413, RunningServer.raw(port, head(100_000_000)));
        }

        private String head(int length) {
            return operation.method() + " " + target() + " HTTP/1.1\r\nHost: test\r\nConnection: close\r\n"
                    + Stream.of(allHeaders()).map(header -> header + "\r\n").collect(Collectors.joining())
                    + "Content-Type: application/json\r\nContent-Length: " + length + "\r\n\r\n";
        }

        /**
         * Sends the request and reads events from the stream until one with a given key. Then closes the connection.
         */
        Answer expectEvents(String last) throws IOException {
            String head = operation.method() + " " + target() + " HTTP/1.1\r\nHost: test\r\n"
                    + String.join(
                            "",
                            List.of(allHeaders()).stream()
                                    .map(header -> header + "\r\n")
                                    .toList())
                    + "\r\n";
            Answer answer = RunningServer.rawUntil(port, head, "\"key\":\"" + last + "\"");
            answer.body()
                    .lines()
                    .filter(line -> line.startsWith("data: "))
                    .forEach(line -> assertEquals(
                            List.of(), description.schemas().problems(EVENT, JsonTree.parse(line.substring(6))), line));
            return checked(200, answer);
        }

        private Answer checked(int status, Answer answer) {
            String what = operation.id() + " " + status;
            assertEquals(status, answer.status(), () -> what + ": " + target() + " " + body + "\n" + answer);
            Map<String, @Nullable Object> response = operation.responses().get(status);
            assertNotNull(response, () -> what + " is not described: " + answer);
            List<String> problems = new ArrayList<>();
            assertFalse(answer.header("X-Request-Id").isEmpty(), () -> what + ": " + answer);
            checkHeaders(response, answer, problems);
            checkBody(response, answer, problems);
            boolean choosesType = target().contains("raw=true")
                    || Stream.of(allHeaders()).anyMatch(header -> header.startsWith("Accept:"));
            if (!choosesType && !answer.body().isEmpty() && !isStandardContent(response, answer)) {
                problems.add("the default type is not under content, where other tools look for it");
            }
            assertTrue(problems.isEmpty(), () -> what + ": " + problems + "\n" + answer);
            reached.add(what);
            return answer;
        }
    }

    private void checkHeaders(Map<String, @Nullable Object> response, Answer answer, List<String> problems) {
        if (response.get("headers") == null) {
            return;
        }
        JsonTree.object(response.get("headers")).forEach((name, about) -> {
            String found = answer.header(name);
            Object schema = JsonTree.object(about).get("schema");
            if (found.isEmpty()) {
                if (!Boolean.FALSE.equals(JsonTree.object(about).get("required"))) {
                    problems.add("the header " + name + " is missing");
                }
                return;
            }
            boolean number = "integer".equals(JsonTree.object(schema).get("type"));
            problems.addAll(description.schemas().problems(schema, number ? Long.valueOf(found) : found));
        });
    }

    private void checkBody(Map<String, @Nullable Object> response, Answer answer, List<String> problems) {
        if (response.get("content") == null) {
            if (!answer.body().isEmpty()) {
                problems.add("there is a body");
            }
            return;
        }
        String type = plain(answer.header("Content-Type"));
        for (Map.Entry<String, @Nullable Object> media :
                Description.forms(response).entrySet()) {
            if (plain(media.getKey()).equals(type)) {
                Object schema = JsonTree.object(media.getValue()).get("schema");
                if (schema != null) {
                    Object value = type.endsWith("json") ? JsonTree.parse(answer.body()) : answer.body();
                    problems.addAll(description.schemas().problems(schema, value));
                }
                return;
            }
        }
        problems.add("the type " + type + " is not described");
    }

    private static boolean isStandardContent(Map<String, @Nullable Object> response, Answer answer) {
        return JsonTree.object(response.getOrDefault("content", Map.of())).keySet().stream()
                .anyMatch(type -> plain(type).equals(plain(answer.header("Content-Type"))));
    }

    private static String plain(String type) {
        return type.replace(" ", "").toLowerCase(Locale.ROOT);
    }
}
