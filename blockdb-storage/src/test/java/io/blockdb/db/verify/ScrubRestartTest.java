package io.blockdb.db.verify;

import static io.blockdb.db.fixtures.ProvedFixture.bytes;
import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.db.BackupOptions;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Commit;
import io.blockdb.db.CopyProgress;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Operation;
import io.blockdb.db.Options;
import io.blockdb.db.Packing;
import io.blockdb.db.Repair;
import io.blockdb.db.Scrub;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.VerifyReport.Failure;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.fixtures.Ask;
import io.blockdb.db.fixtures.EngineFixture;
import io.blockdb.db.fixtures.Quiet;
import io.blockdb.db.rules.FeatureVersionTable;
import io.blockdb.io.Environment;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.proof.ShardLayout;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A round of the verification in the background continues after a restart, and still checks everything. */
@Timeout(300)
@Tag("gate")
class ScrubRestartTest {
    private static final Path ROOT = EngineFixture.ROOT;
    private static final Path SAVED = ROOT.resolve("index/SCRUB");
    private static final Path FIRST_SEGMENT = ROOT.resolve("ledger/0000000001.seg");
    private static final TableName NOTES = TableName.of("notes");
    private static final TableName VISITS = TableName.of("visits");
    private static final CopyProgress QUIET = (done, total) -> {};

    /** A ledger of 5 MB whose late entries depend on early ones, and an index of 4 MB. */
    private static final MemoryFileSystem AGED = new MemoryFileSystem();

    private final Random random = Seed.random();

    /** Each look at the clock takes two minutes. So the round never waits, and saves as often as it may. */
    private static Options options(MemoryFileSystem files) {
        AtomicLong nanos = new AtomicLong();
        Environment.Clock clock = new Environment.Clock() {
            @Override
            public long micros() {
                return EngineFixture.BEGIN;
            }

            @Override
            public long nanos() {
                return nanos.addAndGet(120_000_000_000L);
            }
        };
        return EngineFixture.options(files)
                .withEnvironment(new Environment(files, clock, Seed.random()::nextBytes))
                .withSegmentSize(256 << 10)
                .withPacking(Packing.OFF)
                .withSstableSize(64 << 10)
                .withCompactionThreshold(2)
                .withInlineValueLimit(2048);
    }

    @BeforeAll
    static void age() throws IOException {
        Random random = Seed.random();
        try (BlockDb db = BlockDb.open(ROOT, options(AGED))) {
            db.createTable(NOTES, TablePolicy.VERSIONED, false);
            db.createTable(VISITS, TablePolicy.WRITE_ONCE, true);
            db.retention().placeHold("case", VISITS, bytes("held"), "in court", "");
            String user = db.principals().add("ann", List.of(), "").id();
            db.principals().createToken(user, "first", 0, "");
            List<Commit> visits = new ArrayList<>();
            for (int i = 0; i < 100; i++) {
                write(db, random, 20);
                visits.add(db.put(VISITS, bytes("v" + i), bytes("visit")));
            }
            for (int i = 0; i < 100; i += 2) {
                db.awaitErased(db.erase(VISITS, bytes("v" + i), visits.get(i).sequence(), "asked", ""));
            }
            db.retention().releaseHold("case", "settled", "");
            db.principals().remove(user, "");
            db.put(NOTES, bytes("any"), bytes("v"));
            db.delete(NOTES, bytes("any"));
            write(db, random, 100);
            new Quiet(db).await();
        }
    }

    private static void write(BlockDb db, Random random, int count) throws IOException {
        WriteBatch batch = new WriteBatch();
        for (int i = 0; i < count; i++) {
            byte[] value = new byte[2000];
            random.nextBytes(value);
            batch.put(NOTES, bytes("k" + random.nextLong()), value);
        }
        db.write(batch);
    }

    /**
     * What a process has done before it was killed.
     *
     * @param left its disk directly after it has saved its progress; null if it has ended the round or found damage first
     */
    private record Life(MemoryFileSystem left, Scrub scrub) {}

    /** Scrubs until the first save, or the end of the round. Afterwards the scrubber cannot read any more. */
    private static Life live(MemoryFileSystem disk, Path root) throws IOException {
        AtomicReference<Thread> scrubber = new AtomicReference<>();
        AtomicReference<MemoryFileSystem> left = new AtomicReference<>();
        AtomicBoolean renamed = new AtomicBoolean();
        AtomicInteger looks = new AtomicInteger();
        Thread readerOfStats = Thread.currentThread();
        disk.failWhen((operation, path, number) -> {
            if (Thread.currentThread().equals(readerOfStats)) {
                return false;
            }
            boolean ofProgress = path.toString().contains("SCRUB");
            if (operation == MemoryFileSystem.Operation.EXISTS && path.endsWith("SCRUB")) {
                // A round looks for the file when it begins, and when it ends.
                looks.incrementAndGet();
                scrubber.set(Thread.currentThread());
            }
            if (!Thread.currentThread().equals(scrubber.get())) {
                return false;
            }
            if (renamed.getAndSet(ofProgress && operation == MemoryFileSystem.Operation.RENAME)) {
                left.compareAndSet(null, disk.processCrashClone());
            }
            return left.get() != null || looks.get() > 2;
        });
        try (BlockDb db = BlockDb.open(root, options(disk).withScrubBytesPerSecond(1 << 30))) {
            Scrub scrub = await(
                    () -> db.stats().scrub(),
                    now -> left.get() != null
                            || now.rounds() > 0
                            || !now.failures().isEmpty());
            return new Life(left.get(), scrub);
        } finally {
            disk.clearFaults();
        }
    }

    /** The disks of a server that is killed after each save, and what its last life has reported. */
    private record Round(List<MemoryFileSystem> saves, Scrub scrub) {
        List<String> files() {
            return scrub.failures().stream().map(Failure::file).toList();
        }
    }

    private Round round(MemoryFileSystem first, boolean writing) throws IOException {
        List<MemoryFileSystem> saves = new ArrayList<>();
        for (MemoryFileSystem disk = first; ; ) {
            Life life = live(disk, ROOT);
            if (life.left() == null) {
                return new Round(saves, life.scrub());
            }
            saves.add(life.left().processCrashClone());
            assertTrue(saves.size() < 30, "the round does not advance");
            disk = life.left();
            if (writing) {
                // Compactions replace the files of the index, and a value that was checked is erased.
                try (BlockDb db = BlockDb.open(ROOT, options(disk))) {
                    write(db, random, 80);
                    byte[] key = bytes("v" + (2 * saves.size() - 1));
                    long sequence = db.snapshot()
                            .sequences(VISITS, KeyRange.prefix(key), 1)
                            .get(0);
                    db.awaitErased(db.erase(VISITS, key, sequence, "asked", ""));
                    new Quiet(db).await();
                }
            }
        }
    }

    private static MemoryFileSystem aged() {
        return AGED.processCrashClone();
    }

    /** Saves once, and then damages a block that the round has passed. */
    private static MemoryFileSystem damagedBehind(MemoryFileSystem disk) throws IOException {
        MemoryFileSystem saved = live(disk, ROOT).left();
        BlockDb.open(ROOT, options(saved)).close();
        saved.corrupt(FIRST_SEGMENT, 200_000, 1);
        return saved;
    }

    /** Demands that the damage in the first segment is reported, instead of the first save. */
    private static void assertBeginsAgain(MemoryFileSystem disk, Path root) throws IOException {
        Life life = live(disk, root);
        assertNull(life.left());
        assertEquals(
                List.of("ledger/0000000001.seg"),
                life.scrub().failures().stream().map(Failure::file).toList());
    }

    @Test
    void aServerThatIsKilledAfterEachSaveFinishesTheRound() throws IOException {
        Round round = round(aged(), true);
        assertEquals(List.of(), round.scrub().failures());
        assertEquals(1, round.scrub().rounds());
        // The ledger has room for four saves. The others were made in the index.
        assertTrue(round.saves().size() > 5, () -> round.saves().size() + " saves");
    }

    @Test
    void damageAnywhereIsFoundInSpiteOfRestarts() throws IOException {
        for (String kind : List.of(".seg", ".sst", "/tree/")) {
            MemoryFileSystem disk = aged();
            List<Path> files = disk.snapshot().keySet().stream()
                    .filter(name -> name.contains(kind) && !name.endsWith("STATE") && !name.endsWith("/"))
                    .map(Path::of)
                    .toList();
            // An open reads the last segment and the edge of the tree by itself.
            Path file = files.get(kind.equals("/tree/") ? 0 : random.nextInt(files.size() - 2));
            disk.corrupt(file, disk.size(file) / 2, 1);
            assertTrue(round(disk, false).files().contains(ROOT.relativize(file).toString()), file::toString);
        }
    }

    @Test
    void whatARoundHasPassedIsLeftToTheNextOne() throws IOException {
        Round round = round(damagedBehind(aged()), false);
        assertEquals(List.of(), round.files());
        assertEquals(1, round.scrub().rounds());
    }

    @Test
    void aDamagedFileMakesTheRoundBeginAgain() throws IOException {
        MemoryFileSystem saved = damagedBehind(aged());
        long size = saved.size(SAVED);
        for (int i = 0; i < 6; i++) {
            MemoryFileSystem disk = saved.processCrashClone();
            if (i % 2 == 0) {
                disk.corrupt(
                        SAVED, i == 0 ? size - 1 - random.nextInt(40) : random.nextLong(size), 1 << random.nextInt(8));
            } else {
                disk.truncate(SAVED, i == 1 ? size - 8 : random.nextLong(size));
            }
            assertBeginsAgain(disk, ROOT);
        }
    }

    @Test
    void theFileOfAnotherDirectoryOrLedgerIsNotUsed() throws IOException {
        MemoryFileSystem saved = damagedBehind(aged());
        Path copy = ROOT.resolveSibling("copy");
        saved.rename(ROOT, copy);
        assertBeginsAgain(saved, copy);

        MemoryFileSystem other = new MemoryFileSystem();
        try (BlockDb db = BlockDb.open(ROOT, options(other))) {
            for (int i = 0; i < 100; i++) {
                write(db, random, 5);
            }
        }
        other.corrupt(FIRST_SEGMENT, 200_000, 1);
        other.setContent(SAVED, live(aged(), ROOT).left().content(SAVED));
        assertBeginsAgain(other, ROOT);
    }

    @Test
    void aRepairMakesTheRoundBeginAgain() throws IOException {
        MemoryFileSystem disk = damagedBehind(aged());
        Repair.repair(ROOT, options(disk), Map.of("ledger/0000000001.seg", "damaged"), null, QUIET);
        assertBeginsAgain(disk, ROOT);
    }

    @Test
    void aBackupDoesNotHaveTheFile() throws IOException {
        MemoryFileSystem saved = live(aged(), ROOT).left();
        Path backup = ROOT.resolveSibling("backup");
        try (BlockDb db = BlockDb.open(ROOT, options(saved))) {
            db.backup(backup, BackupOptions.DEFAULT, QUIET);
        }
        assertTrue(saved.exists(SAVED));
        assertFalse(saved.exists(backup.resolve("index/SCRUB")));
    }

    @Test
    void aCrashDuringASaveLeavesAFileThatWorks() throws IOException {
        MemoryFileSystem disk = live(aged(), ROOT).left();
        disk.syncDirectory(ROOT.resolve("index"));
        long firstSize = disk.size(SAVED);
        List<MemoryFileSystem> crashes = new CopyOnWriteArrayList<>();
        AtomicBoolean saved = new AtomicBoolean();
        disk.failWhen((operation, path, number) -> {
            if (!saved.get() && operation.mutates() && path.toString().contains("SCRUB")) {
                crashes.add(disk.crashClone(MemoryFileSystem.UnsyncedPolicy.DROP_ALL, random));
                crashes.add(disk.processCrashClone());
                saved.set(operation == MemoryFileSystem.Operation.RENAME);
            }
            return false;
        });
        try (BlockDb db = BlockDb.open(ROOT, options(disk).withScrubBytesPerSecond(1 << 30))) {
            await(saved::get, done -> done);
            assertEquals(List.of(), db.stats().scrub().failures());
        }
        for (MemoryFileSystem crash : crashes) {
            // The old state is still there, so the next save is the second one again.
            MemoryFileSystem next = live(crash, ROOT).left();
            assertTrue(next.size(SAVED) > firstSize, "the state has grown");
        }
    }

    @Test
    void aRoundThatCannotReadIsNotCountedAsFinished() throws IOException {
        MemoryFileSystem disk = aged();
        Thread test = Thread.currentThread();
        disk.failWhen((operation, path, number) -> !Thread.currentThread().equals(test)
                && operation == MemoryFileSystem.Operation.OPEN_READ
                && path.endsWith("0000000005.seg"));
        try (BlockDb db = BlockDb.open(ROOT, options(disk).withScrubBytesPerSecond(1 << 30))) {
            Scrub scrub = await(() -> db.stats().scrub(), now -> now.problem() != null);
            assertEquals(List.of(0L, 0L), List.of(scrub.rounds(), scrub.finishedAt()));
        }
    }

    @Test
    void aTransactionStaysOpenAcrossRestarts() throws IOException {
        LedgerId home = LedgerId.parse("ee".repeat(16));
        ShardLayout layout = new ShardLayout(1, List.of(EngineFixture.key(1), EngineFixture.key(2, "blockdb", home)));
        MemoryFileSystem disk;
        try (EngineFixture engine = EngineFixture.founded()) {
            engine.commits(new Ask()
                    .operation(new Operation.RaiseLevel(FeatureVersionTable.LEVEL, "w"))
                    .operation(new Operation.DeclareShards(layout))
                    .create("t", TablePolicy.VERSIONED, false));
            engine.commits(new Ask().put("t", "a", "v").operation(new Operation.Prepare("x", home, 1)));
            for (int i = 0; i < 30; i++) {
                byte[] value = new byte[75_000];
                random.nextBytes(value);
                engine.commits(new Ask().put("t", "k" + i, Base64.getEncoder().encodeToString(value)));
            }
            engine.commits(new Ask().operation(new Operation.EndPart("x", 7)));
            disk = engine.files;
        }
        Round round = round(disk, false);
        assertFalse(round.saves().isEmpty());
        assertEquals(List.of(), round.scrub().failures());
    }
}
