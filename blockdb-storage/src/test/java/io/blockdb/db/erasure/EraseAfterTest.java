package io.blockdb.db.erasure;

import static io.blockdb.db.fixtures.Ask.bytes;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.base.TimeText;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Commit;
import io.blockdb.db.Options;
import io.blockdb.db.Packing;
import io.blockdb.db.RefusedException;
import io.blockdb.db.Revision;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.VerifyReport;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.fixtures.EngineFixture;
import io.blockdb.db.fixtures.Workload;
import io.blockdb.io.Environment;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.testing.Sample;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The erasure of old values, and retention through the library. */
@Timeout(300)
class EraseAfterTest {
    private static final TableName TABLE = TableName.of("t");
    private static final TableName SWEEPS = TableName.of("_sweeps");
    private static final Duration MONTH = Duration.ofDays(30);

    private final AtomicLong time = new AtomicLong(EngineFixture.BEGIN);
    private final AtomicLong nanos = new AtomicLong();

    /** Gets a permit whenever the background reads the monotonic clock: once in a round that waits. */
    private final Semaphore readings = new Semaphore(0);

    private final Environment.Clock clock = new Environment.Clock() {
        @Override
        public long micros() {
            return time.incrementAndGet();
        }

        @Override
        public long nanos() {
            if (Thread.currentThread().getName().equals("blockdb-retention")) {
                readings.release();
            }
            return nanos.get();
        }
    };

    private MemoryFileSystem disk = new MemoryFileSystem();
    private BlockDb db;

    private void open(boolean background) throws IOException {
        db = BlockDb.open(
                Workload.ROOT,
                Options.defaults()
                        .withEnvironment(new Environment(disk, clock, new Random(1)::nextBytes))
                        .withDiskReserve(0)
                        .withSegmentSize(1 << 20)
                        .withPacking(Packing.OFF)
                        .withBackgroundErasure(background));
    }

    @BeforeEach
    void create() throws IOException {
        open(false);
        db.createTable(TABLE, TablePolicy.VERSIONED, true);
    }

    @AfterEach
    void verify() throws IOException {
        VerifyReport report = db.verify((done, total, blocks) -> {});
        db.close();
        assertEquals(List.of(), report.failures());
    }

    @Test
    void aShortProgramLearnsAtItsCloseThatValuesAreOverdue() throws IOException {
        db.retention().eraseAfter(TABLE, MONTH, "");
        put("a", 1);
        db.close();
        pass(40);
        try (LoggedWarnings logged = new LoggedWarnings(RetentionSweeper.class)) {
            open(true);
            db.close();
            assertEquals(1, logged.all().size(), logged.all()::toString);
            assertTrue(logged.all().get(0).matches(".* due for 240 hours\\. .*eraseDue.*"), logged.all()::toString);

            open(true);
            assertEquals(1, db.retention().eraseDue());
            db.close();
            assertEquals(1, logged.all().size(), logged.all()::toString);

            pass(-1);
            open(true);
            db.close();
            assertTrue(logged.all().get(1).contains("ahead of the clock"), logged.all()::toString);
        }
        open(false);
    }

    private void put(String prefix, int count) throws IOException {
        WriteBatch batch = new WriteBatch();
        for (int i = 0; i < count; i++) {
            batch.put(TABLE, bytes(prefix + i), bytes("secret"));
        }
        db.write(batch);
    }

    private void pass(int days) {
        time.addAndGet(days * EngineFixture.DAY);
    }

    private boolean isErased(String key) throws IOException {
        return db.find(TABLE, bytes(key)).state() == Revision.State.ERASED;
    }

    private void assertIdle() throws IOException {
        long before = db.snapshot().sequence();
        assertEquals(0, db.retention().eraseDue());
        assertEquals(before, db.snapshot().sequence());
    }

    private @Nullable String problem() {
        return db.duties().stream()
                .filter(duty -> duty.name().equals("retention"))
                .findAny()
                .orElseThrow()
                .problem();
    }

    @Test
    void aBlockFromTheFutureDelaysOnlyLaterValuesAndTheDutySaysUntilWhen() throws IOException {
        put("early", 1);
        pass(400);
        put("ahead", 1);
        long dated = db.stats().headTimestamp();
        pass(-400);
        assertNull(problem());
        db.retention().eraseAfter(TABLE, MONTH, "");
        put("later", 1);

        pass(31);
        assertEquals(1, db.retention().eraseDue());
        assertTrue(isErased("early0"));
        String until = TimeText.of(dated + 30 * EngineFixture.DAY);
        assertTrue(String.valueOf(problem()).contains("table 't' keeps their values until " + until), this::problem);

        pass(398);
        assertNull(problem());
        assertIdle();
        pass(2);
        assertEquals(2, db.retention().eraseDue());
    }

    @Test
    void theLevelRisesOnlyWithARuleOrAHoldThatIsAccepted() throws IOException {
        assertThrows(RefusedException.class, () -> db.retention().keep(TableName.of("none"), MONTH, ""));
        assertThrows(RefusedException.class, () -> db.retention().releaseHold("none", "", ""));
        assertIdle();
        assertEquals(1, db.shard().level());
        Commit rule = db.retention().keep(TABLE, MONTH, "ada");
        assertEquals(6, db.shard().level());
        assertEquals(
                "{\"keep\":2592000,\"erase_after\":0}",
                new String(db.receipt(rule.sequence()).value(), UTF_8));
    }

    @Test
    void oldValuesGoInSmallBatchesAndHeldOnesAfterTheirRelease() throws IOException {
        put("held/", 3);
        put("old/", 600);
        db.createTable(TableName.of("other"), TablePolicy.VERSIONED, true);
        db.put(TableName.of("other"), bytes("k"), bytes("stays"));
        db.retention().eraseAfter(TABLE, MONTH, "");
        db.retention().placeHold("h", TABLE, bytes("held/"), "order", "");
        pass(29);
        put("young/", 1);
        assertIdle();

        pass(1);
        assertEquals(600, db.retention().eraseDue());
        assertEquals(3, db.history(SWEEPS, bytes("t")).size());
        assertEquals(0, db.engine().pendingErasures());
        assertFalse(isErased("held/0") || isErased("young/0"));
        db.close();
        open(false);
        assertIdle();

        // The name is in use again before anybody has seen the release.
        db.retention().releaseHold("h", "", "");
        db.retention().placeHold("h", TABLE, bytes("held/1"), "narrower", "");
        assertEquals(2, db.retention().eraseDue());
        assertIdle();
        db.retention().releaseHold("h", "", "");
        pass(30);
        assertEquals(2, db.retention().eraseDue());
        assertArrayEquals(bytes("stays"), db.get(TableName.of("other"), bytes("k")));
    }

    @Test
    void afterARestartHeldValuesAreNotReadAgain() throws IOException {
        for (int i = 0; i < 200; i++) {
            put("held/", 1);
        }
        put("old/", 1);
        db.retention().eraseAfter(TABLE, MONTH, "");
        db.retention().placeHold("h", TABLE, bytes("held/"), "order", "");
        pass(31);
        assertEquals(1, db.retention().eraseDue());
        db.close();
        open(false);
        long before = disk.operations();
        assertIdle();
        assertTrue(disk.operations() - before < 100, () -> disk.operations() - before + " operations");
    }

    @Test
    @Tag("full")
    void backgroundErasureWaitsADayAfterAForwardClockJump() throws IOException, InterruptedException {
        put("old/", 1);
        db.retention().eraseAfter(TABLE, MONTH, "");
        pass(3653);
        put("wrong/", 1);
        db.close();
        open(true);
        readings.acquire(3);
        assertFalse(isErased("old/0"));

        nanos.addAndGet(TimeUnit.DAYS.toNanos(1));
        pass(1);
        while (!isErased("old/0")) {
            Thread.sleep(10);
        }
    }

    @Test
    @Tag("gate")
    void afterACrashTheRestIsErasedAndNothingElse() throws IOException {
        put("held/", 1);
        put("old/", 120);
        db.retention().eraseAfter(TABLE, MONTH, "");
        db.retention().placeHold("h", TABLE, bytes("held/"), "order", "");
        pass(31);
        db.close();
        MemoryFileSystem before = disk;
        Random random = Seed.random();
        disk = before.processCrashClone();
        open(false);
        long begin = disk.mutations();
        assertEquals(120, db.retention().eraseDue());
        long mutations = disk.mutations() - begin;
        for (long place : Sample.places(1, mutations, 100)) {
            db.close();
            disk = before.processCrashClone();
            open(false);
            disk.crashAt(place);
            try (BlockDb crashing = db) {
                crashing.retention().eraseDue();
            } catch (IOException e) {
                assertTrue(disk.crashed(), e::toString);
            }
            disk = disk.crashClone(MemoryFileSystem.UnsyncedPolicy.DROP_RANDOM, random);
            open(false);
            db.retention().eraseDue();
            for (int i = 0; i < 120; i++) {
                assertTrue(isErased("old/" + i), "crash at " + place);
            }
            assertFalse(isErased("held/0"));
        }
    }

    @Test
    void aValueOfRedisIsNotErasedInPartWhileACopyIsKept() throws IOException {
        TableName redis = TableName.of("redis");
        db.createTable(redis, TablePolicy.VERSIONED, true);
        db.retention().keep(redis, MONTH, "");
        db.put(redis, bytes("k"), bytes("v"));
        pass(31);
        long copy = db.write(new WriteBatch().put(redis, bytes("k"), bytes("v"), db.expiryAfter(MONTH)))
                .sequence();

        RefusedException refused =
                assertThrows(RefusedException.class, () -> db.erase(redis, bytes("k"), copy, "asked", ""));
        assertEquals(RefusedException.Reason.RETAINED, refused.reason());
        assertFalse(db.engine().hasErasures());
        pass(31);
        db.erase(redis, bytes("k"), copy, "asked", "");
        assertEquals(
                List.of(Revision.State.ERASED),
                db.history(redis, bytes("k")).stream()
                        .map(Revision::state)
                        .distinct()
                        .toList());
    }
}
