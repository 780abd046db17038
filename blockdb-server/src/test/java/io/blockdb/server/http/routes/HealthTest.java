package io.blockdb.server.http.routes;

import static io.blockdb.testing.Await.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.WriteBatch;
import io.blockdb.proof.StateQuestion;
import io.blockdb.server.http.fixtures.FaultyServer;
import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.server.http.fixtures.RunningServer.Answer;
import io.blockdb.server.node.FaultyDisk;
import io.blockdb.server.node.FaultyDisk.Operation;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests what a server reports while it starts, works, fails, runs out of disk space and recovers. */
@Timeout(120)
@Tag("gate")
class HealthTest {
    private static final long PATIENCE_NANOS = 180_000_000_000L;

    @TempDir
    private Path temp;

    private final FaultyDisk disk = new FaultyDisk();
    private FaultyServer faulty;
    private RunningServer server;

    @AfterEach
    void stop() throws IOException {
        if (faulty != null) {
            faulty.close();
        }
    }

    private void start() throws IOException {
        faulty = FaultyServer.open(disk, temp.resolve("db"));
        server = faulty.asked();
    }

    private Answer put(String key) throws IOException {
        return server.post("/api/v1/put", "{\"key\":\"" + key + "\",\"value\":\"1\"}");
    }

    private void awaitStatus(int status, String path) {
        await(() -> server.get(path), answer -> answer.status() == status);
    }

    @Test
    void aServerThatServesIsHealthyLiveAndReady() throws IOException {
        start();
        put("a");
        Answer health = server.get("/health");
        assertEquals(200, health.status());
        assertEquals("healthy", health.field("status"));
        assertEquals("serving", health.field("state"));
        assertEquals("1", health.field("blockchain_height"));
        assertEquals("3", health.field("total_records"));
        assertTrue(health.field("uptime").matches("[0-9]+"), health::body);
        assertEquals("false", health.field("integrity_verified"));
        assertTrue(health.body().contains("\"warnings\":[]"), health::body);
        assertEquals(200, server.post("/verify", "{}").status());
        assertEquals("true", server.get("/health").field("integrity_verified"));
        assertEquals("live", server.get("/health/live").field("status"));
        assertEquals("ready", server.get("/health/ready").field("status"));
    }

    @Test
    void aRoundInTheBackgroundSaysWhatItLeavesOut() throws IOException {
        start();
        put("a");
        faulty.close();
        faulty = FaultyServer.open(disk, temp.resolve("db"), Map.of("database.scrub_bytes_per_second", "1GB"));
        server = faulty.asked();
        String partial = await(
                        () -> server.get("/health"), answer -> answer.body().contains("\"integrity_verified\":true"))
                .field("integrity");
        assertTrue(partial.matches("verified at \\S+Z, except .*totals.*"), partial);
        assertEquals(200, server.post("/verify", "{}").status());
        String whole = server.get("/health").field("integrity");
        assertTrue(whole.matches("verified at \\S+Z"), whole);
    }

    @Test
    void failedWriteIsUnknownAndTheServerRecovers() throws IOException {
        start();
        assertEquals(201, put("a").status());
        disk.failWhen((operation, file) -> operation == Operation.SYNC);
        Answer unknown = put("b");
        assertEquals(504, unknown.status());
        assertEquals("Timeout", unknown.field("error"));
        assertEquals("true", unknown.field("retry_safe"));
        Answer ready = server.get("/health/ready");
        assertEquals(503, ready.status(), ready::toString);
        assertEquals("NotReady", ready.field("error"));
        assertEquals("1", ready.header("Retry-After"));
        assertEquals("read_only", ready.field("state"));
        Answer health = server.get("/health");
        assertEquals(200, health.status(), "reads are served");
        assertEquals("degraded", health.field("status"));
        assertEquals(503, put("c").status());
        assertEquals(200, server.get("/api/v1/get/a").status());
        assertEquals(200, server.get("/health/live").status());
        disk.heal();
        awaitStatus(200, "/health/ready");
        assertEquals("healthy", server.get("/health").field("status"));
        assertTrue(put("b").status() < 300);
        assertEquals(200, server.get("/api/v1/get/b").status());
    }

    @Test
    void aFullDiskRefusesWritesAndServesReads() throws IOException {
        start();
        assertEquals(201, put("a").status());
        disk.setUsable(1000);
        awaitStatus(507, "/health/ready");
        Answer refused = server.post("/api/v1/put", "{\"key\":\"b\",\"value\":\"" + "x".repeat(3 << 20) + "\"}");
        assertEquals(507, refused.status(), refused::toString);
        assertEquals("DiskFull", refused.field("error"));
        assertEquals(200, server.get("/api/v1/get/a").status());
        assertEquals("readable", server.get("/health/readable").field("status"));
        assertEquals("disk_full", server.get("/health").field("state"));
        disk.setUsable(-1);
        awaitStatus(200, "/health/ready");
        assertEquals(201, put("b").status());
    }

    @Test
    void aDamagedLedgerIsServedForReadingAndIsNotReady() throws IOException {
        start();
        for (int i = 0; i < 20; i++) {
            put("k" + i);
        }
        faulty.close();
        Path segment = temp.resolve("db/ledger/0000000001.seg");
        byte[] content = Files.readAllBytes(segment);
        content[content.length / 2] ^= 1;
        Files.write(segment, content);
        Files.deleteIfExists(temp.resolve("db/index/MANIFEST"));
        start();
        Answer ready = server.get("/health/ready");
        assertEquals(503, ready.status(), ready::toString);
        assertTrue(ready.field("message").contains("the ledger is damaged"), ready::body);
        assertEquals(200, server.get("/health/live").status());
        assertEquals(200, server.get("/api/v1/get/k0").status());
        Answer refused = put("z");
        assertEquals(503, refused.status(), refused::toString);
        assertEquals("ReadOnly", refused.field("error"));
        assertTrue(refused.field("message").contains("the ledger is damaged"), refused::body);
        // The server must not claim that something does not exist if it may be in the damaged part.
        for (String asked : List.of("ledger/blocks/19", "ledger/blocks?from=19", "get/k0?at=19")) {
            Answer damaged = server.get("/api/v1/" + asked);
            assertEquals(500, damaged.status(), damaged::toString);
            assertTrue(damaged.field("message").startsWith("the data is damaged: ledger/"), damaged::body);
        }
        Answer page = server.get("/api/v1/ledger/blocks?from=0");
        assertEquals(200, page.status(), page::toString);
        assertFalse(page.body().contains("\"next\":null"), page::body);
    }

    @Test
    void warnsAboutDamageFoundByVerify() throws IOException {
        start();
        for (int i = 0; i < 20; i++) {
            put("k" + i);
        }
        assertEquals("true", server.post("/verify", "{}").field("blockchain_valid"));
        Path segment = temp.resolve("db/ledger/0000000001.seg");
        byte[] whole = Files.readAllBytes(segment);
        byte[] damaged = whole.clone();
        damaged[1000] ^= 1;
        Files.write(segment, damaged);
        assertEquals("false", server.post("/verify", "{}").field("blockchain_valid"));
        assertTrue(server.get("/health").body().contains("damage was found at"), "told");
        assertTrue(server.get("/metrics").body().contains("blockdb_warning{name=\"damage\"} 1"), "measured");
        Files.write(segment, whole);
        assertEquals("true", server.post("/verify", "{}").field("blockchain_valid"));
        assertTrue(server.get("/health").body().contains("\"warnings\":[]"), "mended");
    }

    @Test
    void warnsIfNothingIsSigned() throws IOException {
        Path anchor = temp.resolve("elsewhere/ANCHOR");
        faulty = FaultyServer.open(
                disk,
                temp.resolve("db"),
                Map.of("database.anchor_path", anchor.toString(), "database.checkpoint_interval", "5ms"));
        server = faulty.asked();
        put("a");
        awaitBody("/health", body -> body.contains("checkpoints cannot be signed") && body.contains("does not exist"));
        assertTrue(server.get("/metrics").body().contains("blockdb_warning{name=\"not_signed\"} 1"), "measured");
        assertTrue(server.get("/stats").field("signing_problem").contains("anchor_path"), "in the figures");
        Files.createDirectory(anchor.getParent());
        awaitBody("/health", body -> body.contains("\"warnings\":[]"));
        assertEquals("null", server.get("/stats").field("signing_problem"));
        assertTrue(Files.exists(anchor), "remembered");
    }

    @Test
    void aSigningKeyThatCannotBeUsedIsReportedBeforeAnybodyAsksForAReceipt() throws IOException {
        faulty = FaultyServer.open(disk, temp.resolve("db"), Map.of("database.checkpoint_interval", "0"));
        server = faulty.asked();
        Path key;
        try (Stream<Path> files = Files.list(temp.resolve("db/keys"))) {
            key = files.filter(file -> file.toString().endsWith(".pem"))
                    .findAny()
                    .orElseThrow();
        }
        byte[] secret = Files.readAllBytes(key);
        Files.delete(key);
        assertDegraded(key + " is missing");
        Files.createDirectory(key); // which not even root can read as a file
        assertDegraded("the signing key cannot be read: ");
        Files.delete(key);
        Files.writeString(key, "no key");
        assertDegraded(key + " cannot be used");
        Files.write(key, secret);
        assertEquals("healthy", server.get("/health").field("status"));
    }

    private void assertDegraded(String cause) throws IOException {
        Answer health = server.get("/health");
        assertEquals("degraded", health.field("status"), health::body);
        assertTrue(health.field("cause").contains(cause), health::body);
        assertTrue(health.body().contains("checkpoints cannot be signed"), health::body);
        assertEquals(200, server.get("/health/ready").status(), "reads and writes go on");
    }

    private void awaitBody(String path, Predicate<String> expected) {
        await(() -> server.get(path).body(), expected);
    }

    /** The writable space ends where writes are refused, including the server's watermark. */
    @Test
    void reportedFreeSpaceEndsWhereWritesAreRefused() throws IOException {
        start();
        disk.setUsable(100 << 20);
        awaitStatus(507, "/health/ready");
        assertEquals("0", server.get("/stats").field("writable_bytes"));
        assertTrue(server.get("/metrics").body().contains("\nblockdb_disk_writable_bytes 0.0\n"), "measured");
    }

    @Test
    void verifyLeavesTheRoomOfWritesAndDoesNotCallThatASuccess() throws IOException {
        start();
        BlockDb db = faulty.node.database();
        for (int first = 0; first < 70_000; first += 10_000) {
            WriteBatch batch = new WriteBatch();
            for (int i = first; i < first + 10_000; i++) {
                batch.put(TableName.DEFAULT, ("k" + i).getBytes(UTF_8), new byte[1]);
            }
            db.write(batch);
        }
        db.provedTables().set(TableName.DEFAULT, true, "");
        db.provedTables().prove(StateQuestion.prefix(TableName.DEFAULT, new byte[0]), 1);
        disk.setUsable(150 << 20);
        Answer stopped = server.post("/verify", "{}");
        assertEquals(507, stopped.status(), stopped::body);
        assertTrue(stopped.body().contains("verify stopped"), stopped::body);
        assertEquals(
                201,
                server.post("/api/v1/put", "{\"key\":\"a\",\"value\":\"1\"}").status());
        disk.setUsable(1 << 30);
        assertEquals("true", server.post("/verify", "{}").field("blockchain_valid"));
    }

    @Test
    void stoppingServerFinishesRequestsInProgress() throws Exception {
        start();
        List<Socket> asking = new ArrayList<>();
        CountDownLatch release = new CountDownLatch(1);
        try (Socket writer = new Socket(InetAddress.getLoopbackAddress(), server.port())) {
            disk.failWhen((operation, file) -> operation == Operation.SYNC && !released(release));
            String body = "{\"key\":\"a\",\"value\":\"1\"}";
            send(
                    writer,
                    "POST /api/v1/put HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\nContent-Length: "
                            + body.length() + "\r\n\r\n" + body);
            awaitBody("/metrics", text -> text.contains("\nblockdb_http_requests_in_flight 2.0\n"));
            for (int i = 0; i < 8; i++) {
                Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.port());
                asking.add(socket);
                send(socket, "GET /api/v1/tables HTTP/1.1\r\n");
            }
            server.get("/health/live");
            Thread stopping = new Thread(faulty::stopServing);
            stopping.start();
            long begin = System.nanoTime();
            while (listens(server.port())) {
                assertTrue(System.nanoTime() - begin < PATIENCE_NANOS, "still listens");
            }
            for (Socket socket : asking) {
                isServedOrToldOrCut(socket);
            }
            release.countDown();
            assertTrue(oneAnswer(writer).startsWith("HTTP/1.1 201"), "what was in flight is finished");
            stopping.join();
        } finally {
            release.countDown();
            for (Socket socket : asking) {
                socket.close();
            }
        }
    }

    /**
     * Completes a request. The connection may have been closed as idle, or the request may have been in time; otherwise
     * the response must describe the problem.
     */
    private static void isServedOrToldOrCut(Socket socket) throws IOException {
        try {
            send(socket, "Host: x\r\n\r\n");
            if (socket.getInputStream().read() < 0) {
                return;
            }
        } catch (SocketException e) {
            return; // closed
        }
        String answer = oneAnswer(socket);
        assertTrue(
                answer.startsWith("TTP/1.1 200")
                        || answer.startsWith("TTP/1.1 503") && answer.contains("the server is stopping"),
                answer);
    }

    /** Waits until a latch is open. Returns false if that takes too long. */
    private static boolean released(CountDownLatch latch) {
        try {
            return latch.await(PATIENCE_NANOS, TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    private static boolean listens(int port) {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            return socket.isConnected();
        } catch (IOException e) {
            return false;
        }
    }

    private static void send(Socket socket, String request) throws IOException {
        socket.setSoTimeout(20_000);
        socket.getOutputStream().write(request.getBytes(StandardCharsets.UTF_8));
    }

    /** Reads a response that has a Content-Length. */
    private static String oneAnswer(Socket socket) throws IOException {
        StringBuilder head = new StringBuilder();
        while (head.indexOf("\r\n\r\n") < 0) {
            int next = socket.getInputStream().read();
            assertTrue(next >= 0, head::toString);
            head.append((char) next);
        }
        Matcher length = Pattern.compile("Content-Length: ([0-9]+)").matcher(head);
        assertTrue(length.find(), head::toString);
        return head
                + new String(
                        socket.getInputStream().readNBytes(Integer.parseInt(length.group(1))), StandardCharsets.UTF_8);
    }

    @Test
    void reopeningCausesNoServerErrors() throws Exception {
        start();
        for (int i = 0; i < 50; i++) {
            put("k" + i);
        }
        AtomicReference<String> wrong = new AtomicReference<>();
        AtomicReference<Boolean> going = new AtomicReference<>(true);
        Thread[] clients = new Thread[3];
        for (int t = 0; t < clients.length; t++) {
            int number = t;
            clients[t] = new Thread(() -> {
                for (int i = 0; going.get() && wrong.get() == null; i++) {
                    try {
                        Answer answer = number == 0
                                ? put("t" + i)
                                : server.get(number == 1 ? "/api/v1/get/k" + i % 50 : "/api/v1/scan?limit=50");
                        if (answer.status() == 500
                                || (answer.status() == 503
                                        && answer.header("Retry-After").isEmpty())) {
                            wrong.set(answer.toString());
                        }
                    } catch (IOException e) {
                        wrong.set(e.toString());
                    }
                }
            });
            clients[t].start();
        }
        for (int round = 0; round < 3; round++) {
            disk.failWhen((operation, file) -> operation == Operation.SYNC && file.endsWith(".seg"));
            awaitStatus(503, "/health/ready");
            disk.heal();
            awaitStatus(200, "/health/ready");
        }
        going.set(false);
        for (Thread client : clients) {
            client.join();
        }
        assertEquals(null, wrong.get());
    }
}
