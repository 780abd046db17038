package io.blockdb.server.disclosure;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Empty;
import com.google.protobuf.TextFormat;
import io.blockdb.server.grpc.GrpcClient;
import io.blockdb.server.http.fixtures.Description;
import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.server.redis.RespClient;
import io.blockdb.v1.BlockDbProto;
import io.blockdb.v1.WatchResponse;
import io.blockdb.v1.standard.HealthProto;
import io.blockdb.v1.standard.ReflectionProto;
import io.grpc.StatusRuntimeException;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Sends a request in the notation of {@code requests.txt} over HTTP, gRPC or the Redis protocol. Any thread may call. */
final class Faces implements AutoCloseable {
    private static final Map<String, MethodDescriptor> METHODS = Stream.of(
                    BlockDbProto.getDescriptor(), HealthProto.getDescriptor(), ReflectionProto.getDescriptor())
            .flatMap(file -> file.getServices().stream())
            .flatMap(service -> service.getMethods().stream())
            .collect(Collectors.toMap(
                    method -> (method.getService().getName() + "." + method.getName()).replace("BlockDbService.", ""),
                    method -> method));

    private final HttpClient http = HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .executor(Runnable::run)
            .proxy(HttpClient.Builder.NO_PROXY)
            .build();
    private final List<String> routes;
    private final GrpcClient grpc;
    private final int port;
    private final int redisPort;

    /**
     * An answer.
     *
     * @param forbidden whether the server has refused the caller, and not the request
     * @param bytes all of it, with status, headers and trailers
     */
    record Reply(boolean succeeded, boolean forbidden, String bytes) {
        String field(String name) {
            assertTrue(succeeded, bytes);
            return new RunningServer.Answer(0, "", bytes).field(name);
        }
    }

    Faces(int port, int redisPort) throws IOException {
        this.routes = new Description()
                .operations().values().stream()
                        .map(each -> each.method() + " " + each.path())
                        .toList();
        this.grpc = new GrpcClient(port);
        this.port = port;
        this.redisPort = redisPort;
    }

    /** All operations that the server describes. */
    Set<String> operations(String token) throws IOException {
        Set<String> all = new TreeSet<>(routes);
        METHODS.keySet().forEach(method -> all.add("GRPC " + method));
        Pattern.compile("\\[\"([^\"]+)\", :")
                .matcher(redis(token, "command").bytes)
                .results()
                .forEach(name -> all.add("REDIS " + name.group(1)));
        return all;
    }

    /** The operation that a request covers. */
    String operationOf(String request) {
        String[] words = request.replaceFirst("^REDIS .*; ", "REDIS ").split("[ ?]", -1);
        String called = words[0] + " " + words[1];
        return routes.stream()
                .filter(route -> called.matches(route.replace("{index}", ".+").replaceAll("\\{\\w+}", "[^/]+")))
                .max(Comparator.comparingInt(
                        route -> route.replaceAll("\\{\\w+}", "").length()))
                .orElse(called);
    }

    /** Sends a request with a token, or without one if that is null. */
    Reply send(String token, String request) throws Exception {
        String[] words = request.split(" ", 3);
        String rest = words.length > 2 ? words[2] : "";
        return switch (words[0]) {
            case "REDIS" -> redis(token, request.substring("REDIS ".length()).split("; ", -1));
            case "GRPC" -> grpc(token, METHODS.get(words[1]), rest);
            default -> http(token, words[0], words[1], rest);
        };
    }

    private Reply http(String token, String method, String path, String rest) throws Exception {
        String[] parts = rest.split(" ?@", -1);
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
                .method(method, HttpRequest.BodyPublishers.ofString(parts[0].replace('\'', '"')))
                .header("Content-Type", "application/json");
        Stream.of(parts)
                .skip(1)
                .map(header -> header.split(": ", 2))
                .forEach(header -> request.setHeader(header[0], header[1]));
        if (token != null) {
            request.header("Authorization", "Bearer " + token);
        }
        HttpResponse<InputStream> response = http.send(request.build(), HttpResponse.BodyHandlers.ofInputStream());
        int status = response.statusCode();
        try (InputStream in = response.body()) {
            boolean feed =
                    response.headers().firstValue("Content-Type").orElse("").startsWith("text/event-stream");
            String body = feed ? events(in) : new String(in.readAllBytes(), ISO_8859_1);
            return new Reply(
                    status < 400,
                    status == 401 || status == 403,
                    status + " " + body + "\n" + response.headers().map());
        }
    }

    /** Reads up to a heartbeat with a position, which a feed sends once it has caught up. */
    private static String events(InputStream in) throws IOException {
        BufferedReader lines = new BufferedReader(new InputStreamReader(in, ISO_8859_1));
        StringBuilder events = new StringBuilder();
        String before = "";
        for (boolean caughtUp = false; !caughtUp; ) {
            String line = Objects.requireNonNull(lines.readLine(), events::toString);
            caughtUp = before.equals(":") && line.startsWith("id: ");
            events.append(line).append('\n');
            before = line;
        }
        return events.toString();
    }

    private Reply grpc(String token, MethodDescriptor method, String messages) throws IOException {
        StringBuilder bytes = new StringBuilder();
        // An empty message keeps all fields as unknown ones.
        try (GrpcClient.Exchange<Empty> call = grpc.as(token == null ? null : "Bearer " + token)
                .open(method.getService().getFullName() + "/" + method.getName(), Empty.parser())) {
            for (String text : messages.split("; ", -1)) {
                DynamicMessage.Builder message = DynamicMessage.newBuilder(method.getInputType());
                TextFormat.merge(text, message);
                call.send(message.build().toByteArray());
            }
            for (Empty answer = call.end().next(); answer != null; answer = call.next()) {
                boolean first = bytes.isEmpty();
                bytes.append(answer.toByteString().toString(ISO_8859_1));
                if (method.equals(METHODS.get("Health.Watch"))
                        || (method.equals(METHODS.get("Watch")) && !first && hasCaughtUp(answer))) {
                    break;
                }
            }
            return new Reply(true, false, bytes.toString());
        } catch (StatusRuntimeException e) {
            String code = e.getStatus().getCode().name();
            return new Reply(
                    false,
                    code.equals("PERMISSION_DENIED") || code.equals("UNAUTHENTICATED"),
                    e.getMessage() + " " + e.getTrailers() + bytes);
        }
    }

    private static boolean hasCaughtUp(Empty answer) throws IOException {
        WatchResponse event = WatchResponse.parseFrom(answer.toByteString());
        return !event.hasEntry() && !event.getEventId().isEmpty();
    }

    private Reply redis(String token, String... commands) throws IOException {
        try (RespClient client = connect(token)) {
            List<String> replies = new ArrayList<>();
            for (String command : commands) {
                replies.add(client.say(command));
            }
            String all = String.join(" ", replies);
            return new Reply(
                    replies.stream().noneMatch(reply -> reply.startsWith("-")),
                    all.contains("NOPERM") || all.contains("NOAUTH"),
                    all);
        }
    }

    RespClient connect(String token) throws IOException {
        RespClient client = RespClient.connect(redisPort);
        if (token != null) {
            assertEquals("+OK", client.say("auth " + token));
        }
        return client;
    }

    @Override
    public void close() {
        grpc.close();
    }
}
