package io.blockdb.system.server;

import static io.blockdb.testing.Await.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.APPEND;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.access.Grant;
import io.blockdb.access.Role;
import io.blockdb.base.TableName;
import io.blockdb.cli.fixtures.Example;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Cursor;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Options;
import io.blockdb.service.Task;
import io.blockdb.system.fixtures.Launched;
import io.blockdb.system.fixtures.RawHttp;
import io.blockdb.system.fixtures.ServerProcess;
import io.blockdb.testing.Ports;
import io.blockdb.testing.Program;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The packaged server takes events from a real shipper while both are killed, and refuses too much with a small heap. */
@Tag("full")
@Timeout(300)
final class IngestIT {
    private static final int EVENTS = 10_000;
    private static final String BAD = "[WARN] this line is not JSON";

    @TempDir
    private Path temp;

    private static List<String> events(int from, int to) {
        return IntStream.range(from, to)
                .mapToObj(i -> "{\"id\":\"%06d\",\"user\":\"Zoë\",\"amount\":%d.50}".formatted(i, i))
                .toList();
    }

    @Test
    void everyEventOfSyslogNgIsThereOnce() throws Exception {
        String program = Program.SYSLOG_NG.require();
        String writer;
        String reader;
        try (BlockDb db = BlockDb.open(temp.resolve("data"), Options.defaults())) {
            writer = token(db, Role.WRITER);
            reader = token(db, Role.READER);
        }
        int port = Ports.reserve();
        Path log = Files.write(temp.resolve("events.jsonl"), List.of(BAD));
        Example example = Example.of("docs/data/ingest.md", "conf").get(0);
        Files.writeString(
                temp.resolve("syslog-ng.conf"),
                example.atPort(example.text(), port).replace("/var/log/app/events.jsonl", log.toString()));
        Path settings = Files.writeString(temp.resolve("settings.toml"), "[auth]\nenabled = true\n");
        String[] options = {"--port", Integer.toString(port), "--config", settings.toString()};
        Files.write(log, events(0, EVENTS / 2), APPEND);

        Process shipper = ship(program, writer, "first");
        try {
            try (ServerProcess server = ServerProcess.start(temp, options)) {
                awaitEvent(shipper, server, reader, 1);
                server.kill();
            }
            Files.write(log, events(EVENTS / 2, EVENTS - 1), APPEND);
            try (ServerProcess server = ServerProcess.start(temp, options)) {
                awaitEvent(shipper, server, reader, EVENTS - 2);
                shipper.destroyForcibly().waitFor();
                assertEquals(events(0, EVENTS - 1), values("events"));

                // A shipper that has lost its position sends everything again.
                Files.write(log, events(EVENTS - 1, EVENTS), APPEND);
                shipper = ship(program, writer, "second");
                awaitEvent(shipper, server, reader, EVENTS - 1);
                server.stop();
            }
        } finally {
            shipper.destroyForcibly().waitFor();
        }
        assertEquals(events(0, EVENTS), values("events"));
        assertEquals(List.of(BAD), values("bad_events"));
    }

    private static String token(BlockDb db, Role role) throws IOException {
        String id =
                db.principals().add(role.name(), List.of(Grant.of(role)), "").id();
        return db.principals().createToken(id, "", 0, "").text().reveal();
    }

    /** @param state the name of the files in which it keeps its position */
    private Process ship(String program, String token, String state) throws IOException {
        ProcessBuilder builder = Launched.prepare(
                        program,
                        "--foreground",
                        "--stderr",
                        "--no-caps",
                        "--cfgfile=" + temp.resolve("syslog-ng.conf"),
                        "--persist-file=" + temp.resolve(state + ".persist"),
                        "--pidfile=" + temp.resolve(state + ".pid"),
                        "--control=" + temp.resolve(state + ".ctl"))
                .redirectError(temp.resolve("shipper.err").toFile())
                .redirectOutput(ProcessBuilder.Redirect.DISCARD);
        builder.environment().put("BLOCKDB_TOKEN", token);
        return builder.start();
    }

    /** Waits until the server has an event. */
    private void awaitEvent(Process shipper, ServerProcess server, String token, int event) {
        byte[] get = RawHttp.bytes("GET /api/v1/get/%06d?table=events HTTP/1.0\r\nAuthorization: Bearer %s\r\n\r\n"
                .formatted(event, token));
        await("event " + event, () -> {
            boolean stored = RawHttp.send(server.port(), get).status() == 200;
            if (!stored && !shipper.isAlive()) {
                throw new AssertionError("syslog-ng ended: " + Files.readString(temp.resolve("shipper.err")));
            }
            return stored;
        });
    }

    /** Reads beside the server, and checks that each key has one entry. */
    private List<String> values(String name) throws IOException {
        List<String> values = new ArrayList<>();
        TableName table = TableName.of(name);
        try (BlockDb db = BlockDb.open(temp.resolve("data"), Options.defaults().withReadOnly(true));
                Cursor cursor = db.cursor(table, KeyRange.all())) {
            while (cursor.next()) {
                values.add(new String(cursor.value(), UTF_8));
                assertEquals(1, db.history(table, cursor.key()).size());
            }
        }
        return values;
    }

    private static byte[] gzip(String text, int times) throws IOException {
        ByteArrayOutputStream member = new ByteArrayOutputStream();
        try (GZIPOutputStream out = new GZIPOutputStream(member)) {
            out.write(text.getBytes(UTF_8));
        }
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        for (int i = 0; i < times; i++) {
            member.writeTo(all);
        }
        return all.toByteArray();
    }

    private static int post(ServerProcess server, String query, byte[] body) throws IOException {
        return RawHttp.send(server.port(), RawHttp.post("/api/v1/ingest/t?key=id" + query, body))
                .status();
    }

    @Test
    void aSmallHeapSurvivesBombsAndHugeLines() throws Exception {
        byte[] bomb = gzip("0".repeat(10 << 20), 100);
        byte[] line = gzip("{\"id\":\"" + "x".repeat(11 << 20) + "\"}", 1);
        byte[] fields = gzip(
                IntStream.range(0, 350_000).mapToObj(i -> "\"" + i + "\":0").collect(Collectors.joining(",", "{", "}")),
                1);
        try (ServerProcess server = ServerProcess.startWithHeap("64m", temp)) {
            List<CompletableFuture<Integer>> answers = new ArrayList<>();
            for (int i = 0; i < 12; i++) {
                byte[] body = List.of(bomb, line, fields).get(i % 3);
                answers.add(Task.later(task -> new Thread(task).start(), () -> post(server, "", body)));
            }
            for (CompletableFuture<Integer> answer : answers) {
                assertTrue(List.of(400, 413, 429).contains(answer.get()), server.said());
            }
            assertEquals(413, post(server, "", bomb));
            assertEquals(413, post(server, "", line));
            assertEquals(400, post(server, "", fields));
            assertEquals(400, post(server, "", gzip("1".repeat(11 << 20), 1)));
            assertEquals(200, post(server, "&refused=r", line));
            assertEquals(200, post(server, "", gzip(String.join("\n", events(0, 50_000)), 1)));
            server.checkHealthy();
        }
    }
}
