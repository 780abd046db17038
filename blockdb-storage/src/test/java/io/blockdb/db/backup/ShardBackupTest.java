package io.blockdb.db.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BackupRefusedException;
import io.blockdb.db.BackupReport;
import io.blockdb.db.BackupSource;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.Restore;
import io.blockdb.db.RestoreReport;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.fixtures.Workload;
import io.blockdb.db.format.BackupFormat;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.io.MemoryFileSystem.UnsyncedPolicy;
import io.blockdb.proof.ShardLayout;
import io.blockdb.proof.VerifierKey;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** Backups of two ledgers at a cut: what they contain, what they refuse, and what a crash leaves. */
class ShardBackupTest {
    private static final Path BACKUP = Path.of("/mnt/backup");
    private static final Path RESTORED = Path.of("/mnt/restored");
    private static final int CRASH_STEP = 5;
    private static final TableName PEOPLE = TableName.of("people");

    private final Random random = Seed.random();
    private final MemoryFileSystem disk = new MemoryFileSystem();
    private final List<BlockDb> shards = new ArrayList<>();

    @BeforeEach
    void create() throws IOException {
        List<VerifierKey> keys = new ArrayList<>();
        for (int shard = 0; shard < 2; shard++) {
            shards.add(BlockDb.open(Workload.ROOT, options(new MemoryFileSystem())));
            keys.add(shards.get(shard).keys().get(0).key());
        }
        for (BlockDb shard : shards) {
            shard.shard().declare(new ShardLayout(1, keys));
            shard.createTable(PEOPLE, TablePolicy.VERSIONED, true);
        }
    }

    @AfterEach
    void close() throws IOException {
        for (BlockDb shard : shards) {
            shard.close();
        }
    }

    private Options options(MemoryFileSystem files) {
        return Workload.options(files, random.nextLong());
    }

    private byte[] key(int shard) throws IOException {
        byte[] key = {0};
        while (shards.get(0).shard().layout().shardOf(PEOPLE, key) != shard) {
            key[0]++;
        }
        return key;
    }

    private void write(int blocks) throws IOException {
        for (int i = 0; i < 2 * blocks; i++) {
            byte[] value = new byte[1500];
            random.nextBytes(value);
            shards.get(i % 2).put(PEOPLE, key(i % 2), value);
        }
    }

    private List<Long> heights() {
        return shards.stream().map(shard -> shard.snapshot().height()).toList();
    }

    private BackupReport backup(MemoryFileSystem files, BackupSource.Cuts cuts) throws IOException {
        return new CutBackup(
                        BACKUP,
                        options(files),
                        shards.stream().<BackupSource>map(BlockDb::shardBackups).toList())
                .run(cuts);
    }

    /** Restores a copy of the disk, and returns the heights. */
    private List<Long> restored(MemoryFileSystem files) throws IOException {
        List<RestoreReport> reports = Restore.restoreShards(
                BACKUP, RESTORED, options(files.processCrashClone()), List.of(), (done, total) -> {});
        reports.forEach(report -> assertEquals(report.blocks(), report.checkpointSize()));
        return reports.stream().map(report -> report.blocks() - 1).toList();
    }

    private static void refused(String reason, Executable action) {
        String message = assertThrows(BackupRefusedException.class, action).getMessage();
        assertTrue(message.contains(reason), message);
    }

    @Test
    @Tag("gate")
    void ledgersAndCheckpointsEndAtTheCutAndOnlyNewBlocksAreCopied() throws IOException {
        write(20);
        List<Long> cut = heights();
        write(1);
        shards.get(1).checkpoint();
        long first = backup(disk, () -> cut).bytesCopied();
        assertEquals(cut, restored(disk));
        assertTrue(backup(disk, this::heights).bytesCopied() < first / 10);
        assertEquals(0, backup(disk, this::heights).bytesCopied());
        assertEquals(heights(), restored(disk));
        disk.assertNoOpenFiles();
    }

    @Test
    void anErasureAfterTheCutMovesTheCutOfAllShards() throws IOException {
        long sequence = shards.get(1).put(PEOPLE, key(1), new byte[100]).sequence();
        List<Long> early = heights();
        shards.get(1).erase(PEOPLE, key(1), sequence, "asked", "");
        write(1);
        assertEquals(0, backup(disk, List.of(early, heights()).iterator()::next).erasedKept());
        assertEquals(heights(), restored(disk));
    }

    @Test
    @Tag("gate")
    void aKeyThatIsNewerThanTheCutMovesTheCut() throws IOException {
        List<Long> early = heights();
        shards.get(1).rotateKey();
        assertEquals(
                "", backup(disk, List.of(early, heights()).iterator()::next).notSigned());
        assertEquals(heights(), restored(disk));
    }

    @Test
    void aRestoreNamesTheWritesThatAnOlderReleaseHasTakenInTheCopy() throws IOException {
        write(1);
        backup(disk, this::heights);
        // Without the description, the shard takes a write as it did in those releases.
        disk.rename(BACKUP.resolve("CUT"), BACKUP.resolve("hidden"));
        try (BlockDb copy = BlockDb.open(BACKUP.resolve("shard-1"), options(disk))) {
            copy.put(PEOPLE, key(1), new byte[1]);
        }
        disk.rename(BACKUP.resolve("hidden"), BACKUP.resolve("CUT"));
        List<String> warnings = new ArrayList<>();
        Restore.restoreShards(BACKUP, RESTORED, options(disk), List.of(), (done, total) -> {}, warnings::add);
        assertEquals(1, warnings.size(), warnings::toString);
        assertTrue(warnings.get(0).contains("shard-1 from height " + (heights().get(1) + 1)), warnings::toString);
    }

    @Test
    void anErasureNamesTheBackupThatKeepsTheValue() throws IOException {
        long sequence = shards.get(1).put(PEOPLE, key(1), new byte[100]).sequence();
        backup(disk, this::heights);
        shards.get(1).erase(PEOPLE, key(1), sequence, "asked", "");
        assertEquals(List.of(BACKUP), shards.get(1).copiesOf(sequence).backups());
        assertEquals(1, backup(disk, this::heights).erasedKept());
    }

    @Test
    @Tag("gate")
    void aCrashLeavesTheEarlierBackupOrTheNewOne() throws IOException {
        write(2);
        List<Long> earlier = heights();
        backup(disk, this::heights);
        write(3);
        MemoryFileSystem counted = disk.processCrashClone();
        long before = counted.mutations();
        backup(counted, this::heights);
        for (long n = 1L + random.nextInt(CRASH_STEP); n <= counted.mutations() - before; n += CRASH_STEP) {
            MemoryFileSystem crashing = disk.processCrashClone();
            crashing.crashAt(n, random);
            assertThrows(IOException.class, () -> backup(crashing, this::heights));
            UnsyncedPolicy[] policies = UnsyncedPolicy.values();
            MemoryFileSystem found = crashing.crashClone(policies[random.nextInt(policies.length)], random);
            assertTrue(List.of(earlier, heights()).contains(restored(found)), "n=" + n);
            backup(found, this::heights);
            assertEquals(heights(), restored(found), "n=" + n);
            assertEquals(0, backup(found, this::heights).bytesCopied(), "n=" + n);
        }
    }

    @Test
    void anUnfinishedOrIncompleteBackupIsNotRestored() throws IOException {
        write(10);
        backup(disk, this::heights);
        List<BackupFormat.Shard> described = BackupFormat.readCut(disk, BACKUP);
        disk.delete(BACKUP.resolve("shard-1/ledger/0000000001.seg"));
        assertThrows(IOException.class, () -> restored(disk));
        refused("the earlier backup is damaged", () -> backup(disk, this::heights));
        BackupFormat.writeCut(disk, BACKUP, described.subList(0, 1));
        refused("does not say that it is shard 0 of these 1", () -> restored(disk));
        disk.delete(BACKUP.resolve(BackupFormat.CUT_NAME));
        refused("unfinished", () -> restored(disk));
    }

    @Test
    void otherLedgersAndOtherFilesAreRefused() throws IOException {
        backup(disk, this::heights);
        Map<String, String> before = disk.snapshot();
        Collections.reverse(shards);
        refused("another cluster", () -> backup(disk, this::heights));
        assertEquals(before, disk.snapshot());
        disk.createDirectories(BACKUP.resolve("ledger"));
        refused("it contains ledger", () -> backup(disk, this::heights));
    }
}
