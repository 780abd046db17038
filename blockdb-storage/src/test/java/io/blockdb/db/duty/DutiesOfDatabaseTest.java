package io.blockdb.db.duty;

import static io.blockdb.db.EngineAccess.stateOf;
import static io.blockdb.db.fixtures.Ask.bytes;
import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.DutyStatus;
import io.blockdb.db.DutyStatus.State;
import io.blockdb.db.Options;
import io.blockdb.db.ReadOnlyException;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.fixtures.EngineFixture;
import io.blockdb.db.fixtures.Workload;
import io.blockdb.io.Environment;
import io.blockdb.io.MemoryFileSystem;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What {@link BlockDb#duties} says about the engine's background work. */
@Timeout(300)
class DutiesOfDatabaseTest {
    private static final TableName VISITS = TableName.of("visits");
    private static final long DAY_SECONDS = Duration.ofDays(1).toSeconds();

    private final MemoryFileSystem disk = new MemoryFileSystem();
    private final AtomicLong time = new AtomicLong(EngineFixture.BEGIN);
    private final Options options = Options.defaults()
            .withEnvironment(new Environment(disk, time::incrementAndGet, new Random(1)::nextBytes))
            .withDiskReserve(0)
            .withSegmentSize(1 << 20);

    private static DutyStatus duty(BlockDb db, String name) {
        return db.duties().stream()
                .filter(each -> each.name().equals(name))
                .findAny()
                .orElseThrow();
    }

    private static DutyStatus awaitDuty(BlockDb db, String name, Predicate<DutyStatus> expected) {
        return await(() -> duty(db, name), expected);
    }

    /** Leaves a closed database with one value, and lets ten days pass. */
    private void visitTenDaysAgo(int eraseAfterDays) throws IOException {
        try (BlockDb db = BlockDb.open(Workload.ROOT, options)) {
            db.createTable(VISITS, TablePolicy.VERSIONED, true);
            db.retention().eraseAfter(VISITS, Duration.ofDays(eraseAfterDays), "");
            db.put(VISITS, bytes("ann"), bytes("Basel"));
        }
        time.addAndGet(10 * EngineFixture.DAY);
    }

    @Test
    void theReadBackLagOfANewDatabaseIsAtMostItsLedger() throws IOException {
        try (BlockDb db = BlockDb.open(Workload.ROOT, options.withCheckpointIntervalMillis(0))) {
            db.put(bytes("a"), bytes("b"));
            long behind = duty(db, "read_back").behind();
            assertTrue(behind > 0 && behind <= db.stats().ledgerBytes(), "bytes behind: " + behind);
        }
    }

    @Test
    void aNewDatabaseListsItsDutiesWithoutAProblem() throws IOException {
        try (BlockDb db = BlockDb.open(Workload.ROOT, options)) {
            db.put(bytes("a"), bytes("b"));
            assertEquals(
                    "[compaction, erasure, field_indexes, flush, frame_indexes, ledger_tree, lock, packing, proofs, read_back, retention, scrub, signing, thinning]",
                    db.duties().stream().map(DutyStatus::name).sorted().toList().toString());
            db.duties().forEach(each -> assertNull(each.problem()));
            assertEquals(db.stats().blocks(), duty(db, "signing").behind());
            db.checkpoint();
            assertEquals(0, duty(db, "signing").behind());
        }
    }

    @Test
    @Tag("gate")
    void anErasureThatWaitsForTheClockIsPausedUntilNothingIsDue() throws Exception {
        visitTenDaysAgo(1);
        try (BlockDb db = BlockDb.open(Workload.ROOT, options)) {
            DutyStatus paused = awaitDuty(db, "retention", each -> each.state() == State.PAUSED);
            assertEquals(9, Math.round((double) paused.behind() / DAY_SECONDS));
            assertEquals(0, paused.lastSuccess());
            assertTrue(String.valueOf(paused.problem()).startsWith("erasing old values is paused: the clock"));
            assertEquals(1, db.retention().eraseDue());
            DutyStatus after = awaitDuty(db, "retention", each -> each.state() == State.IDLE);
            assertEquals(0, after.behind());
        }
    }

    @Test
    @Tag("gate")
    void aLongRestIsNoProblemWhileNothingIsDue() throws Exception {
        visitTenDaysAgo(30);
        try (BlockDb db = BlockDb.open(Workload.ROOT, options)) {
            assertNull(
                    awaitDuty(db, "retention", each -> each.lastSuccess() > 0).problem());
        }
    }

    @Test
    void unerasedDueValuesMakeRetentionOverdueUnlessUnderLegalHold() throws IOException {
        visitTenDaysAgo(1);
        for (Options off : List.of(options.withReadOnly(true), options.withBackgroundErasure(false))) {
            try (BlockDb db = BlockDb.open(Workload.ROOT, off)) {
                assertEquals(State.OVERDUE, duty(db, "retention").state());
                assertTrue(String.valueOf(duty(db, "retention").error()).contains("due for 9 days"));
            }
        }
        try (BlockDb db = BlockDb.open(Workload.ROOT, options.withBackgroundErasure(false))) {
            db.retention().placeHold("case", VISITS, bytes("ann"), "order", "");
            assertEquals(State.OFF, duty(db, "retention").state());
            assertEquals(0, duty(db, "retention").behind());
            db.retention().releaseHold("case", "closed", "");
            assertEquals(State.OVERDUE, duty(db, "retention").state());
            assertEquals(1, db.retention().eraseDue(), "a report skips no value");
        }
    }

    @Test
    void aFlushThatFailsShowsUntilItWorks() throws Exception {
        try (BlockDb db = BlockDb.open(Workload.ROOT, options.withMemtableSizeLimit(4 << 10))) {
            disk.failWhen((operation, path, number) -> path.toString().endsWith(".sst"));
            assertThrows(ReadOnlyException.class, () -> {
                for (int i = 0; i < 10_000; i++) {
                    db.put(bytes("key" + i), bytes("value"));
                }
            });
            DutyStatus failing = duty(db, "flush");
            assertEquals(State.FAILING, failing.state());
            assertTrue(failing.behind() > 0);
            assertEquals(0, db.engine().throttle().pressure(), "a refusal is not delayed");
            disk.clearFaults();
            awaitDuty(db, "flush", each -> each.state() == State.IDLE);
            // A report counts before it reads the state, so the first idle one may have an older count.
            DutyStatus after = duty(db, "flush");
            assertEquals(0, after.behind());
            assertTrue(String.valueOf(after.error()).contains("injected"), "the last error stays");
        }
    }

    @Test
    void aDutyThatIsAddedIsListedAndEndsWithTheDatabase() throws Exception {
        Duty added = new Duty("example", "giving an example", () -> StepResult.DONE).every(Duration.ofMillis(1));
        try (BlockDb db = BlockDb.open(Workload.ROOT, options)) {
            stateOf(db.engine()).duties().add(added).start();
            awaitDuty(db, "example", each -> each.lastSuccess() > 0);
            assertFalse(added.isCancelled());
        }
        assertTrue(added.isCancelled());
    }
}
