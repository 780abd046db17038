package io.blockdb.server.http.routes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.TablePolicy;
import io.blockdb.io.Environment;
import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.server.http.fixtures.RunningServer.Answer;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests a server whose ledger was written while the clock was 30 days ahead. */
@Timeout(120)
class WrongClockTest {
    private static final long AHEAD = 30L * 24 * 60 * 60 * 1_000_000;
    private static final String SESSION = "{\"table\":\"t\",\"key\":\"k\",\"value\":\"v\",\"ttl_seconds\":600}";

    @TempDir
    private Path temp;

    private RunningServer server;
    private long newestBlock;

    @BeforeEach
    void start() throws IOException {
        Path directory = temp.resolve("db");
        Environment real = Environment.system();
        Environment ahead =
                new Environment(real.fileSystem(), () -> real.clock().micros() + AHEAD, real.randomness());
        try (BlockDb db = BlockDb.open(directory, Options.defaults().withEnvironment(ahead))) {
            db.createTable(TableName.of("t"), TablePolicy.VERSIONED, false);
            newestBlock = db.put("a".getBytes(UTF_8), "b".getBytes(UTF_8)).timestamp();
        }
        server = new RunningServer(directory);
    }

    @AfterEach
    void stop() throws IOException {
        server.close();
    }

    @Test
    void aLifetimeCountsFromTheNewestBlock() throws IOException {
        Answer put = server.post("/api/v1/put", SESSION);
        assertEquals(201, put.status(), put::body);
        Answer found = server.get("/api/v1/get/k?table=t");
        assertEquals(String.valueOf(newestBlock + 600_000_000), found.field("expires_at"), found::body);
    }

    @Test
    void healthHasTheTimesAndWarns() throws IOException {
        String health = server.get("/health").body();
        assertTrue(
                health.matches(".*\"clock\":\\{\"time\":[0-9]+,\"machine\":[0-9]+,\"newest_block\":" + newestBlock
                        + "}.*\"warnings\":\\[\"The clock is slow, or it was ahead .* 30 days later.*"),
                health);
        assertTrue(server.get("/metrics").body().contains("blockdb_warning{name=\"clock\"} 1"));
    }

    @Test
    void aRequestIsWrittenOnce() throws IOException {
        Answer first = server.post("/api/v1/put", SESSION, "Idempotency-Key: r-1");
        Answer second = server.post("/api/v1/put", SESSION, "Idempotency-Key: r-1");
        assertEquals(201, first.status(), first::body);
        assertEquals(200, second.status(), second::body);
        assertEquals(first.field("sequence_number"), second.field("sequence_number"));
    }
}
