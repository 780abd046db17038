package io.blockdb.db.verify;

import static io.blockdb.testing.Await.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.Scrub;
import io.blockdb.db.fixtures.Workload;
import io.blockdb.io.Environment;
import io.blockdb.io.MemoryFileSystem;
import java.io.IOException;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Background verification runs at the configured speed, and its findings are in the statistics. */
@Timeout(60)
class ScrubberTest {
    private final MemoryFileSystem disk = new MemoryFileSystem();
    private final AtomicLong time = new AtomicLong(1_700_000_000_000_000L);

    private Options options(long step) {
        return Workload.options(disk, 1)
                .withEnvironment(new Environment(disk, () -> time.addAndGet(step), new Random(1)::nextBytes));
    }

    private static void write(BlockDb db) throws IOException {
        for (int i = 0; i < 20; i++) {
            byte[] key = ("key" + i).getBytes(UTF_8);
            db.put(TableName.DEFAULT, key, key);
        }
    }

    @Test
    void isOffByDefault() throws IOException {
        try (BlockDb db = BlockDb.open(Workload.ROOT, options(1000))) {
            assertEquals(Scrub.NONE, db.stats().scrub());
        }
    }

    @Test
    void statisticsHaveItsFindings() throws Exception {
        // Each call of the clock returns a time that is twenty minutes later, so the scrubber never waits.
        try (BlockDb db =
                BlockDb.open(Workload.ROOT, options(20L * 60 * 1_000_000).withScrubBytesPerSecond(1 << 20))) {
            write(db);
            Scrub good = awaitRounds(db, 1);
            assertEquals(0, good.failures().size(), good::toString);
            assertNull(good.problem());
            disk.corrupt(Workload.ROOT.resolve("ledger/0000000001.seg"), 700, 1);
            // The current round may already have passed the place. The next round cannot have.
            Scrub bad = awaitRounds(db, db.stats().scrub().rounds() + 2);
            assertEquals(1, bad.failures().size(), bad::toString);
            assertEquals("ledger/0000000001.seg", bad.failures().get(0).file());
            assertTrue(bad.finishedAt() > good.finishedAt());
        }
        disk.assertNoOpenFiles();
    }

    private static Scrub awaitRounds(BlockDb db, long rounds) {
        return await(() -> db.stats().scrub(), scrub -> scrub.rounds() >= rounds);
    }

    @Test
    void closingDoesNotWaitForASlowRound() throws IOException {
        // At one byte per second this would take hours. The clock hardly moves.
        try (BlockDb db = BlockDb.open(Workload.ROOT, options(1).withScrubBytesPerSecond(1))) {
            write(db);
        }
        disk.assertNoOpenFiles();
    }
}
