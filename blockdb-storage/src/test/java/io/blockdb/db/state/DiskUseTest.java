package io.blockdb.db.state;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.db.BlockDb;
import io.blockdb.db.DiskUse;
import io.blockdb.db.Options;
import io.blockdb.db.Packing;
import io.blockdb.db.fixtures.Quiet;
import io.blockdb.db.fixtures.Workload;
import io.blockdb.io.Environment;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.ledger.DiskFullException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** How the disk space is used, and how long it will last. */
@Timeout(60)
class DiskUseTest {
    private static final long DAY = 24L * 60 * 60 * 1_000_000;
    private static final long BEGIN = 1_700_000_000_000_000L;

    private final MemoryFileSystem disk = new MemoryFileSystem();
    private final AtomicLong clock = new AtomicLong(BEGIN);
    private final Random random = new Random(7);
    private final Options options = Workload.options(disk, 5)
            .withEnvironment(new Environment(disk, clock::get, random::nextBytes))
            .withMemtableSizeLimit(1 << 20);

    private int written;

    private static byte[] key(int number) {
        return ("key" + number).getBytes(UTF_8);
    }

    private byte[] value(int length) {
        byte[] value = new byte[length];
        random.nextBytes(value);
        return value;
    }

    @Test
    void accountsForEveryByteOfTheDirectory() throws IOException {
        try (BlockDb db = BlockDb.open(Workload.ROOT, options.withMemtableSizeLimit(32 << 10))) {
            for (int i = 0; i < 200; i++) {
                db.put(key(i), value(i % 2 == 0 ? 1000 : 100));
            }
        }
        try (BlockDb db = BlockDb.open(Workload.ROOT, options)) {
            new Quiet(db).await();
            disk.setContent(Workload.ROOT.resolve("quarantine/2026/ledger/a.seg"), new byte[777]);
            disk.setContent(Workload.ROOT.resolve("quarantine/b"), new byte[23]);
            DiskUse use = db.stats().disk();
            assertEquals(800, use.quarantine());
            assertEquals(db.stats().ledgerBytes(), use.ledger());
            assertEquals(db.stats().indexBytes(), use.index());
            assertTrue(use.index() > 0);
            assertTrue(use.tree() > 0);
            assertEquals(use.ledger() + use.index() + use.tree() + 800, use.total());
            assertTrue(use.values() > 100 * 1100 && use.values() < use.ledger(), use::toString);
            assertTrue(use.values() < 1.2 * 100 * 1100, use::toString);

            for (String file :
                    List.of("index/state-ab/1.run", "index/7/index/000001.sst", "raft/log", "shards/1/own")) {
                disk.setContent(Workload.ROOT.resolve(file), new byte[1_000_000]);
            }
            assertEquals(3e6, (double) (db.stats().disk().total() - use.total()), 1e4, "a shard counts for itself");
        }
    }

    @Test
    void rateCoversAboutTheLastDay() throws IOException {
        try (BlockDb db = BlockDb.open(Workload.ROOT, options.withSegmentSize(64 << 10))) {
            assertEquals(0, db.stats().disk().growthSince(), "nothing is said of the first day");
            assertEquals(-1, db.stats().disk().secondsLeft());
            // Ten days with little data, then one day with a hundred kilobytes an hour.
            for (int i = 0; i < 100; i++) {
                clock.addAndGet(DAY / 10);
                db.put(key(i), value(2000));
            }
            for (int i = 100; i < 1060; i++) {
                clock.addAndGet(DAY / 960);
                db.put(key(i), value(2500));
            }
            disk.setUsableSpace(24_000_000 + options.diskReserve());
            DiskUse use = db.stats().disk();
            long since = clock.get() - use.growthSince();
            assertTrue(since >= DAY && since < 4 * DAY, () -> "looked at " + since);
            assertTrue(use.growthPerDay() > 800_000 && use.growthPerDay() < 4_000_000, use::toString);
            long days = use.secondsLeft() / (24 * 60 * 60);
            assertTrue(days >= 5 && days <= 30, use::toString);
            assertTrue(use.free() > use.writable());

            disk.setContent(Workload.ROOT.resolve("index/state-ab/1.run"), new byte[(int) use.total()]);
            disk.setContent(Workload.ROOT.resolve("raft/log"), new byte[(int) use.total()]);
            double factor = (double) db.stats().disk().growthPerDay() / use.growthPerDay();
            assertEquals(2, factor, 0.2, "proofs grow with the ledger, and the Raft log does not");
        }
    }

    @Test
    @Tag("gate")
    void theRateExpectsTheLastSegmentToBePackedToo() throws IOException {
        try (BlockDb db =
                BlockDb.open(Workload.ROOT, options.withSegmentSize(64 << 10).withPacking(Packing.ON))) {
            Path third = Workload.ROOT.resolve("ledger/0000000003.seg");
            for (int inThird = 0; inThird < 96; inThird += disk.exists(third) ? 1 : 0) {
                clock.addAndGet(DAY / 96);
                db.put(key(written++), new byte[100]);
            }
            db.pack();
            DiskUse use = db.stats().disk();
            assertTrue(use.growthPerDay() > 0 && use.growthPerDay() < 96 * 100, use::toString);
        }
    }

    @Test
    void importDoesNotCountAsAGrowthRate() throws IOException {
        try (BlockDb db = BlockDb.open(Workload.ROOT, options)) {
            for (int i = 0; i < 100; i++) {
                db.put(key(i), value(2000));
            }
            for (int hours = 0; hours < 60; hours += 5) {
                assertEquals(0, db.stats().disk().growthSince(), "after " + hours + " hours");
                clock.addAndGet(5 * DAY / 24);
            }
            db.put(key(100), value(10));
            assertEquals(0, db.stats().disk().growthSince());
            // The same amount once a day is a rate.
            for (int day = 1; day < 4; day++) {
                for (int i = 0; i < 100; i++) {
                    db.put(key(day * 1000 + i), value(2000));
                }
                clock.addAndGet(DAY);
            }
            long perDay = db.stats().disk().growthPerDay();
            assertTrue(perDay > 100_000 && perDay < 400_000, () -> "" + perDay);
        }
    }

    /** Writes a record every quarter of an hour, and hands each full hour to a check. */
    private void trickle(BlockDb db, int hours, Consumer<DiskUse> check) throws IOException {
        for (int quarter = 1; quarter <= 4 * hours; quarter++) {
            clock.addAndGet(DAY / 96);
            db.put(key(written++), value(1000));
            if (quarter % 4 == 0) {
                check.accept(db.stats().disk());
            }
        }
    }

    @Test
    @Tag("gate")
    void aBurstAmongSteadyWritesNeitherRaisesNorHidesTheWarning() throws IOException {
        long perDay = 96 * 1400;
        try (BlockDb db = BlockDb.open(Workload.ROOT, options.withSegmentSize(256 << 10))) {
            trickle(db, 48, use -> assertNull(use.warning()));
            // The data of a month within two hours, as few large records and as many small ones.
            for (int i = 0; i < 600; i++) {
                clock.addAndGet(DAY / 12 / 600);
                db.put(key(written++), value(i % 20 == 0 ? 100_000 : 1000));
            }
            disk.setUsableSpace(30 * perDay);
            trickle(db, 5 * 24, use -> {
                assertNull(use.warning(), use::toString);
                assertTrue(Math.abs(use.growthPerDay() - perDay) < perDay / 3, use::toString);
            });
            disk.setUsableSpace(10 * perDay);
            String warning = db.stats().disk().warning();
            assertTrue(String.valueOf(warning).matches("the disk will be full within (8|9|10|11) days: .*"), warning);
        }
    }

    @Test
    void theWarningBeginsAtFourteenDaysAndEndsWithTheRoom() {
        assertNull(new DiskUse(1, 1, 0, 0, 0, 9000, 1400, 1, 100).warning());
        assertTrue(String.valueOf(new DiskUse(1, 1, 0, 0, 0, 9000, 1399, 1, 100).warning())
                .contains("within 14 days"));
        assertNull(new DiskUse(1, 1, 0, 0, 0, 9000, 0, 1, 100).warning());
        assertNull(new DiskUse(1, 1, 0, 0, 0, 9000, 1, 0, 0).warning());
    }

    @Test
    void writableSpaceReachesZeroBeforeTheDiskIsFull() throws IOException {
        int reserve = 200_000;
        try (BlockDb db = BlockDb.open(Workload.ROOT, options.withDiskReserve(reserve))) {
            disk.setUsableSpace(reserve + 300_000);
            assertTrue(db.engine().writableBytes() > 0);
            assertThrows(DiskFullException.class, () -> {
                for (int i = 0; i < 1000; i++) {
                    db.put(key(i), value(1000));
                }
            });
            assertTrue(db.stats().disk().writable() < 3000, () -> "refused too early");
            assertTrue(disk.usableSpace(Workload.ROOT) > reserve / 2, "the reserve was used");
            disk.setUsableSpace(10_000_000);
            assertTrue(db.engine().writableBytes() > 5_000_000);
            db.put(key(2000), value(1000));
        }
    }

    @Test
    void damagedLedgerHasStatistics() throws IOException {
        Options small = options.withSegmentSize(16 << 10);
        try (BlockDb db = BlockDb.open(Workload.ROOT, small)) {
            for (int i = 0; i < 60; i++) {
                db.put(key(i), value(1000));
            }
        }
        disk.corrupt(Workload.ROOT.resolve("ledger/0000000002.seg"), 120, 0x40);
        clock.addAndGet(DAY);
        try (BlockDb db = BlockDb.open(Workload.ROOT, small.withReadOnly(true))) {
            assertTrue(db.stats().disk().ledger() > 60_000);
        }
    }
}
