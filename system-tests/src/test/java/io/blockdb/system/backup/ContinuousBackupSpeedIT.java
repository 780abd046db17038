package io.blockdb.system.backup;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.client.BlockDbClient;
import io.blockdb.system.fixtures.Launched;
import io.blockdb.system.fixtures.RawHttp;
import io.blockdb.system.fixtures.ServerProcess;
import io.blockdb.testing.FaultyProxy;
import io.blockdb.testing.S3Server;
import io.blockdb.testing.Seaweed;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures the continuous backup with its default settings, and prints a table. A server with it and one without it take
 * turns. SeaweedFS and the clients run on the same machine.
 */
@Tag("soak")
final class ContinuousBackupSpeedIT {
    private static final int CLIENTS = 32;
    private static final int WARM_ROUNDS = Integer.getInteger("blockdb.backup.warmup", 3);
    private static final int ROUNDS = Integer.getInteger("blockdb.backup.rounds", 5);
    private static final int SECONDS = 4;
    private static final Pattern LENGTH = Pattern.compile("(?i)content-length: *(\\d+)");
    private static final Pattern LAG = Pattern.compile("\"lag_ms\":(\\d+)");

    /** An idle server still renews its lease, packs and checks. But it writes no step. */
    private static final Pattern UPLOAD = Pattern.compile("^PUT \\S*/steps/\\d");

    private final ExecutorService clients = Executors.newFixedThreadPool(CLIENTS);

    @TempDir
    private Path temp;

    private long lagMax;

    @Test
    void measure() throws Exception {
        Seaweed seaweed = Seaweed.shared();
        String url = seaweed.url(seaweed.newBucket(false), "db");
        Map<String, String> plain = Map.of("BLOCKDB_JAVA_OPTS", "-Xmx256m");
        Map<String, String> backedUp = new HashMap<>(plain);
        backedUp.putAll(S3Server.VARIABLES);
        double[] without = new double[ROUNDS];
        double[] losses = new double[ROUNDS];
        long puts = 0;
        List<String> idleRequests;
        try (FaultyProxy proxy = new FaultyProxy(seaweed.port())) {
            backedUp.put("BLOCKDB_BACKUP_URL", url.replace(":" + seaweed.port(), ":" + proxy.port()));
            try (ServerProcess off = ServerProcess.start(Files.createDirectory(temp.resolve("off")), plain);
                    ServerProcess on = ServerProcess.start(Files.createDirectory(temp.resolve("on")), backedUp);
                    BlockDbClient client = on.client().build()) {
                for (int round = -WARM_ROUNDS; round < ROUNDS; round++) {
                    lagMax = round == 0 ? 0 : lagMax;
                    long alone = load(off);
                    // The same pause follows both turns, because the JVMs go on compiling.
                    ContinuousBackupIT.awaitCopied(client);
                    long beside = load(on);
                    ContinuousBackupIT.awaitCopied(client);
                    puts += beside;
                    if (round >= 0) {
                        without[round] = (double) alone / SECONDS;
                        losses[round] = 100 - 100.0 * beside / alone;
                    }
                }
                proxy.requests().clear();
                for (int round = 0; round < 3; round++) {
                    ContinuousBackupIT.awaitCopied(client);
                }
                idleRequests = List.copyOf(proxy.requests());
                on.checkHealthy();
            }
        } finally {
            clients.shutdown();
        }
        Arrays.sort(without);
        Arrays.sort(losses);
        print("puts a second without the backup, %d clients | %,.0f", CLIENTS, without[ROUNDS / 2]);
        print(
                "loss of puts, lowest–median–highest | %.1f–%.1f–%.1f %%",
                losses[0], losses[ROUNDS / 2], losses[ROUNDS - 1]);
        print("longest lag under load | %.1f s", lagMax / 1e3);
        print("requests in three idle intervals | %d", idleRequests.size());
        time("`backup verify`", puts, "backup", "verify", url);
        time("`restore`", puts, "restore", url);
        assertEquals(
                List.of(), idleRequests.stream().filter(UPLOAD.asPredicate()).toList());
    }

    private static void print(String row, Object... figures) {
        System.out.printf(Locale.ROOT, "| " + row + " |%n", figures);
    }

    private void time(String what, long entries, String... arguments) throws Exception {
        ProcessBuilder cli =
                Launched.prepare(Launched.CLI, "-d", temp.resolve("restored").toString());
        cli.command().addAll(List.of(arguments));
        cli.environment().putAll(S3Server.VARIABLES);
        cli.environment().put("BLOCKDB_JAVA_OPTS", "-Xmx128m");
        long begin = System.nanoTime();
        Launched.Outcome outcome = Launched.run(cli);
        double seconds = (System.nanoTime() - begin) / 1e9;
        assertEquals(0, outcome.exit(), outcome.err());
        print(
                "%s of %,d entries with a heap of 128 MB | %.1f s, %,.0f a second",
                what, entries, seconds, entries / seconds);
    }

    /** Returns the number of puts, and notes the lag. */
    private long load(ServerProcess server) throws Exception {
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(SECONDS);
        List<Future<Long>> running = new ArrayList<>();
        for (int i = 0; i < CLIENTS; i++) {
            running.add(clients.submit(() -> put(server.port(), end)));
        }
        while (end - System.nanoTime() > 0) {
            TimeUnit.MILLISECONDS.sleep(100);
            Matcher lag = LAG.matcher(RawHttp.get(server.port(), "/health").text());
            lagMax = lag.find() ? Math.max(lagMax, Long.parseLong(lag.group(1))) : lagMax;
        }
        long puts = 0;
        for (Future<Long> client : running) {
            puts += client.get();
        }
        return puts;
    }

    /** Puts values of 100 bytes over one connection. A real client would take the processor from the server. */
    private static long put(int port, long end) throws IOException {
        long puts = 0;
        byte[] noise = new byte[50];
        try (Socket socket = RawHttp.connect(port)) {
            InputStream in = new BufferedInputStream(socket.getInputStream());
            for (; end - System.nanoTime() > 0; puts++) {
                ThreadLocalRandom.current().nextBytes(noise);
                String value = HexFormat.of().formatHex(noise);
                String body = "{\"key\":\"" + value.substring(0, 16) + "\",\"value\":\"" + value + "\"}";
                String request = "POST /api/v1/put HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\n"
                        + "Content-Length: " + body.length() + "\r\n\r\n" + body;
                socket.getOutputStream().write(request.getBytes(ISO_8859_1));
                StringBuilder head = new StringBuilder();
                while (head.indexOf("\r\n\r\n", head.length() - 4) < 0) {
                    int next = in.read();
                    assertTrue(next >= 0, head::toString);
                    head.append((char) next);
                }
                Matcher length = LENGTH.matcher(head);
                assertTrue(head.indexOf("HTTP/1.1 20") == 0 && length.find(), head::toString);
                in.skipNBytes(Long.parseLong(length.group(1)));
            }
        }
        return puts;
    }
}
