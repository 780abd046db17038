package io.blockdb.server;

import static io.blockdb.testing.Await.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.util.ContextInitializer;
import io.blockdb.server.config.LogFormat;
import io.blockdb.server.config.LoggingSettings;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.server.security.RequestMetadata;
import io.blockdb.server.security.SecurityLog;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.zip.GZIPInputStream;
import org.apache.ratis.protocol.exceptions.ServerNotReadyException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

class ServerLoggingTest {
    private static final Logger LOG = LoggerFactory.getLogger("io.blockdb.test");

    @TempDir
    private Path temp;

    /** Restores the log configuration, which all tests in the process share. */
    @AfterEach
    void restore() throws Exception {
        LoggerContext context = (LoggerContext) LoggerFactory.getILoggerFactory();
        context.reset();
        context.start();
        new ContextInitializer(context).autoConfig();
    }

    @Test
    void writesALineAnEvent() throws Exception {
        ServerLogging logs = ServerLogging.start(settings(Map.of()), null);
        LOG.info("key {} refused", "a\nb\u001b[31m");
        LOG.debug("not asked for");
        logs.stop();

        List<String> lines = lines();
        assertEquals(1, lines.size(), lines.toString());
        assertTrue(
                lines.get(0)
                        .matches("\\d{4}-\\d\\d-\\d\\dT[0-9:.]+Z INFO  \\[[^]]+] io.blockdb.test - key a \\| b\\?\\[31m"
                                + " refused"),
                lines.get(0));
    }

    @Test
    void aMessageThatReachesAClosingMemberIsNoError() throws Exception {
        ServerLogging logs = ServerLogging.start(settings(Map.of()), null);
        Logger ratis = LoggerFactory.getLogger("org.apache.ratis.server.RaftServer$Division");
        ratis.error("while closing", new ServerNotReadyException("current state is CLOSING"));
        ratis.error("on a full disk", new IOException("no space left"));
        logs.stop();

        assertEquals(1, lines().stream().filter(line -> line.contains("ERROR")).count());
        assertTrue(lines().get(0).endsWith("on a full disk"), lines().get(0));
    }

    @Test
    void auditTrailCanHaveItsOwnFile() throws Exception {
        Path audit = temp.resolve("trail/audit.log");
        ServerLogging logs = ServerLogging.start(settings(Map.of("logging.level", "error")), audit);
        new SecurityLog()
                .refused(new RequestMetadata("r-1", "GET", "/x\ny", "192.0.2.7", "Bearer secret"), 403, "", "may not");
        LOG.warn("not asked for");
        LOG.error("a mistake");
        logs.stop();

        List<String> refused = Files.readAllLines(audit);
        assertEquals(1, refused.size(), refused.toString());
        assertTrue(
                refused.get(0)
                        .endsWith(
                                "refused status=403 principal=- source=192.0.2.7 request=r-1 method=GET path=/x\\u000ay"
                                        + " reason=\"may not\""),
                refused.get(0));
        assertEquals(1, lines().size());
    }

    @Test
    void theAuditFileHasTheFormatOfTheLog() throws Exception {
        Path audit = temp.resolve("audit.log");
        Logger trail = LoggerFactory.getLogger(SecurityLog.LOGGER);
        List<String> messages = List.of("table=\"größe\" key=a/{}", "path=\\x", "plain");
        for (LogFormat format : LogFormat.values()) {
            ServerConfig config =
                    settings(Map.of("logging.format", format.name().toLowerCase(Locale.ROOT)));
            ServerLogging.start(config, null);
            messages.forEach(trail::warn);
            ServerLogging logs = ServerLogging.start(config, audit);
            trail.warn(String.join("\n", messages) + "\n");
            logs.stop();
        }

        String written = Files.readString(audit);
        assertTrue(written.contains("{\"sequenceNumber\":3,"), written);
        assertEquals(
                (String.join("\n", lines()) + "\n").replaceAll("\\d", "0"),
                written.replaceAll("\"sequenceNumber\":\\d,", "").replaceAll("\\d", "0"));
    }

    @Test
    @Tag("gate")
    void aReadIsRefusedWhileItCannotBeRecorded() throws Exception {
        Path audit = temp.resolve("trail/audit.log");
        ServerLogging logs =
                ServerLogging.start(settings(Map.of("logging.level", "error,io.blockdb.audit.reads=off")), audit);
        try (RunningServer server = new RunningServer(
                temp.resolve("db"), Map.of("auth.audit_reads", "t", "auth.audit_file", audit.toString()))) {
            String get = "/api/v1/get/a%20b%0A?table=t";
            server.post("/api/v1/put", "{\"table\":\"t\",\"key\":\"a b\\n\",\"value\":\"v\"}");
            assertEquals(200, server.get(get).status());
            assertEquals(404, server.get("/api/v1/get/other").status());
            assertTrue(Files.readString(audit).matches(".* how=get table=t key=a%20b%0A\n"), Files.readString(audit));

            // The next line must open the file again, and cannot.
            ((ch.qos.logback.classic.Logger) LoggerFactory.getLogger(SecurityLog.LOGGER))
                    .iteratorForAppenders()
                    .next()
                    .stop();
            Files.writeString(audit, "half a line");
            Path away = Files.move(audit.getParent(), temp.resolve("away"));
            assertEquals(503, server.get(get).status());
            assertEquals("degraded", server.get("/health").field("status"));
            assertEquals(404, server.get("/api/v1/get/other").status());

            Files.move(away, audit.getParent());
            assertEquals(200, server.get(get).status());
            await("it is healthy", () -> server.get("/health").field("status").equals("healthy"));
            assertEquals("half a line", Files.readAllLines(audit).get(0));
        }
        logs.stop();
    }

    @Test
    @DisabledOnOs(value = OS.WINDOWS, disabledReason = "an open file cannot be moved")
    void theAuditTrailReopensAFileThatWasDeletedOrReplaced() throws Exception {
        Path audit = temp.resolve("audit.log");
        ServerLogging logs = ServerLogging.start(settings(Map.of()), audit);
        for (boolean replaced : List.of(false, true)) {
            Files.delete(audit);
            if (replaced) {
                Files.createFile(audit);
            }
            await("the new file has a line", () -> {
                LoggerFactory.getLogger(SecurityLog.READS_LOGGER).info("read");
                return audit.toFile().length() > 0;
            });
        }
        logs.stop();
    }

    @Test
    void theAuditTrailLosesNoLineWhenItBeginsANewFile() throws Exception {
        Path audit = temp.resolve("audit.log");
        ServerLogging logs = ServerLogging.start(settings(Map.of("logging.file_size", "1MB")), audit);
        for (int i = 0; i < 1500; i++) {
            LoggerFactory.getLogger(SecurityLog.READS_LOGGER).info("x".repeat(1000));
        }
        logs.stop();

        try (InputStream older = new GZIPInputStream(Files.newInputStream(temp.resolve("audit.log.1.gz")))) {
            assertEquals(
                    1500,
                    (new String(older.readAllBytes(), UTF_8) + Files.readString(audit))
                            .lines()
                            .count());
        }
    }

    /** Members report elections and changes of the members themselves. */
    @Test
    void raftItselfIsQuiet() throws Exception {
        ServerLogging logs = ServerLogging.start(settings(Map.of()), null);
        LoggerFactory.getLogger("org.apache.ratis.server.RaftServer").info("details");
        LoggerFactory.getLogger("org.apache.ratis.grpc.server.GrpcLogAppender").warn("the same every five seconds");
        java.util.logging.Logger.getLogger("org.apache.ratis.thirdparty.io.grpc")
                .info("details of gRPC");
        LoggerFactory.getLogger("io.blockdb.raft.group.LedgerStateMachine").info("node1 leads the cluster");
        logs.stop();

        assertEquals(1, lines().size(), lines().toString());
    }

    @Test
    void hasWhatLibrariesSayWithTheLoggerOfTheJdk() throws Exception {
        ServerLogging logs = ServerLogging.start(settings(Map.of()), null);
        java.util.logging.Logger.getLogger("org.apache.ratis.thirdparty.io.grpc")
                .warning("a fault of gRPC");
        logs.stop();

        assertEquals(1, lines().size(), lines().toString());
        assertTrue(lines().get(0).endsWith("a fault of gRPC"), lines().toString());
    }

    @Test
    void writesJson() throws Exception {
        ServerLogging logs = ServerLogging.start(settings(Map.of("logging.format", "json")), null);
        LOG.warn("said \"so\"");
        logs.stop();

        List<String> lines = lines();
        assertEquals(1, lines.size(), lines.toString());
        assertTrue(lines.get(0).startsWith("{\"timestamp\":"), lines.get(0));
        assertTrue(lines.get(0).contains("\"level\":\"WARN\""), lines.get(0));
        assertTrue(lines.get(0).contains("said \\\"so\\\""), lines.get(0));
    }

    @Test
    void levelsAreByLoggerAndCanChange() throws Exception {
        ServerLogging logs =
                ServerLogging.start(settings(Map.of("logging.level", "warn,io.blockdb.test.sub=trace")), null);
        LOG.info("no");
        LoggerFactory.getLogger("io.blockdb.test.sub.deep").trace("one");
        logs.levels(ServerConfig.of(Map.of("logging.level", "info")).get(LoggingSettings.LEVEL));
        LOG.info("two");
        LoggerFactory.getLogger("io.blockdb.test.sub.deep").trace("no");
        LoggerFactory.getLogger("org.eclipse.jetty.x").info("of interest to nobody else");
        logs.stop();

        assertEquals(
                List.of("one", "two"),
                lines().stream().map(line -> line.substring(line.length() - 3)).toList());
    }

    /** At debug level, Jetty logs everything it receives, including tokens and passwords. */
    @Test
    void librariesLogNoClientDataAtAnyLevel() throws Exception {
        for (String level : List.of("debug", "trace", "warn,org=trace", "info,org.eclipse.jetty.http=trace")) {
            ServerLogging logs = ServerLogging.start(settings(Map.of("logging.level", level)), null);
            for (String name : List.of(
                    "org.eclipse.jetty.http.HttpParser",
                    "org.eclipse.jetty.io",
                    "io.javalin.x",
                    "software.amazon.awssdk.http.auth")) {
                assertFalse(LoggerFactory.getLogger(name).isDebugEnabled(), name + " at " + level);
            }
            logs.stop();
        }

        assertEquals(1, lines().size(), lines().toString());
        assertTrue(
                lines().get(0)
                        .endsWith(
                                "org.eclipse.jetty.http stays at info: at lower levels it logs what clients send, including"
                                        + " tokens and passwords"),
                lines().get(0));
    }

    @Test
    @Tag("gate")
    void beginsANewFileWhenOneIsFull() throws Exception {
        ServerLogging logs =
                ServerLogging.start(settings(Map.of("logging.file_size", "64KB", "logging.files_kept", "1")), null);
        Path rolled = temp.resolve("logs/server.log.1.gz");
        String line = "x".repeat(1000);
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
        while (!Files.exists(rolled) && System.nanoTime() < deadline) {
            LOG.info(line);
        }
        logs.stop();

        assertTrue(Files.exists(rolled), "rolled over");
        assertFalse(Files.exists(temp.resolve("logs/server.log.2.gz")), "no more are kept than asked for");
    }

    @Test
    void aFileThatCannotBeWrittenIsAnError() throws Exception {
        Files.writeString(temp.resolve("logs"), "a file where a directory is needed");

        assertThrows(IOException.class, () -> ServerLogging.start(settings(Map.of()), null));
    }

    private ServerConfig settings(Map<String, String> more) {
        Map<String, String> settings = new HashMap<>(more);
        settings.put("logging.file", temp.resolve("logs/server.log").toString());
        return ServerConfig.of(settings);
    }

    /** The lines of this thread. Timers of earlier tests in this process may log at any time. */
    private List<String> lines() throws IOException {
        String thread = Thread.currentThread().getName();
        return Files.readAllLines(temp.resolve("logs/server.log")).stream()
                .filter(line ->
                        line.contains(" [" + thread + "] ") || line.contains("\"threadName\":\"" + thread + '"'))
                .toList();
    }
}
