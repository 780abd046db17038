package io.blockdb.db.stateproofs;

import static io.blockdb.db.fixtures.ProvedFixture.count;
import static io.blockdb.db.fixtures.ProvedFixture.createProved;
import static io.blockdb.db.fixtures.ProvedFixture.failures;
import static io.blockdb.db.fixtures.ProvedFixture.fill;
import static io.blockdb.db.fixtures.ProvedFixture.open;
import static io.blockdb.db.fixtures.ProvedFixture.runFiles;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.db.BlockDb;
import io.blockdb.db.VerifyReport;
import io.blockdb.db.fixtures.EngineFixture;
import io.blockdb.db.fixtures.ProvedFixture;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.io.MemoryFileSystem.UnsyncedPolicy;
import io.blockdb.testing.Sample;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Crashes, failures and damage of runs never give a false root, and stop nothing but proofs of state. */
@Tag("gate")
class ProvedCrashTest {
    private static final int ENTRIES = 1100;

    /** A closed database whose next proof merges a stored run of 512 entries into one of 1,024. */
    private final MemoryFileSystem prepared = new MemoryFileSystem();

    ProvedCrashTest() throws IOException {
        try (BlockDb db = open(prepared)) {
            createProved(db);
            fill(db, 0, 600);
            count(db);
            fill(db, 600, ENTRIES);
        }
    }

    private static void merge(MemoryFileSystem files) throws IOException {
        try (BlockDb db = open(files)) {
            db.provedTables().build(ProvedFixture.TITLES, (done, total) -> {});
        }
    }

    private static void assertRecovers(MemoryFileSystem files, String when) throws IOException {
        try (BlockDb db = open(files)) {
            assertEquals(ENTRIES, count(db), when);
        }
        assertEquals(2, runFiles(files).size(), when + ": " + runFiles(files));
        try (BlockDb db = open(files)) {
            assertEquals(List.of(), failures(db), when);
        }
        files.assertNoOpenFiles();
    }

    @Test
    void aCrashAtAnyOperationOfAMerge() throws IOException {
        Random random = Seed.random();
        MemoryFileSystem counted = prepared.processCrashClone();
        merge(counted);
        for (long place : Sample.places(1, counted.mutations(), 9)) {
            MemoryFileSystem files = prepared.processCrashClone();
            files.crashAt(place, random);
            try {
                merge(files);
            } catch (IOException e) {
                assertTrue(files.crashed(), e.toString());
            }
            assertRecovers(files.crashClone(UnsyncedPolicy.DROP_RANDOM, random), "crash at " + place);
        }
    }

    @Test
    void aFailureOfAnyOperationOnRuns() throws IOException {
        AtomicLong operations = new AtomicLong();
        MemoryFileSystem counted = prepared.processCrashClone();
        counted.failWhen(
                (operation, path, number) -> path.toString().contains("state-") && operations.incrementAndGet() < 0);
        merge(counted);
        for (long place : Sample.places(1, operations.get(), 12)) {
            MemoryFileSystem files = prepared.processCrashClone();
            AtomicLong left = new AtomicLong(place);
            files.failWhen(
                    (operation, path, number) -> path.toString().contains("state-") && left.decrementAndGet() == 0);
            try (BlockDb db = open(files)) {
                try {
                    count(db);
                } catch (IOException e) {
                    assertTrue(left.get() <= 0, e.toString());
                }
                assertEquals(ENTRIES, left.get() <= 0 ? count(db) : ENTRIES, "failure at " + place);
            }
            files.clearFaults();
            assertRecovers(files, "failure at " + place);
        }
    }

    @Test
    void aFullDiskStopsOnlyTheProofs() throws IOException {
        try (BlockDb db = open(prepared)) {
            prepared.setUsableSpace(20_000);
            assertTrue(assertThrows(IOException.class, () -> count(db))
                    .getMessage()
                    .contains("a merge needs"));
            assertEquals(5, db.receipt(5).sequence());
            prepared.setUsableSpace(1L << 40);
        }
        assertRecovers(prepared, "after a full disk");
    }

    @Test
    void damagedRunsAreReportedAndBuiltAgain() throws IOException {
        Random random = Seed.random();
        for (Path file : runFiles(prepared)) {
            for (int round = Sample.size(2, 8); round > 0; round--) {
                MemoryFileSystem files = prepared.processCrashClone();
                long offset = random.nextLong(files.size(file));
                if (round == 1) {
                    files.truncate(file, offset);
                } else {
                    files.corrupt(file, offset, 1 << random.nextInt(8));
                }
                String when = file + " at " + offset;
                VerifyReport report =
                        BlockDb.verify(EngineFixture.ROOT, EngineFixture.options(files), (done, total, blocks) -> {});
                assertEquals(1, report.failures().size(), when);
                assertRecovers(files, when);
            }
        }
    }
}
