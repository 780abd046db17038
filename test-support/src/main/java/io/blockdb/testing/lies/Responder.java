package io.blockdb.testing.lies;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.blockdb.testing.lies.RoundTrip.Reply;
import io.blockdb.testing.lies.RoundTrip.Request;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/** Answers requests: a real server, or a lie. Several threads may call it at once. */
public interface Responder {
    /** The answer, or {@link Reply#LOST}. */
    Reply answer(Request request) throws IOException;

    /** The server on a port of the loopback address. */
    static Responder at(int port) {
        Set<String> ofOneConnection = Set.of(
                "accept-encoding", "connection", "content-length", "expect", "host", "origin", "transfer-encoding");
        HttpClient http = HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .executor(Runnable::run)
                .proxy(HttpClient.Builder.NO_PROXY)
                .build();
        return request -> {
            HttpRequest.Builder sent = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + request.target()))
                    .timeout(Duration.ofMinutes(2))
                    .method(request.method(), HttpRequest.BodyPublishers.ofString(request.body(), ISO_8859_1));
            request.headers().entrySet().stream()
                    .filter(header -> !ofOneConnection.contains(header.getKey()))
                    .forEach(header -> sent.header(header.getKey(), header.getValue()));
            try {
                HttpResponse<String> got = http.send(sent.build(), HttpResponse.BodyHandlers.ofString(ISO_8859_1));
                Map<String, String> headers = new HashMap<>();
                got.headers()
                        .map()
                        .forEach((name, values) -> headers.put(name.toLowerCase(Locale.ROOT), values.get(0)));
                headers.keySet().removeAll(ofOneConnection);
                return new Reply(got.statusCode(), headers, got.body());
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new InterruptedIOException("interrupted while waiting for " + request.route());
            }
        };
    }
}
