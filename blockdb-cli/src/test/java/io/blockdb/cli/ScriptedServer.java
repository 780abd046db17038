package io.blockdb.cli;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsParameters;
import com.sun.net.httpserver.HttpsServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;

/** A server that gives prepared answers in order, and records the requests. */
final class ScriptedServer implements AutoCloseable {
    /** A request. The path is the original one, including the query. */
    record Asked(String method, String path, Map<String, List<String>> headers, String body) {
        /** The value of a header, or an empty text. */
        String header(String name) {
            return String.join(",", headers.getOrDefault(name, List.of()));
        }

        @Override
        public String toString() {
            return method + " " + path + (body.isEmpty() ? "" : " " + body);
        }
    }

    /** Handles a request. */
    interface Reply {
        void to(HttpExchange exchange) throws IOException;
    }

    private final HttpServer http;
    private final boolean secure;
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final ConcurrentLinkedQueue<Reply> script = new ConcurrentLinkedQueue<>();
    private final List<Asked> asked = new CopyOnWriteArrayList<>();

    ScriptedServer() throws IOException {
        this(HttpServer.create(loopback(), 0), false);
    }

    private ScriptedServer(HttpServer http, boolean secure) {
        this.http = http;
        this.secure = secure;
        http.createContext("/", this::answer);
        http.setExecutor(threads);
        http.start();
    }

    /** Starts a server with TLS, which can require a client certificate. */
    static ScriptedServer secure(SSLContext context, boolean needClient) throws IOException {
        HttpsServer https = HttpsServer.create(loopback(), 0);
        https.setHttpsConfigurator(new HttpsConfigurator(context) {
            @Override
            public void configure(HttpsParameters parameters) {
                SSLParameters ssl = context.getDefaultSSLParameters();
                ssl.setNeedClientAuth(needClient);
                parameters.setSSLParameters(ssl);
            }
        });
        return new ScriptedServer(https, true);
    }

    private static InetSocketAddress loopback() {
        return new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    }

    private void answer(HttpExchange exchange) throws IOException {
        byte[] body = exchange.getRequestBody().readAllBytes();
        asked.add(new Asked(
                exchange.getRequestMethod(),
                exchange.getRequestURI().toString(),
                Map.copyOf(exchange.getRequestHeaders()),
                new String(body, StandardCharsets.UTF_8)));
        Reply reply = script.poll();
        if (reply == null) {
            send(exchange, 500, "text/plain", "nothing more was expected");
        } else {
            reply.to(exchange);
        }
    }

    private static void send(HttpExchange exchange, int status, String type, String body) throws IOException {
        byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
        exchange.getResponseHeaders().set("Content-Type", type);
        exchange.sendResponseHeaders(status, bytes.length == 0 ? -1 : bytes.length);
        exchange.getResponseBody().write(bytes);
        exchange.close();
    }

    /** Answers the next request with this reply. */
    ScriptedServer then(Reply reply) {
        script.add(reply);
        return this;
    }

    /** Answers the next request with JSON. Single quotes are replaced by double quotes. */
    ScriptedServer json(int status, String body) {
        return then(exchange -> send(exchange, status, "application/json", body.replace('\'', '"')));
    }

    /** Answers the next request with text. */
    ScriptedServer text(int status, String type, String body) {
        return then(exchange -> send(exchange, status, type, body));
    }

    /** Answers the next request with a problem, which may have more fields. */
    ScriptedServer problem(int status, String error, String message, String more) {
        String body = "{'type':'urn:blockdb:problem:%s','status':%s,'success':false,'error':'%s','message':'%s'%s}"
                .formatted(error, status, error, message, more);
        return then(exchange -> send(exchange, status, "application/problem+json", body.replace('\'', '"')));
    }

    /** Answers the next request with a problem that says when to retry. */
    ScriptedServer busy(int status, String error, String message) {
        String body = "{\"type\":\"urn:blockdb:problem:" + error + "\",\"status\":" + status + ",\"error\":\"" + error
                + "\",\"message\":\"" + message + "\"}";
        return then(exchange -> {
            exchange.getResponseHeaders().set("Retry-After", "0");
            send(exchange, status, "application/problem+json", body);
        });
    }

    /** Closes the connection after reading the next request. */
    ScriptedServer broken() {
        return then(HttpExchange::close);
    }

    /** The requests so far. */
    List<Asked> asked() {
        return asked;
    }

    /** The last request. */
    Asked last() {
        return asked.get(asked.size() - 1);
    }

    /** Its address. */
    String url() {
        return (secure ? "https" : "http") + "://localhost:" + http.getAddress().getPort();
    }

    @Override
    public void close() {
        http.stop(0);
        threads.shutdownNow();
    }
}
