package io.blockdb.server.http.routes;

import static io.blockdb.testing.Await.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.io.Environment;
import io.blockdb.server.http.fixtures.FaultyServer;
import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.server.http.fixtures.RunningServer.Answer;
import io.blockdb.server.node.FaultyDisk;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A server watches both volumes, and says two weeks ahead that one will be full. */
@Tag("gate")
class DiskWarningTest {
    private static final long WATERMARK = 128 << 20;
    private static final long PLENTY = 1L << 40;

    /** About what the ledger has grown by on each of the last days. */
    private static final long PER_DAY = 1_000_000;

    private final FaultyDisk disk = new FaultyDisk();
    private FaultyServer faulty;
    private RunningServer server;

    @BeforeEach
    void startWithAPast(@TempDir Path directory) throws IOException {
        Environment now = Environment.system();
        AtomicLong time =
                new AtomicLong(now.clock().micros() - Duration.ofDays(2).toNanos() / 1000);
        Random random = Seed.random();
        Options then = Options.defaults()
                .withWalSyncIntervalMillis(60_000)
                .withEnvironment(new Environment(now.fileSystem(), time::get, now.randomness()));
        try (BlockDb db = BlockDb.open(directory, then)) {
            for (int i = 0; i < 200; i++) {
                byte[] value = new byte[(int) (PER_DAY / 100)];
                random.nextBytes(value);
                time.addAndGet(Duration.ofDays(1).toNanos() / 1000 / 100);
                db.put(("key" + i).getBytes(UTF_8), value);
            }
        }
        faulty = FaultyServer.open(disk, directory, Map.of("database.disk_watermark", "128MB"));
        server = faulty.asked();
    }

    @AfterEach
    void stop() throws IOException {
        faulty.close();
    }

    private boolean warns() throws IOException {
        Answer health = server.get("/health");
        assertEquals("healthy", health.field("status"), health::body);
        assertEquals(200, server.get("/health/ready").status());
        return health.body().contains("the disk will be full within");
    }

    @Test
    void theWarningComesTwoWeeksAheadAndLeavesTheServerHealthy() throws IOException {
        disk.setUsable(WATERMARK + 18 * PER_DAY);
        assertFalse(warns());
        disk.setUsable(WATERMARK + 12 * PER_DAY);
        assertTrue(warns());
        assertTrue(server.get("/metrics").body().contains("blockdb_warning{name=\"disk_filling\"} 1"));
        disk.setUsable(PLENTY);
        assertFalse(warns());
    }

    @Test
    void aSmallVolumeForTheIndexIsNoReasonToWarn() throws IOException {
        disk.setUsable(WATERMARK + 3 * PER_DAY);
        disk.setUsableForLedger(PLENTY);
        assertFalse(warns());
        disk.setUsable(WATERMARK + PER_DAY / 100);
        assertTrue(warns());
        disk.setUsable(PLENTY);
        disk.setUsableForLedger(WATERMARK + 12 * PER_DAY);
        assertTrue(warns());
    }

    @Test
    void theWatermarkHoldsForTheVolumeOfTheLedger() throws IOException {
        disk.setUsableForLedger(WATERMARK - 1);
        await(() -> server.get("/health/ready"), answer -> answer.status() != 200);
        Answer refused = server.post("/api/v1/put", "{\"key\":\"a\",\"value\":\"1\"}");
        assertEquals(507, refused.status());
        assertTrue(refused.body().contains("ledger has"), refused::body);
        disk.setUsableForLedger(PLENTY);
        assertEquals(
                201,
                server.post("/api/v1/put", "{\"key\":\"a\",\"value\":\"1\"}").status());
    }
}
