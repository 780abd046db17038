package io.blockdb.server.extremes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.server.Main;
import io.blockdb.server.extremes.Extremes.Dimension;
import io.blockdb.server.extremes.Face.Outcome;
import io.blockdb.server.extremes.Face.Verdict;
import io.blockdb.server.grpc.GrpcClient;
import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.testing.Directories;
import io.blockdb.testing.Ports;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Sends {@linkplain Extremes extreme} requests for each operation of each face to a process with a heap of 256 MB. It must
 * stay up, answer others meanwhile, say "later" only while others use it, and start again with what it has stored.
 */
@Tag("soak")
@Timeout(value = 24, unit = TimeUnit.HOURS)
final class ExtremeRequestsTest {
    private static final int REQUESTS_OF_A_DATABASE = 150;
    private static final int CLIENTS = 16;
    private static final String HEAVY =
            "(?i).*(put|batch|ingest.*|import|find|scan|write|transact|history.*|mset|mget)";
    private static final Pattern NO_MEMORY_HELD =
            Pattern.compile("(?m)^blockdb_client_memory_bytes(\\{.*})? 0(\\.0)?$");

    /** Most requests go to the operations that take or return the most, and to those that read files. */
    private static final List<String> CHOICES =
            List.of(".*", ".*", ".*", HEAVY, HEAVY, "(?i).*(import|ingest.*|batch|mset)");

    private final ExecutorService clients = Executors.newCachedThreadPool();
    private final Map<String, Integer> done = new TreeMap<>();
    private Path directory;
    private Process server;
    private int port;
    private int redisPort;
    private int sent;

    @Test
    void theServerOutlivesThem(@TempDir Path temp) throws Exception {
        Random random = Seed.random();
        long end = System.nanoTime() + TimeUnit.MINUTES.toNanos(Long.getLong("blockdb.extremes.minutes", 30));
        port = Ports.reserve();
        redisPort = Ports.reserve();
        try {
            do {
                directory = Files.createTempDirectory(temp, "database");
                useOneDatabase(random, end);
                Directories.delete(directory);
            } while (System.nanoTime() < end);
        } finally {
            clients.shutdownNow();
            if (server != null) {
                server.destroyForcibly().waitFor();
            }
        }
        System.out.println("Sent " + sent + " requests. Carried out: " + done);
        assertFalse(done.isEmpty(), "the server has refused every request");
    }

    private void useOneDatabase(Random random, long end) throws Exception {
        start();
        fill(random);
        try (GrpcClient grpc = new GrpcClient(port)) {
            Face http = new HttpFace(port);
            List<Face> faces = List.of(http, http, new GrpcFace(grpc), new RedisFace(redisPort));
            for (int i = 0; i < REQUESTS_OF_A_DATABASE && (i == 0 || System.nanoTime() < end); i++) {
                Extremes extremes = new Extremes(random.nextLong());
                Face face = extremes.oneOf(faces);
                String choice = extremes.oneOf(CHOICES);
                String operation = extremes.oneOf(face.operations().stream()
                        .filter(each -> each.matches(choice))
                        .toList());
                send(operation, extremes, face.request(operation, extremes));
            }
        }
        server.destroyForcibly().waitFor();
        start();
        for (String table : Extremes.TABLES) {
            String found = call("GET /api/v1/find?count=true&where=id%3D%22x%22&table=" + table, "");
            assertTrue(found.matches("(?s)HTTP/1.1 (200|413|504).*"), () -> "after a start: " + found + log());
        }
        checkAnswers("a start");
        server.destroyForcibly().waitFor();
    }

    private void start() throws Exception {
        server = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        "-Xmx256m",
                        "-XX:+UseG1GC",
                        "-XX:+ExitOnOutOfMemoryError",
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        System.getProperty("java.class.path"),
                        Main.class.getName(),
                        "--data-dir=" + directory.resolve("data"),
                        "--port=" + port,
                        "--redis-port=" + redisPort)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(
                        directory.resolve("log").toFile()))
                .start();
        while (!call("GET /health/ready", "").startsWith("HTTP/1.1 200")) {
            assertTrue(server.isAlive(), () -> "the server does not start" + log());
            Thread.sleep(Face.PAUSE_MILLIS);
        }
    }

    /** Tables with indexes and proofs, and extreme values under the keys that requests name. */
    private void fill(Random random) throws Exception {
        create("tables", "{'name':'events','policy':'write-once'}");
        create("tables", "{'name':'docs','policy':'versioned','proved':true,'erasable':true}");
        create("tables", "{'name':'users','policy':'write-once'}");
        create("indexes", "{'table':'events','name':'by_id','fields':'id'}");
        create("indexes", "{'table':'docs','name':'by_a','fields':'a.a'}");
        create("indexes", "{'table':'users','name':'by_id','fields':'id','unique':true}");
        for (int key = 0; key < Extremes.KEYS; key++) {
            String value = new Extremes(random.nextLong()).object(Extremes.VALUE_MAX * 9 / 10);
            String quoted = value.replace("\\", "\\\\").replace("\"", "\\\"");
            for (String table : Extremes.TABLES) {
                create("put", "{'table':'" + table + "','key':'k" + key + "','value':'" + quoted + "'}");
            }
        }
    }

    private void create(String what, String body) throws Exception {
        String answer = call("POST /api/v1/" + what, body.replace('\'', '"'));
        assertTrue(answer.matches("(?s)HTTP/1.1 (201|413).*"), () -> answer + log());
    }

    private void send(String operation, Extremes extremes, Callable<Outcome> request) throws Exception {
        String what = operation + " " + extremes;
        System.out.print(what);
        List<Future<Outcome>> running = new ArrayList<>();
        for (int i = extremes.is(Dimension.REPEATED) ? CLIENTS : 1; i > 0; i--) {
            running.add(clients.submit(request));
        }
        checkAnswers(what);
        Outcome outcome = null;
        for (Future<Outcome> each : running) {
            outcome = checked(what, each::get);
        }
        if (outcome.verdict() == Verdict.BUSY) {
            awaitIdle(what);
            outcome = checked(what, request);
        }
        System.out.println(": " + outcome.verdict()
                + (outcome.verdict() == Verdict.DONE
                        ? ""
                        : " " + outcome.text().lines().findFirst().orElse("")));
        assertNotEquals(Verdict.BUSY, outcome.verdict(), what + " can never be repeated: " + outcome.text());
        if (outcome.verdict() == Verdict.DONE) {
            done.merge(operation, 1, Integer::sum);
        }
    }

    /** Waits until the server holds no memory for clients. Then it has no reason to say "later". */
    private void awaitIdle(String what) {
        assertTimeoutPreemptively(
                Duration.ofMillis(Face.PATIENCE_MILLIS),
                () -> {
                    while (!NO_MEMORY_HELD
                            .matcher(RunningServer.at(port).get("/metrics").body())
                            .find()) {
                        Thread.sleep(Face.PAUSE_MILLIS);
                    }
                },
                () -> "the server does not release its memory after " + what + log());
    }

    private Outcome checked(String what, Callable<Outcome> request) throws Exception {
        Outcome outcome = request.call();
        sent++;
        assertTrue(server.isAlive(), () -> what + " has ended the server" + log());
        assertNotEquals(Verdict.BROKEN, outcome.verdict(), () -> what + ": " + outcome.text() + log());
        return outcome;
    }

    private void checkAnswers(String what) throws Exception {
        String answer = call("GET /api/v1/get/absent?table=others", "");
        assertEquals(
                "HTTP/1.1 404",
                answer.substring(0, Math.min(12, answer.length())),
                () -> "during " + what + ": " + answer + log());
    }

    /** The answer, or why there is none. */
    private String call(String line, String body) throws InterruptedException {
        String request = line + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\nContent-Length: "
                + body.getBytes(UTF_8).length + "\r\n\r\n" + body;
        try (Socket socket = Face.send(port, request.getBytes(UTF_8), false)) {
            return new String(socket.getInputStream().readAllBytes(), UTF_8);
        } catch (IOException e) {
            return e.toString();
        }
    }

    private String log() {
        try {
            String log = Files.readString(directory.resolve("log"));
            return "\nThe server's log ends:\n" + log.substring(Math.max(0, log.length() - 5_000));
        } catch (IOException e) {
            return "\nThe server has no log: " + e;
        }
    }
}
