package io.blockdb.db.erasure;

import static io.blockdb.db.fixtures.Ask.bytes;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BackupOptions;
import io.blockdb.db.BlockDb;
import io.blockdb.db.CopyProgress;
import io.blockdb.db.Cursor;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Options;
import io.blockdb.db.Packing;
import io.blockdb.db.Repair;
import io.blockdb.db.Restore;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.fixtures.Ask;
import io.blockdb.db.fixtures.EngineFixture;
import io.blockdb.io.Environment;
import io.blockdb.io.FileSystem;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.io.MemoryFileSystem.UnsyncedPolicy;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.Receipt;
import io.blockdb.testing.Sample;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The space of erased values comes back, and nothing else changes. */
@Timeout(900)
class ThinSegmentsTest {
    private static final TableName OLD = TableName.of("old");
    private static final TableName KEPT = TableName.of("kept");
    private static final CopyProgress QUIET = (done, total) -> {};

    private final Random random = Seed.random();
    private final AtomicLong time = new AtomicLong(EngineFixture.BEGIN);
    private final MemoryFileSystem disk = new MemoryFileSystem();
    private final byte[] secret = value(2_000);
    private final byte[] plain = Base64.getEncoder().encode(value(525));
    private Path root = EngineFixture.ROOT;

    private byte[] value(int length) {
        byte[] value = new byte[length];
        random.nextBytes(value);
        return value;
    }

    private Options options(FileSystem files) {
        return Options.defaults()
                .withPacking(Packing.OFF)
                .withEnvironment(new Environment(files, time::incrementAndGet, new Random(time.get())::nextBytes))
                .withDiskReserve(0)
                .withBackgroundErasure(false);
    }

    /** Opens a database in which so many values are due, among some that stay. */
    private BlockDb filled(Options options, int due, int length) throws IOException {
        BlockDb db = BlockDb.open(root, options);
        db.createTable(OLD, TablePolicy.VERSIONED, true);
        db.createTable(KEPT, TablePolicy.VERSIONED, true);
        db.retention().eraseAfter(OLD, Duration.ofHours(1), "");
        for (int i = 0; i < due; i++) {
            db.put(OLD, bytes("visit-" + i), value(length));
            if (i == 1) {
                WriteBatch batch = new WriteBatch().put(KEPT, bytes("secret"), secret);
                for (int key = 0; key < 20; key++) {
                    batch.put(TableName.DEFAULT, bytes("plain-" + key), plain);
                }
                db.write(batch);
            }
        }
        time.addAndGet(EngineFixture.DAY);
        return db;
    }

    private static Path segment(Path directory) {
        return directory.resolve("ledger/0000000001.seg");
    }

    private void assertWhole(BlockDb db) throws IOException {
        assertArrayEquals(plain, db.get(bytes("plain-0")));
        assertArrayEquals(secret, db.get(KEPT, bytes("secret")));
        assertEquals(List.of(), db.verify((done, total, blocks) -> {}).failures());
    }

    private void assertWhole(Path directory, FileSystem files) throws IOException {
        try (BlockDb db = BlockDb.open(directory, options(files))) {
            assertWhole(db);
        }
    }

    private void assertErasesEveryCopy(BlockDb db, MemoryFileSystem files) throws IOException {
        db.awaitErased(
                db.erase(KEPT, bytes("secret"), db.find(KEPT, bytes("secret")).sequence(), "asked", ""));
        MemoryFileSystem later = files.crashClone(UnsyncedPolicy.DROP_ALL, random);
        for (String name : later.list(root.resolve("ledger"))) {
            String content = new String(later.content(root.resolve("ledger/" + name)), ISO_8859_1);
            assertFalse(content.contains(new String(secret, 100, 16, ISO_8859_1)), name);
        }
    }

    @Test
    @Tag("gate")
    void fourFifthsComeBackAndReceiptsStayTheSame() throws IOException {
        Options options = options(disk).withSegmentSize(400_000);
        filled(options, 1_000, 1_000).close();
        try (BlockDb db = BlockDb.open(root, options)) {
            Checkpoint signed = db.checkpoint();
            long sequence = db.find(KEPT, bytes("secret")).sequence();
            Receipt receipt = db.receipt(sequence, signed);
            long before = db.stats().ledgerBytes();
            assertEquals(1_000, db.retention().eraseDue());
            long freed = before - db.stats().ledgerBytes();
            assertTrue(freed >= 800_000, freed + " bytes");
            assertEquals(receipt.toJson(), db.receipt(sequence, signed).toJson());
            assertNull(db.receipt(OLD, bytes("visit-500")).value());
            assertWhole(db);
        }
        try (BlockDb db = BlockDb.open(root, options)) {
            assertWhole(db);
            assertErasesEveryCopy(db, disk);
            assertEquals(List.of(), db.verify((done, total, blocks) -> {}).failures());
        }
        disk.assertNoOpenFiles();
    }

    @Test
    @Tag("no-flags")
    @Tag("gate")
    void readersThatHaveMappedTheOldFileGoOn(@TempDir Path directory) throws IOException {
        root = directory;
        Options options = options(Environment.system().fileSystem());
        try (BlockDb db = filled(options, 4, 30_000);
                BlockDb getting = BlockDb.open(root, options.withReadOnly(true));
                BlockDb scanning = BlockDb.open(root, options.withReadOnly(true))) {
            for (int round = 0; round < 600; round++) {
                if (round == 300) {
                    db.retention().eraseDue();
                }
                assertArrayEquals(plain, getting.get(bytes("plain-0")));
                try (Cursor cursor = scanning.snapshot().cursor(TableName.DEFAULT, KeyRange.all())) {
                    while (cursor.next()) {
                        assertArrayEquals(plain, cursor.value());
                    }
                }
            }
            assertTrue(Files.size(segment(root)) < 30_000);
            getting.refresh();
            assertWhole(getting);
            db.put(bytes("later"), plain);
            getting.refresh();
            assertArrayEquals(plain, getting.get(bytes("later")));
        }
    }

    @Test
    void anOldBackupContinuesAndANewOneIsThin() throws IOException {
        Path older = Path.of("/older");
        Path newer = Path.of("/newer");
        try (BlockDb db = filled(options(disk), 4, 30_000)) {
            db.backup(older, BackupOptions.DEFAULT, QUIET);
            db.retention().eraseDue();
            db.backup(older, BackupOptions.DEFAULT, QUIET);
        }
        for (int round = 0; round < 2; round++) {
            try (BlockDb db = BlockDb.open(root, options(disk))) {
                for (Path backup : List.of(older, newer)) {
                    db.backup(backup, BackupOptions.DEFAULT, QUIET);
                    Path restored = Path.of(backup + "-" + round);
                    Restore.restore(backup, restored, options(disk), null, QUIET);
                    assertWhole(restored, disk);
                }
                db.put(bytes("later-" + round), plain);
            }
        }
        assertTrue(disk.size(segment(Path.of("/newer-1"))) < 30_000);
    }

    @Test
    void verifyFindsDamageAndABackupRepairsIt() throws IOException {
        Path backup = Path.of("/backup");
        try (BlockDb db = filled(options(disk), 2, 100_000)) {
            db.retention().eraseDue();
            db.put(bytes("later"), plain);
            db.backup(backup, BackupOptions.DEFAULT, QUIET);
        }
        // Both headers, the positions of the first page and of an empty one, and any other bytes.
        List<Long> places = new ArrayList<>(List.of(20L, 110L, 199L, 207L));
        random.longs(Sample.size(2, 20), 0, disk.size(segment(root))).forEach(places::add);
        for (long at : places) {
            MemoryFileSystem files = disk.processCrashClone();
            files.corrupt(segment(root), at, 1);
            Map<String, String> findings = new HashMap<>();
            BlockDb.verify(root, options(files), (done, total, blocks) -> {})
                    .failures()
                    .forEach(failure -> findings.put(failure.file(), failure.reason()));
            assertFalse(findings.isEmpty(), "byte " + at);
            Repair.repair(root, options(files), findings, backup, QUIET);
            assertDoesNotThrow(() -> assertWhole(root, files), "byte " + at);
        }
    }

    @Test
    void aLostEmptySuccessorLeavesTheThinFileAlone() throws IOException {
        try (BlockDb db = filled(options(disk), 4, 30_000)) {
            db.retention().eraseDue();
        }
        disk.delete(root.resolve("ledger/0000000002.seg"));
        try (BlockDb db = BlockDb.open(root, options(disk))) {
            db.put(bytes("later"), plain);
            assertWhole(db);
        }
    }

    @Test
    void aCrashOrFailureAtAnyOperationLosesNothingAndHidesNoCopy() throws IOException {
        filled(options(disk), 3, 30_000).close();
        MemoryFileSystem counted = disk.processCrashClone();
        sweep(counted);
        for (long n : Sample.places(1, counted.mutations(), 16)) {
            MemoryFileSystem files = disk.processCrashClone();
            files.crashAt(n, random);
            sweep(files);
            for (UnsyncedPolicy policy : UnsyncedPolicy.values()) {
                assertDoesNotThrow(() -> recover(files.crashClone(policy, random)), "crash at " + n + ", " + policy);
            }
        }
        for (long n : Sample.places(1, counted.operations(), 64)) {
            MemoryFileSystem files = disk.processCrashClone();
            files.setFailedSyncMarksClean(true);
            files.failOperation(n);
            sweep(files);
            assertDoesNotThrow(() -> recover(files.crashClone(UnsyncedPolicy.DROP_ALL, random)), "failure of " + n);
        }
    }

    private void sweep(MemoryFileSystem files) {
        try (BlockDb db = BlockDb.open(root, options(files))) {
            db.retention().eraseDue();
        } catch (IOException injected) {
            assertNotNull(injected.getMessage());
        }
    }

    private void recover(MemoryFileSystem files) throws IOException {
        try (BlockDb db = BlockDb.open(root, options(files))) {
            assertWhole(db);
            assertErasesEveryCopy(db, files);
            db.retention().eraseDue();
            assertTrue(files.size(segment(root)) < 30_000);
        }
    }

    @Test
    void membersWithAndWithoutReclaimedSpaceProduceIdenticalBlocks() throws IOException {
        try (BlockDb db = filled(options(disk), 4, 30_000)) {
            db.retention().eraseDue();
        }
        try (EngineFixture thin = EngineFixture.reopened(disk);
                EngineFixture whole = EngineFixture.unborn()) {
            for (LedgerBlock block : thin.blocksFrom(0)) {
                whole.engine.appendVerified(block);
            }
            long sequence = thin.db.find(KEPT, bytes("secret")).sequence();
            for (EngineFixture member : List.of(thin, whole)) {
                member.time = time.get();
                assertTrue(EngineFixture.committed(
                                member.apply(new Ask().put("default", "plain-0", new String(plain, ISO_8859_1)))
                                        .outcomes()
                                        .get(0))
                        .existing());
                member.commits(new Ask().erase(sequence));
            }
            assertEquals(thin.lastBlock().hash(), whole.lastBlock().hash());
        }
    }

    @Test
    @Tag("full")
    void theDutyFindsEarlierErasuresAndPausesOnAFullDisk() throws Exception {
        try (BlockDb db = filled(options(disk), 4, 30_000)) {
            disk.failWhen((operation, path, number) ->
                    operation.mutates() && path.toString().endsWith("-thin"));
            assertThrows(IOException.class, db.retention()::eraseDue);
        }
        disk.clearFaults();
        MemoryFileSystem full = disk.processCrashClone();
        try (BlockDb db = BlockDb.open(root, options(disk));
                BlockDb cramped = BlockDb.open(root, options(full))) {
            full.setUsableSpace(10_000);
            while (disk.size(segment(root)) > 30_000
                    || cramped.duties().stream()
                            .noneMatch(duty -> String.valueOf(duty.problem()).contains("no room for a copy"))) {
                Thread.sleep(20);
            }
            assertWhole(db);
        }
    }
}
