package io.blockdb.cli;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.server.Server;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.testing.Ports;
import io.blockdb.testing.Together;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** A folder with the data directories of some servers, which run in this process, and an operator's command line. */
final class Site implements AutoCloseable {
    private final Path root;
    private final int shards;
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final Map<String, Integer> ports = new HashMap<>();
    private final Map<String, Server> running = new ConcurrentHashMap<>();
    private String token = "";

    Site(Path root, int shards) throws IOException {
        this.root = Files.createDirectories(root);
        this.shards = shards;
    }

    /** A data directory, or another file of this site. */
    String path(String name) {
        return root.resolve(name).toString();
    }

    String url(String name) {
        return "http://127.0.0.1:" + ports.get(name);
    }

    /** Starts servers that have each other as peers, and returns when all serve. */
    void start(List<String> names, Map<String, String> more) throws Exception {
        for (String name : names) {
            ports.putIfAbsent(name, Ports.reserveForMember());
        }
        List<Future<?>> starts = new ArrayList<>();
        for (String name : names) {
            Map<String, String> settings = new HashMap<>(more);
            settings.put("database.data_dir", path(name));
            settings.put("database.memtable_size_limit", "4MB");
            settings.put("server.port", ports.get(name).toString());
            settings.put("server.shutdown_timeout", "0s"); // Idle connections would hold up each stop.
            settings.put("cluster.node_id", name);
            settings.put("cluster.shards", Integer.toString(shards));
            if (names.size() > 1) {
                settings.put(
                        "cluster.peers",
                        names.stream()
                                .map(peer -> peer + ":127.0.0.1:" + ports.get(peer))
                                .collect(Collectors.joining(",")));
            }
            starts.add(threads.submit(() -> running.put(name, Server.start(ServerConfig.of(settings)))));
        }
        for (Future<?> start : starts) {
            start.get();
        }
    }

    void stop() throws IOException {
        Together.close(running.values());
        running.clear();
    }

    /** All later commands and requests have the token that a command has printed. */
    void logIn(CliHarness.Result created) {
        token = created.out().strip();
    }

    CliHarness.Result attempt(String... arguments) {
        CliHarness cli = new CliHarness(root).unset("BLOCKDB_DATA_DIR");
        return (token.isEmpty() ? cli : cli.set("BLOCKDB_TOKEN", token)).run(arguments);
    }

    /** Runs a command that must succeed. */
    CliHarness.Result run(String... arguments) {
        CliHarness.Result result = attempt(arguments);
        assertEquals(0, result.exit(), () -> List.of(arguments) + ": " + result.err());
        return result;
    }

    /** Repeats a command until it succeeds. */
    CliHarness.Result eventually(String... arguments) {
        await(() -> describe(attempt(arguments)), "0"::equals);
        return run(arguments);
    }

    private static String describe(CliHarness.Result result) {
        return result.exit() == 0 ? "0" : result.out() + result.err();
    }

    /** Writes the output of a command to a file, and returns its path. */
    String save(String name, CliHarness.Result result) throws IOException {
        return Files.write(root.resolve(name), result.outBytes()).toString();
    }

    /**
     * Runs the one command that a message or a page advises for a purpose.
     *
     * @param purpose a pattern for the end of the command
     * @param placeholders what the operator puts in for words such as {@code URL}
     */
    CliHarness.Result follow(String advice, String purpose, Map<String, String> placeholders) {
        return run(advised(advice, purpose, placeholders));
    }

    /** The arguments that {@link #follow} runs. */
    static String[] advised(String advice, String purpose, Map<String, String> placeholders) {
        Matcher command =
                Pattern.compile("['`]blockdb-cli ([^'`]*" + purpose + ")['`]").matcher(advice);
        assertTrue(command.find(), () -> "no command for '" + purpose + "' in: " + advice);
        return Pattern.compile("\"([^\"]*)\"|\\S+")
                .matcher(command.group(1))
                .results()
                .map(word -> word.group(1) == null ? word.group() : word.group(1))
                .map(word -> placeholders.getOrDefault(word, word))
                .toArray(String[]::new);
    }

    /** Returns a time at which the backup has all writes so far. */
    Instant awaitUpload(List<String> members) {
        long written = System.currentTimeMillis();
        Pattern lag = Pattern.compile("\"state\":\"active\",\"lag_ms\":([0-9]+)");
        await("the upload", () -> {
            for (String member : members) {
                long asked = System.currentTimeMillis();
                Matcher health = lag.matcher(get(member, "/health"));
                if (health.find() && asked - Long.parseLong(health.group(1)) > written) {
                    return true;
                }
            }
            return false;
        });
        return Instant.now();
    }

    /** The body of a server's answer, whatever its status. */
    String get(String name, String path) throws IOException {
        return answer(connect(name, path));
    }

    /** As {@link #get}. The command line would repeat a refused write for a while. */
    String post(String name, String path, String json) throws IOException {
        HttpURLConnection connection = connect(name, path);
        connection.setDoOutput(true);
        connection.setRequestProperty("Content-Type", "application/json");
        connection.getOutputStream().write(json.getBytes(StandardCharsets.UTF_8));
        return answer(connection);
    }

    private HttpURLConnection connect(String name, String path) throws IOException {
        HttpURLConnection connection =
                (HttpURLConnection) URI.create(url(name) + path).toURL().openConnection();
        if (!token.isEmpty()) {
            connection.setRequestProperty("Authorization", "Bearer " + token);
        }
        return connection;
    }

    private static String answer(HttpURLConnection connection) throws IOException {
        try (InputStream body =
                connection.getResponseCode() < 400 ? connection.getInputStream() : connection.getErrorStream()) {
            return new String(body.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    @Override
    public void close() throws IOException {
        threads.shutdownNow();
        stop();
    }
}
