package io.blockdb.db.faults;

import static io.blockdb.db.EngineAccess.stateOf;
import static io.blockdb.testing.Await.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.CorruptionException;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.ReadOnlyException;
import io.blockdb.db.VerifyReport;
import io.blockdb.db.fixtures.Quiet;
import io.blockdb.db.fixtures.Workload;
import io.blockdb.db.index.LsmIndex;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.io.MemoryFileSystem.FaultRule;
import io.blockdb.io.MemoryFileSystem.Operation;
import io.blockdb.io.MemoryFileSystem.UnsyncedPolicy;
import io.blockdb.ledger.DiskFullException;
import io.blockdb.manifest.IndexVersion;
import io.blockdb.manifest.Manifest;
import io.blockdb.sstable.SstableFormat;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Failures of the index and the ledger tree are retried. Writes continue, nothing is lost, and the database need not be
 * opened again.
 */
@Timeout(300)
@Tag("gate")
class FailureOutsideLedgerTest {
    private static final Path INDEX = Workload.ROOT.resolve("index");

    private final Random random = Seed.random();
    private final MemoryFileSystem files = new MemoryFileSystem();
    private final Options options =
            Workload.options(files, 5).withMemtableSizeLimit(8 << 10).withMemtablesMax(2);
    private int written;

    private static byte[] key(int number) {
        return ("key" + number).getBytes(UTF_8);
    }

    private static byte[] value(int number) {
        return ("value " + number + " ").repeat(20).getBytes(UTF_8);
    }

    private void put(BlockDb db, int count) throws IOException {
        for (int i = 0; i < count; i++) {
            db.put(key(written), value(written));
            written++;
        }
    }

    private void check(BlockDb db) throws IOException {
        for (int i = 0; i < written; i++) {
            assertArrayEquals(value(i), db.get(key(i)), "key " + i);
        }
        assertNull(db.get(key(written)));
        VerifyReport report = db.verify((done, total, blocks) -> {});
        assertTrue(report.valid(), report::toString);
    }

    /** Checks that the manifest names each SSTable on the disk, so that failed attempts left no files. */
    private void checkFiles() throws IOException {
        IndexVersion version = Objects.requireNonNull(Manifest.read(files, INDEX));
        Set<String> named = new TreeSet<>();
        version.files()
                .forEach(file -> named.add(SstableFormat.path(Workload.ROOT, file.fileNumber())
                        .getFileName()
                        .toString()));
        Set<String> found = new TreeSet<>(files.list(INDEX));
        found.removeIf(name -> !name.endsWith(".sst"));
        assertEquals(named, found);
    }

    private void checkAfterCrashes() throws IOException {
        for (UnsyncedPolicy policy : UnsyncedPolicy.values()) {
            MemoryFileSystem disk = files.crashClone(policy, random);
            try (BlockDb db = BlockDb.open(Workload.ROOT, Workload.options(disk, 6))) {
                check(db);
            }
        }
    }

    /** Fails the first {@code times} operations that match the rule. */
    private AtomicInteger failTimes(int times, FaultRule rule) {
        AtomicInteger left = new AtomicInteger(times);
        files.failWhen((operation, path, number) ->
                left.get() > 0 && rule.fails(operation, path, number) && left.getAndDecrement() > 0);
        return left;
    }

    /** Writes until all these failures have happened. */
    private void putUntilFailed(BlockDb db, AtomicInteger left) throws IOException {
        while (left.get() > 0) {
            assertTrue(written < 20_000, "the operation that is to fail is never done");
            put(db, 1);
        }
    }

    @Test
    void anyOperationOnTheIndexMayFailOnce() throws IOException {
        Set<Operation> operations = EnumSet.of(
                Operation.CREATE,
                Operation.WRITE,
                Operation.SYNC,
                Operation.SYNC_DIRECTORY,
                Operation.RENAME,
                Operation.USABLE_SPACE);
        for (Operation operation : operations) {
            try (BlockDb db = BlockDb.open(Workload.ROOT, options)) {
                putUntilFailed(
                        db, failTimes(1, (happens, path, number) -> happens == operation && path.startsWith(INDEX)));
                checkAfterCrashes();
                put(db, 100);
                new Quiet(db).await();
                assertNull(db.engine().writeFailure(), operation::toString);
                assertNull(db.engine().upkeepProblem(), operation::toString);
                check(db);
            }
            checkFiles();
        }
        files.assertNoOpenFiles();
    }

    @Test
    void writersFailUntilTheIndexCanBeFlushed() throws IOException {
        try (BlockDb db = BlockDb.open(Workload.ROOT, options)) {
            files.failWhen((operation, path, number) -> operation == Operation.CREATE && path.startsWith(INDEX));
            ReadOnlyException refused = assertThrows(ReadOnlyException.class, () -> put(db, 1000));
            assertTrue(refused.getMessage().contains("keeps trying"), refused::getMessage);
            assertTrue(refused.getMessage().contains("injected CREATE"), refused::getMessage);
            assertThrows(ReadOnlyException.class, () -> put(db, 1));
            assertNull(db.engine().writeFailure(), "nobody has to open the database again");
            assertTrue(String.valueOf(db.engine().upkeepProblem()).contains("flushing the index"));
            check(db);
            checkAfterCrashes();

            files.clearFaults();
            await("no upkeep problem", () -> db.engine().upkeepProblem() == null);
            put(db, 200);
            check(db);
        }
        try (BlockDb db = BlockDb.open(Workload.ROOT, options)) {
            assertEquals(List.of(), db.recoveryNotes());
            check(db);
            // The close may have left a compaction to this open. The manifest does not name its output yet.
            new Quiet(db).await();
            checkFiles();
        }
    }

    /** The delay between tries grows to a second. If each of these writes waited for that, the test would time out. */
    @Test
    @Timeout(100)
    @Tag("full")
    void noWriteWaitsForTheGrowingDelayBetweenFlushes() throws IOException {
        try (BlockDb db = BlockDb.open(Workload.ROOT, options)) {
            files.failWhen((operation, path, number) -> operation == Operation.CREATE && path.startsWith(INDEX));
            assertThrows(ReadOnlyException.class, () -> put(db, 1000));
            for (int i = 0; i < 400; i++) {
                assertThrows(ReadOnlyException.class, () -> put(db, 1));
            }
            files.clearFaults();
            put(db, 200);
            check(db);
        }
    }

    @Test
    void entriesNotFlushedAtCloseAreReadFromTheLedger() throws IOException {
        try (BlockDb db = BlockDb.open(Workload.ROOT, options)) {
            files.failWhen((operation, path, number) -> operation == Operation.CREATE && path.startsWith(INDEX));
            assertThrows(ReadOnlyException.class, () -> put(db, 1000));
        }
        files.clearFaults();
        try (BlockDb db = BlockDb.open(Workload.ROOT, options)) {
            check(db);
        }
    }

    private void deleteUnlessInUse(Path file) throws IOException {
        try {
            files.delete(file);
        } catch (AccessDeniedException expected) {
            // Windows keeps a file that the cache has open. On other systems it stays readable too.
        }
    }

    @Test
    void aFileOfTheIndexThatIsMissingIsDamageAndTheNextOpenBuildsItAgain() throws IOException {
        try (BlockDb db = BlockDb.open(Workload.ROOT, options)) {
            put(db, 300);
            new Quiet(db).await();
            for (String name : files.list(INDEX)) {
                if (name.endsWith(".sst")) {
                    deleteUnlessInUse(INDEX.resolve(name));
                }
            }
            CorruptionException missing = assertThrows(CorruptionException.class, () -> check(db));
            assertTrue(missing.getMessage().contains("missing"), missing::getMessage);
            await("a write failure", () -> db.engine().writeFailure() != null);
        }
        try (BlockDb db = BlockDb.open(Workload.ROOT, options)) {
            check(db);
            put(db, 10);
        }
    }

    @Test
    void writersDoNotWaitForFailedCompactions() throws IOException {
        try (BlockDb db = BlockDb.open(Workload.ROOT, options)) {
            files.failWhen((operation, path, number) -> operation == Operation.USABLE_SPACE && path.equals(INDEX));
            put(db, 1000);
            LsmIndex index = stateOf(db.engine()).index();
            assertTrue(index.state().tables().version().level(0).size() > 12, "writers would wait for a compaction");
            files.clearFaults();
            check(db);
        }
    }

    private static void flush(BlockDb db) {
        stateOf(db.engine()).index().freeze(Objects.requireNonNull(db.engine().head()));
        new Quiet(db).await();
    }

    @Test
    void aCompactionLeavesTheSpaceThatWritesNeed() throws IOException {
        int reserve = 100_000;
        Options compacting = options.withDiskReserve(reserve)
                .withMemtableSizeLimit(1 << 20)
                .withSstableSize(1 << 20)
                .withCompactionThreshold(4);
        try (BlockDb db = BlockDb.open(Workload.ROOT, compacting)) {
            for (int i = 0; i < 3; i++) {
                put(db, 1000);
                flush(db);
            }
            assertEquals(0, db.stats().compactions());
            put(db, 1000);
            // Enough for the fourth SSTable, the output of the compaction, and half of that for writes.
            long sstable = db.stats().indexBytes() / 3;
            files.setUsableSpace(reserve + sstable + 6 * sstable);
            flush(db);
            assertEquals(0, db.stats().compactions());
            put(db, 5);

            files.setUsableSpace(1 << 30);
            await("no upkeep problem", () -> db.engine().upkeepProblem() == null);
            assertTrue(db.stats().compactions() > 0, "the compaction was only postponed");
            check(db);
        }
    }

    @Test
    void aNewSegmentForWhichThereIsNoSpaceIsReportedAsAFullDisk() throws IOException {
        try (BlockDb db = BlockDb.open(Workload.ROOT, options)) {
            Path segment = Workload.ROOT.resolve(
                    "ledger/%010d.seg".formatted(db.stats().ledgerSegments() + 1));
            files.failWhen((operation, path, number) -> {
                if (operation == Operation.CREATE && path.equals(segment)) {
                    files.setUsableSpace(0);
                    return true;
                }
                return false;
            });
            DiskFullException refused = assertThrows(DiskFullException.class, () -> put(db, 100));
            assertTrue(refused.getMessage().contains(".seg"), refused::getMessage);
            files.clearFaults();
            files.setUsableSpace(1 << 30);
            put(db, 50);
            check(db);
        }
    }

    @Test
    void theLedgerTreeIsBuiltAgainWhileOthersWrite() throws IOException {
        try (BlockDb db = BlockDb.open(Workload.ROOT, options)) {
            put(db, 10);
            files.failWhen((operation, path, number) ->
                    operation == Operation.WRITE && path.startsWith(Workload.ROOT.resolve("tree")));
            await("the failure shows", () -> {
                try {
                    put(db, 10);
                } catch (IOException e) {
                    throw new AssertionError("the tree costs a block", e);
                }
                return db.engine().upkeepProblem() != null;
            });
            IOException refused = assertThrows(IOException.class, () -> db.receipt(key(3)));
            assertTrue(refused.getMessage().contains("tree"), refused::getMessage);

            files.clearFaults();
            await("the database recovers", () -> {
                try {
                    put(db, 10);
                } catch (IOException e) {
                    throw new AssertionError("the tree costs a block", e);
                }
                return db.engine().upkeepProblem() == null;
            });
            Workload.checkTree(db);
            assertNotNull(db.receipt(key(3)));
            check(db);
        }
        try (BlockDb db = BlockDb.open(Workload.ROOT, options)) {
            assertEquals(List.of(), db.recoveryNotes());
            Workload.checkTree(db);
        }
    }

    @Test
    void aDamagedLedgerTreeIsBuiltAgain() throws IOException {
        try (BlockDb db = BlockDb.open(Workload.ROOT, options)) {
            put(db, 600);
        }
        files.corrupt(Workload.ROOT.resolve("tree/height-00"), 32, 1);
        try (BlockDb db = BlockDb.open(Workload.ROOT, options)) {
            assertThrows(
                    CorruptionException.class,
                    () -> stateOf(db.engine())
                            .ledger()
                            .tree()
                            .inclusionPath(
                                    1, stateOf(db.engine()).ledger().tree().size()));
            await("a repaired tree", () -> !stateOf(db.engine()).ledger().tree().needsRepair());
            Workload.checkTree(db);
        }
    }

    @Test
    void failureToStartASegmentFailsOneWrite() throws IOException {
        for (Operation operation : List.of(Operation.CREATE, Operation.WRITE, Operation.SYNC_DIRECTORY)) {
            try (BlockDb db = BlockDb.open(Workload.ROOT, options)) {
                // A segment's header is written at its beginning.
                long next = db.stats().ledgerSegments() + 1;
                Path segment = Workload.ROOT.resolve("ledger/%010d.seg".formatted(next));
                failTimes(
                        1,
                        (happens, path, number) -> happens == operation
                                && (path.equals(segment)
                                        || operation == Operation.SYNC_DIRECTORY && path.equals(segment.getParent())));
                ReadOnlyException refused = assertThrows(ReadOnlyException.class, () -> put(db, 100));
                assertTrue(refused.getMessage().contains("segment"), refused::getMessage);
                checkAfterCrashes();
                put(db, 50);
                check(db);
            }
            try (BlockDb db = BlockDb.open(Workload.ROOT, options)) {
                assertEquals(List.of(), db.recoveryNotes());
                check(db);
            }
        }
        files.assertNoOpenFiles();
    }

    @Test
    void diskFilledByAnotherProgramAffectsOnlyWritesInProgress() throws IOException {
        try (BlockDb db = BlockDb.open(Workload.ROOT, options)) {
            for (int room = 50; room < 4000; room += 1 + random.nextInt(400)) {
                files.setUsableSpace(room);
                assertThrows(IOException.class, () -> put(db, 1000));
                assertNull(db.engine().writeFailure(), "nobody has to open the database again");
                checkAfterCrashes();
                files.setUsableSpace(1 << 30);
                await("no upkeep problem", () -> db.engine().upkeepProblem() == null);
                put(db, 5);
                check(db);
            }
        }
        try (BlockDb db = BlockDb.open(Workload.ROOT, options)) {
            check(db);
        }
    }
}
