package io.blockdb.db.totals;

import static io.blockdb.db.EngineAccess.stateOf;
import static io.blockdb.db.fixtures.ProvedFixture.TITLES;
import static io.blockdb.db.fixtures.ProvedFixture.bytes;
import static io.blockdb.db.fixtures.ProvedFixture.failures;
import static io.blockdb.db.fixtures.ProvedFixture.fill;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BackupOptions;
import io.blockdb.db.BlockDb;
import io.blockdb.db.CannotSignException;
import io.blockdb.db.CheckpointPendingException;
import io.blockdb.db.Commit;
import io.blockdb.db.Operation;
import io.blockdb.db.Options;
import io.blockdb.db.ReadOnlyException;
import io.blockdb.db.RefusedException;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.fixtures.EngineFixture;
import io.blockdb.db.fixtures.ProvedFixture;
import io.blockdb.db.fixtures.TwoMembers;
import io.blockdb.db.rules.TotalsTable;
import io.blockdb.io.Environment;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.evidence.EntryCount;
import io.blockdb.proof.evidence.Totals;
import io.blockdb.service.ReceiptRights;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Who may cause totals, what they count, and that verify finds false ones. */
class TotalsTest {
    private static final long MINUTE = 60_000_000;

    private final AtomicLong time = new AtomicLong(EngineFixture.BEGIN);
    private final Environment.Clock clock = new Environment.Clock() {
        @Override
        public long micros() {
            return time.get();
        }

        @Override
        public long nanos() {
            return time.get() * 1000;
        }
    };
    private final MemoryFileSystem disk = new MemoryFileSystem();
    private final Options options =
            EngineFixture.options(disk).withEnvironment(new Environment(disk, clock, new Random(1)::nextBytes));
    private BlockDb db;

    @BeforeEach
    void create() throws IOException {
        db = BlockDb.open(EngineFixture.ROOT, options);
        db.createTable(TITLES, TablePolicy.VERSIONED, true);
    }

    @AfterEach
    void close() throws IOException {
        db.close();
    }

    private long blocks() {
        return db.engine().publishedBlocks();
    }

    private boolean recordPresent(boolean admin) throws IOException {
        TotalsRecorder totals = db.engine().totals();
        return totals.record(TITLES, 1, totals.present(TITLES), admin);
    }

    private Totals recorded(long blocks) throws IOException {
        return TotalsTable.parse(
                db.find(Totals.TABLE, Totals.key(TITLES, blocks)).value());
    }

    private void propose(Totals totals) throws IOException {
        db.shard().define(List.of(new Operation.AddTotals(TITLES, totals)), "");
    }

    /** Writes, deletes, expires and erases. Returns the totals after each step, by a plain list. */
    private List<Totals> writeRandomPast(Random random) throws IOException {
        List<Totals> expected = new ArrayList<>();
        Set<Integer> keys = new HashSet<>();
        for (int entries = 1; entries <= 120; entries++) {
            int number = random.nextInt(40);
            byte[] key = bytes("k" + number);
            time.addAndGet(MINUTE);
            if (random.nextInt(3) == 0 && db.find(TITLES, key) != null) {
                db.delete(TITLES, key);
            } else {
                long expiry = random.nextInt(4) == 0 ? db.expiryAfter(Duration.ofMinutes(3)) : 0;
                Commit put = db.write(new WriteBatch()
                        .put(TITLES, key, bytes("v" + entries), expiry)
                        .put(TableName.DEFAULT, bytes("o" + entries), key));
                if (random.nextInt(8) == 0) {
                    db.erase(TITLES, key, put.sequence(), "asked", "");
                }
            }
            keys.add(number);
            expected.add(new Totals(blocks(), entries, keys.size(), 0, 1));
            if (entries % 25 == 0) {
                stateOf(db.engine()).index().freeze(db.engine().head());
            }
        }
        return expected;
    }

    @Test
    @Tag("gate")
    void totalsOfAnyPastBlockAreTrueInAnyOrderAndWithPauses() throws IOException {
        Random random = Seed.random();
        List<Totals> expected = writeRandomPast(random);
        Collections.shuffle(expected, random);
        TotalsRecorder slow = new TotalsRecorder(stateOf(db.engine()), db.shard()::define, level -> true, clock, 7);
        int pauses = 0;
        for (Totals totals : expected.subList(0, 40)) {
            while (slow.sequence(TITLES, totals.blocks()) < 0) {
                try {
                    assertTrue(slow.record(TITLES, 1, totals.blocks(), true));
                } catch (CheckpointPendingException e) {
                    assertTrue(e.getMessage().matches(".*is pending: \\d+.*"), "released command lines read this");
                    pauses++;
                }
            }
            assertEquals(totals, recorded(totals.blocks()));
        }
        assertTrue(pauses > 0);
        assertTrue(db.engine().totals().record(TableName.DEFAULT, 9, blocks(), true));
        assertEquals(List.of(), failures(db));
    }

    @Test
    void onlyAnAdminRaisesTheLevel() throws IOException {
        long before = blocks();
        assertFalse(recordPresent(false));
        assertEquals(
                Reason.LEVEL_CONFLICT,
                assertThrows(RefusedException.class, () -> propose(new Totals(2, 0, 0, 0, 1)))
                        .reason());
        assertEquals(before, blocks());

        assertTrue(recordPresent(true));
        assertEquals(TotalsTable.LEVEL, db.shard().level());
        fill(db, 0, 1);
        assertTrue(recordPresent(false));
    }

    @Test
    void aRepeatedQuestionAddsNoBlockUntilAWriteOrAMinuteLater() throws IOException {
        long closing = blocks();
        recordPresent(true);
        long after = blocks();
        assertTrue(recordPresent(true));
        assertEquals(List.of(closing, after), List.of(db.engine().totals().present(TITLES), blocks()));

        time.addAndGet(MINUTE);
        assertEquals(after, db.engine().totals().present(TITLES));
        recordPresent(true);
        fill(db, 0, 1);
        assertEquals(blocks(), db.engine().totals().present(TITLES));
    }

    @Test
    void readersCauseALimitedNumberOfTotalsInEachTable() throws IOException {
        recordPresent(true);
        TotalsRecorder totals = db.engine().totals();
        for (int i = 0; i < TotalsRecorder.READER_BURST; i++) {
            assertTrue(totals.record(TITLES, 1, blocks(), false));
        }
        assertFalse(totals.record(TITLES, 1, blocks(), false));
        assertTrue(totals.record(TITLES, 2, blocks() - 1, false), "these are there already");
        assertTrue(totals.record(TableName.DEFAULT, 1, blocks(), false));
        assertTrue(totals.record(TITLES, 1, blocks(), true));

        time.addAndGet(MINUTE);
        assertTrue(totals.record(TITLES, 1, blocks(), false));
        assertFalse(totals.record(TITLES, 1, blocks(), false));
    }

    @Test
    void evidenceOfSingleRecordsLeavesTotalsForPeriods() throws IOException {
        recordPresent(true);
        int recorded = 0;
        for (int i = 0; i < TotalsRecorder.READER_BURST; i++) {
            long known = writeAndMoveOn(i);
            recorded += db.engine().totals().recordIdle(TITLES, known, blocks(), false) > known ? 1 : 0;
        }
        assertEquals(TotalsRecorder.READER_BURST / 2, recorded);
        assertTrue(db.engine().totals().record(TITLES, 1, blocks(), false));
    }

    @Test
    void evidenceOfASingleRecordDoesNotFailDuringALongCount() throws IOException {
        fill(db, 0, 30);
        long known = writeAndMoveOn(30);
        TotalsRecorder slow = new TotalsRecorder(stateOf(db.engine()), db.shard()::define, level -> true, clock, 7);
        int calls = 1;
        while (slow.recordIdle(TITLES, known, blocks(), true) == known) {
            assertTrue(++calls < 100, "the count continues");
        }
        assertTrue(calls > 1);
    }

    /** Writes to the table, and then two blocks elsewhere. Returns the first of those. */
    private long writeAndMoveOn(int key) throws IOException {
        fill(db, key, key + 1);
        long first = blocks();
        for (byte block = 0; block < 2; block++) {
            db.put(TableName.DEFAULT, new byte[] {(byte) key, block}, new byte[1]);
        }
        return first;
    }

    @Test
    void aBackupCopyAndAReaderUseTotalsButWriteNone() throws IOException {
        recordPresent(true);
        fill(db, 0, 1);
        Path copy = EngineFixture.ROOT.resolveSibling("copy");
        db.backup(copy, BackupOptions.DEFAULT, (done, total) -> {});
        try (BlockDb backup = BlockDb.open(copy, options);
                BlockDb reader = BlockDb.open(EngineFixture.ROOT, options.withReadOnly(true))) {
            for (BlockDb other : List.of(backup, reader)) {
                assertTrue(other.engine().totals().record(TITLES, 1, 2, true));
                assertFalse(other.engine().totals().record(TITLES, 2, blocks(), true));
                assertEquals(blocks(), other.engine().publishedBlocks());
            }
        }
    }

    @Test
    void aBackupCopyGetsARootOnlyAfterAClientHasWrittenToIt() throws IOException {
        db.provedTables().set(TITLES, true, "");
        db.provedTables().build(TITLES, (done, total) -> {});
        fill(db, 0, 1);
        Path copy = EngineFixture.ROOT.resolveSibling("copy");
        db.backup(copy, BackupOptions.DEFAULT, (done, total) -> {});
        try (BlockDb backup = BlockDb.open(copy, options)) {
            assertThrows(ReadOnlyException.class, () -> backup.provedTables().build(TITLES, (done, total) -> {}));
            backup.put(TITLES, bytes("own"), bytes("write"));
            backup.provedTables().build(TITLES, (done, total) -> {});
            assertEquals(blocks() + 2, backup.engine().publishedBlocks());
        }
    }

    @Test
    void totalsAreAboutEarlierBlocksAndNeverChange() throws IOException {
        recordPresent(true);
        assertThrows(RefusedException.class, () -> propose(new Totals(blocks() + 1, 0, 0, 0, 1)));
        assertThrows(RefusedException.class, () -> propose(Totals.NONE));
        propose(new Totals(2, 7, 7, 0, 1));
        assertEquals(new Totals(2, 0, 0, 0, 1), recorded(2));
    }

    @Test
    void totalsMustNameTheirShard() throws IOException {
        recordPresent(true);
        String refusal = assertThrows(RefusedException.class, () -> propose(new Totals(blocks(), 0, 0, 1, 2)))
                .getMessage();
        assertTrue(refusal.contains("expected 0 of 1, found 1 of 2"), refusal);
    }

    @ParameterizedTest
    @CsvSource({"4,3", "6,3", "5,2", "5,4"})
    void verifyFindsFalseTotals(long entries, long keys) throws IOException {
        fill(db, 0, 3);
        recordPresent(true);
        db.write(new WriteBatch().delete(TITLES, bytes("k0")).put(TITLES, bytes("k1"), bytes("new")));
        propose(new Totals(blocks(), entries, keys, 0, 1));
        fill(db, 3, 5);

        String found = failures(db).toString();
        assertTrue(found.contains("expected 5 entries with 3 keys, found " + entries + " with " + keys), found);
    }

    private Checkpoint signedCount(long start, long end) throws IOException {
        return db.engine()
                .signCount(
                        db.checkpoint(),
                        new EntryCount(
                                EntryCount.hashOf(TITLES),
                                start,
                                end,
                                db.engine().count(TITLES, start, end)));
    }

    @Test
    void aMemberSignsNoCountBetweenTotalsThatHideACorrection() throws IOException {
        fill(db, 0, 3);
        long closing = blocks();
        fill(db, 3, 5);
        long honest = blocks();
        db.engine().totals().record(TITLES, closing, honest, true);
        db.put(TITLES, bytes("k0"), bytes("corrected"));
        long end = blocks();
        propose(new Totals(end, 6, 6, 0, 1));

        for (int round = 0; round < 2; round++) {
            assertEquals(
                    2, EntryCount.in(db.cosign(signedCount(closing, honest))).entries());
            Checkpoint count = signedCount(closing, end);
            String refusal = assertThrows(CannotSignException.class, () -> db.cosign(count))
                    .getMessage();
            assertTrue(refusal.contains("expected 3 writes and 2 new keys, found 3 and 3"), refusal);
        }
    }

    @Test
    @Tag("gate")
    void aMemberThatDoesNotLeadRecordsTotalsForAll() throws Exception {
        try (TwoMembers members = new TwoMembers()) {
            ProvedFixture.createProved(members.first);
            fill(members.first, 0, 3);
            long end = members.second.engine().publishedBlocks();
            assertTrue(members.second.engine().totals().record(TITLES, 1, end, true));
            assertTrue(members.first.engine().totals().sequence(TITLES, end) > 0);
        }
    }

    @Test
    void aReaderGetsTheReceiptsOfItsOwnTablesOnly() throws IOException {
        ReceiptRights reader = new ReceiptRights("", false, false, List.of(TITLES));
        assertTrue(reader.sees(Totals.TABLE, Totals.key(TITLES, 200), null));
        assertFalse(reader.sees(Totals.TABLE, Totals.key(TableName.of("titles2"), 200), null));
    }
}
