package io.blockdb.db.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.bucket.Bucket;
import io.blockdb.bucket.Buckets;
import io.blockdb.db.BackupRefusedException;
import io.blockdb.db.BackupShard;
import io.blockdb.db.BackupSource;
import io.blockdb.db.BlockDb;
import io.blockdb.db.BucketReport;
import io.blockdb.db.Commit;
import io.blockdb.db.ContinuousBackup;
import io.blockdb.db.CopyProgress;
import io.blockdb.db.ErasedException;
import io.blockdb.db.Options;
import io.blockdb.db.RestoreReport;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.fixtures.BackupScene;
import io.blockdb.db.fixtures.Workload;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.io.MemoryFileSystem.UnsyncedPolicy;
import io.blockdb.proof.CheckpointVerifier;
import io.blockdb.proof.ShardLayout;
import io.blockdb.proof.Signer;
import io.blockdb.proof.VerifierKey;
import io.blockdb.testing.Sample;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;

/** The continuous backup, in a directory on a disk that can crash. */
class ContinuousBackupTest {
    private static final Path BUCKET = Path.of("/mnt/bucket");
    private static final Path RESTORED = Path.of("/mnt/restored");
    private static final TableName PEOPLE = TableName.of("people");
    private static final byte[] KEY = {1};
    private static final CopyProgress QUIET = (done, total) -> {};

    private final Random random = Seed.random();
    private final MemoryFileSystem disk = new MemoryFileSystem();
    private final MemoryFileSystem home = new MemoryFileSystem();
    private final List<BlockDb> opened = new ArrayList<>();
    private BlockDb db;

    /** A value of the erasable table. Its bytes are random, so that no compression hides them. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    private record Secret(byte[] bytes, Commit commit) {}

    @BeforeEach
    void create() throws IOException {
        db = open(Workload.ROOT, options(home));
        db.createTable(PEOPLE, TablePolicy.VERSIONED, true);
    }

    @AfterEach
    void close() throws IOException {
        for (BlockDb each : opened) {
            each.close();
        }
    }

    private BlockDb open(Path directory, Options options) throws IOException {
        opened.add(BlockDb.open(directory, options));
        return opened.get(opened.size() - 1);
    }

    private Options options(MemoryFileSystem files) {
        return Workload.options(files, random.nextLong());
    }

    private Bucket bucket(MemoryFileSystem files) {
        return Buckets.directory(options(files).environment(), BUCKET);
    }

    private ContinuousBackup writer(MemoryFileSystem files, BlockDb... shards) {
        return writer(
                files,
                () -> Arrays.stream(shards)
                        .map(each -> each.snapshot().height())
                        .toList(),
                shards);
    }

    private ContinuousBackup writer(MemoryFileSystem files, BackupSource.Cuts cuts, BlockDb... shards) {
        List<BackupShard> sources =
                Arrays.stream(shards).<BackupShard>map(BlockDb::shardBackups).toList();
        return new ContinuousBackup(bucket(files), Duration.ZERO, sources, cuts);
    }

    private Secret secret() throws IOException {
        byte[] value = new byte[40];
        random.nextBytes(value);
        return new Secret(value, db.put(PEOPLE, KEY, value));
    }

    private Commit erase(Secret secret) throws IOException {
        return db.erase(PEOPLE, KEY, secret.commit.sequence(), "asked", "");
    }

    private static List<Path> files(MemoryFileSystem files, Path below) {
        return files.snapshot().entrySet().stream()
                .filter(file -> Path.of(file.getKey()).startsWith(below)
                        && !file.getValue().equals("directory"))
                .map(file -> Path.of(file.getKey()))
                .toList();
    }

    private static List<Path> filesWith(MemoryFileSystem files, Path below, Secret secret) throws IOException {
        List<Path> found = new ArrayList<>();
        for (Path file : files(files, below)) {
            if (HexFormat.of()
                    .formatHex(files.content(file))
                    .contains(HexFormat.of().formatHex(secret.bytes))) {
                found.add(file);
            }
        }
        return found;
    }

    private BucketReport verify(MemoryFileSystem files) throws IOException {
        return ContinuousBackup.verify(bucket(files), List.of(), QUIET);
    }

    private BucketReport restore(MemoryFileSystem files, Long height, Long time) throws IOException {
        return ContinuousBackup.restore(bucket(files), RESTORED, options(files), List.of(), height, time, QUIET);
    }

    private BlockDb restored(MemoryFileSystem files) throws IOException {
        BlockDb restored = open(RESTORED, options(files).withReadOnly(true));
        assertEquals(List.of(), restored.verify((done, total, blocks) -> {}).failures());
        return restored;
    }

    private static void refused(String reason, Executable action) {
        String message = assertThrows(BackupRefusedException.class, action).getMessage();
        assertTrue(message.contains(reason), message);
    }

    @Test
    @Tag("gate")
    void restoresTheSameLedgerAndTouchesNothingWhenIdle() throws IOException {
        ContinuousBackup backup = writer(disk, db);
        byte[] large = new byte[3 << 20];
        random.nextBytes(large);
        Secret last = null;
        for (int round = 0; round < 20; round++) {
            db.put(new byte[] {(byte) round}, round == 7 ? large : "small".getBytes(UTF_8));
            if (round == 7) {
                db.put(PEOPLE, new byte[] {7}, large);
            }
            last = secret();
            assertTrue(backup.copy());
        }
        long operations = disk.operations();
        assertTrue(backup.copy());
        backup.erase();
        assertEquals(operations, disk.operations());

        RestoreReport report = restore(disk, null, null).ledgers().get(0);
        assertEquals(db.stats().blocks(), report.checkpointSize());
        BlockDb again = restored(disk);
        assertEquals(db.checkpoint(), again.newestCheckpoint());
        assertArrayEquals(last.bytes, again.get(PEOPLE, KEY));
        assertArrayEquals(large, again.get(PEOPLE, new byte[] {7}));
        again.close();
        assertTrue(writer(disk, open(RESTORED, options(disk))).copy(), "the restored ledger continues the backup");
    }

    @Test
    void anErasureIsPendingUntilNoObjectHasTheValue() throws IOException {
        ContinuousBackup backup = writer(disk, db);
        Secret gone = secret();
        Secret kept = secret();
        backup.copy();
        assertTrue(filesWith(disk, BUCKET, gone).get(0).startsWith(BUCKET.resolve("values")));
        long erasure = erase(gone).sequence();
        backup.copy();
        ContinuousBackup follower = writer(disk, db);
        follower.follow();
        assertTrue(follower.erasedBelow().get(0) <= erasure);
        assertEquals(1, verify(disk).erasedKept());

        MemoryFileSystem early = disk.processCrashClone();
        restore(early, null, null);
        assertEquals(List.of(), filesWith(early, RESTORED, gone));

        backup.erase();
        follower.follow();
        assertTrue(follower.erasedBelow().get(0) > erasure);
        assertEquals(List.of(), filesWith(disk, BUCKET, gone));
        assertEquals(0, verify(disk).erasedKept());
        restore(disk, null, null);
        assertArrayEquals(kept.bytes, restored(disk).get(PEOPLE, KEY));
    }

    @Test
    void aBackupStaysUnfinishedUntilItsSnapshotIncludesALaterErasure() throws IOException {
        long[] cut = {db.snapshot().height()};
        ContinuousBackup backup = writer(disk, () -> List.of(cut[0]), db);
        backup.copy();
        Secret secret = secret();
        erase(secret);
        cut[0]++;
        assertFalse(backup.copy());
        assertFalse(writer(disk, () -> List.of(cut[0]), db).copy());
        assertTrue(verify(disk).unfinished());
        assertEquals(cut[0], verify(disk).ledgers().get(0).blocks());
        cut[0]++;
        assertTrue(backup.copy());
        assertEquals(1, verify(disk).ledgers().get(0).valuesErased());
    }

    @Test
    void aRestoreToThePastIsReadOnlyAndHonoursLaterErasures() throws IOException {
        ContinuousBackup backup = writer(disk, db);
        Secret removed = secret();
        Secret pending = secret();
        backup.copy();
        Commit last = db.put(KEY, "before".getBytes(UTF_8));
        db.put(new byte[] {2}, "after".getBytes(UTF_8));
        erase(secret());
        erase(removed);
        backup.copy();
        backup.erase();
        erase(pending);
        backup.copy();

        for (boolean byTime : new boolean[] {false, true}) {
            MemoryFileSystem files = disk.processCrashClone();
            BucketReport report = restore(files, byTime ? null : last.height(), byTime ? last.timestamp() : null);
            assertEquals(List.of(5L, 2L), List.of(report.blocksLeftOut(), report.laterErasures()));
            assertEquals(List.of(), filesWith(files, RESTORED, pending));
            try (BlockDb past = restored(files)) {
                assertArrayEquals("before".getBytes(UTF_8), past.get(KEY));
                assertNull(past.get(new byte[] {2}));
                assertThrows(ErasedException.class, () -> past.get(PEOPLE, KEY));
                past.receipt(removed.commit.sequence());
            }
            assertTrue(assertThrows(IOException.class, () -> open(RESTORED, options(files)))
                    .getMessage()
                    .contains("would fork the ledger"));
            files.delete(RESTORED.resolve("PAST"));
            BlockDb fork = open(RESTORED, options(files));
            fork.replaceLostKey();
            refused("another history", () -> writer(files, fork).copy());
        }
        assertThrows(IllegalArgumentException.class, () -> restore(disk, 1000L, null));
        assertThrows(IllegalArgumentException.class, () -> restore(disk, null, 1L));
        assertFalse(BackupScene.isRestored(disk, RESTORED));
    }

    @Test
    void shardsEndAtARestorePoint() throws IOException {
        BlockDb[] shards = {open(Path.of("/a"), options(home)), open(Path.of("/b"), options(home))};
        ShardLayout layout = new ShardLayout(
                1,
                List.of(shards[0].keys().get(0).key(), shards[1].keys().get(0).key()));
        for (BlockDb shard : shards) {
            shard.shard().declare(layout);
        }
        ContinuousBackup backup = writer(disk, shards);
        List<Commit> commits = new ArrayList<>();
        for (int round = 0; round < 6; round++) {
            for (BlockDb shard : shards) {
                commits.add(shard.createTable(TableName.of("t" + round), TablePolicy.VERSIONED, false));
            }
            backup.copy();
        }
        long time = Math.max(commits.get(4).timestamp(), commits.get(5).timestamp());
        List<RestoreReport> reports = restore(disk, null, time).ledgers();
        assertEquals(
                List.of(commits.get(4).height(), commits.get(5).height()),
                reports.stream().map(report -> report.blocks() - 1).toList());
        assertThrows(IOException.class, () -> open(RESTORED.resolve("shards/1"), options(disk)));
        refused("another history", () -> writer(disk, db).copy());
    }

    @Test
    void anotherHistoryStopsTheBackupAndChangesNothing() throws IOException {
        writer(disk, db).copy();
        BlockDb twin = open(Workload.ROOT, options(home.processCrashClone()));
        ContinuousBackup late = writer(disk, twin);
        late.copy();
        secret();
        writer(disk, db).copy();
        var before = disk.digest();

        refused("has only", () -> writer(disk, twin).copy());
        twin.put(KEY, KEY);
        assertThrows(IOException.class, late::copy);
        refused("another history", late::copy);
        refused("another history", late::follow);
        assertEquals(before, disk.digest());
    }

    @Test
    @Tag("gate")
    void twoWritersOfOneLedgerTakeTurns() throws IOException {
        List<ContinuousBackup> writers = List.of(writer(disk, db), writer(disk, db));
        List<Secret> secrets = new ArrayList<>();
        for (int round = 0; round < 30; round++) {
            secrets.add(secret());
            if (round % 3 == 2) {
                erase(secrets.get(round / 3));
            }
            ContinuousBackup writer = writers.get(random.nextInt(2));
            try {
                writer.copy();
            } catch (IOException overtaken) {
                assertTrue(overtaken.getMessage().contains("another server"), overtaken::toString);
                writer.copy();
            }
            if (random.nextBoolean() || round == 29) {
                writer.erase();
            }
        }
        assertEquals(db.stats().blocks(), verify(disk).ledgers().get(0).checkpointSize());
        for (int i = 0; i < secrets.size(); i++) {
            assertEquals(i < 10 ? 0 : 1, filesWith(disk, BUCKET, secrets.get(i)).size());
        }
    }

    @Test
    void refusesABucketThatHasOtherObjectsOrHasLostItsOwn() throws IOException {
        MemoryFileSystem used = new MemoryFileSystem();
        bucket(used).put("photo", KEY);
        refused("not empty", () -> writer(used, db).copy());
        refused("not a continuous backup", () -> verify(used));

        ContinuousBackup backup = writer(disk, db);
        backup.copy();
        disk.rename(BUCKET, BUCKET.resolveSibling("unmounted"));
        secret();
        refused("has lost restore point", backup::copy);
    }

    @Test
    @Tag("gate")
    void afterACrashAtAnyOperationTheBackupCanBeRestoredAndGoesOn() throws IOException {
        Secret old = secret();
        secret();
        writer(disk, db).copy();
        long blocksBefore = db.stats().blocks();
        Secret fresh = secret();
        erase(old);
        MemoryFileSystem trial = disk.processCrashClone();
        copyAndErase(trial);
        List<MemoryFileSystem> crashed = new ArrayList<>();
        for (long place : Sample.places(1, trial.mutations(), 3)) {
            MemoryFileSystem files = disk.processCrashClone();
            files.crashAt(place, random);
            assertThrows(IOException.class, () -> copyAndErase(files));
            crashed.add(afterPowerFailure(files));
        }
        erase(fresh);
        for (MemoryFileSystem files : crashed) {
            assertTrue(verify(files).ledgers().get(0).blocks() >= blocksBefore);
            copyAndErase(files);
            BucketReport report = verify(files);
            assertEquals(db.stats().blocks(), report.ledgers().get(0).checkpointSize());
            assertEquals(0, report.oldObjects());
            assertEquals(List.of(), filesWith(files, BUCKET, old));
            assertEquals(List.of(), filesWith(files, BUCKET, fresh));
        }
    }

    private MemoryFileSystem afterPowerFailure(MemoryFileSystem files) {
        UnsyncedPolicy[] policies = UnsyncedPolicy.values();
        return files.crashClone(policies[random.nextInt(policies.length)], random);
    }

    private void copyAndErase(MemoryFileSystem files) throws IOException {
        ContinuousBackup backup = writer(files, db);
        assertTrue(backup.copy());
        backup.erase();
    }

    @Test
    void aRestoreThatCrashesLeavesNoDatabaseAndCanBeRepeated() throws IOException {
        Secret secret = secret();
        secret();
        writer(disk, db).copy();
        Long height = secret.commit.height();
        MemoryFileSystem trial = disk.processCrashClone();
        restore(trial, height, null);
        for (long place : Sample.places(1, trial.mutations(), 15)) {
            MemoryFileSystem files = disk.processCrashClone();
            files.crashAt(place, random);
            try {
                restore(files, height, null);
            } catch (IOException crash) {
                assertTrue(files.crashed());
            }
            MemoryFileSystem after = afterPowerFailure(files);
            if (!BackupScene.isRestored(after, RESTORED)) {
                restore(after, height, null);
            }
            assertTrue(after.exists(RESTORED.resolve("PAST")));
            assertArrayEquals(secret.bytes, restored(after).get(PEOPLE, KEY));
        }
    }

    @Test
    void aRestoreRemovesTheUnfinishedFileOfAnEarlierOne() throws IOException {
        Secret secret = secret();
        writer(disk, db).copy();
        disk.createDirectories(RESTORED.resolve("RESTORING"));
        disk.create(RESTORED.resolve("RESTORING/.unfinished-1")).close();
        restore(disk, null, null);
        assertFalse(disk.exists(RESTORED.resolve(".unfinished-1")));
        assertArrayEquals(secret.bytes, restored(disk).get(PEOPLE, KEY));
    }

    @Test
    void findsEveryDamagedOrMissingObject() throws IOException {
        for (int round = 0; round < 2; round++) {
            secret();
            writer(disk, db).copy();
        }
        List<Path> objects = new ArrayList<>(files(disk, BUCKET));
        objects.removeIf(object -> object.endsWith("CONTINUOUS") || object.startsWith(BUCKET.resolve("values/writer")));
        assertEquals(6, objects.size());
        for (Path object : objects) {
            MemoryFileSystem files = disk.processCrashClone();
            files.corrupt(object, random.nextInt((int) files.size(object)), 1 << random.nextInt(8));
            refused("checksum mismatch", () -> verify(files));
            files.delete(object);
            if (!object.endsWith("998")) { // Without the newest point, the backup is the one before.
                refused("is missing", () -> verify(files));
            }
        }
    }

    @Test
    void findsAValueThatWasChangedWithItsChecksum() throws IOException {
        Secret secret = secret();
        writer(disk, db).copy();
        Path object = filesWith(disk, BUCKET, secret).get(0);
        byte[] bytes = disk.content(object);
        bytes[bytes.length - 5] ^= 1;
        CRC32C crc = new CRC32C();
        crc.update(bytes, 0, bytes.length - 4);
        ByteBuffer.wrap(bytes).putInt(bytes.length - 4, (int) crc.getValue());
        disk.setContent(object, bytes);
        refused("does not have the digest", () -> restore(disk, null, null));
        assertFalse(BackupScene.isRestored(disk, RESTORED));
    }

    @Test
    void onlyTheKeyOfTheLedgerProvesIt() throws IOException {
        writer(disk, db).copy();
        VerifierKey first = db.keys().get(0).key();
        assertTrue(verifyWith(first).ledgers().get(0).trusted());
        VerifierKey second = db.rotateKey().key();
        refused("cannot be proved", () -> verifyWith(second));
        VerifierKey foreign = open(Path.of("/b"), options(home)).keys().get(0).key();
        refused("no key was given", () -> verifyWith(foreign));
    }

    private BucketReport verifyWith(VerifierKey key) throws IOException {
        return ContinuousBackup.verify(
                bucket(disk), List.of(new CheckpointVerifier(List.of(new Signer(List.of(key))), 1)), QUIET);
    }

    @Test
    void aLedgerThatCannotSignIsBackedUpAllTheSame() throws IOException {
        writer(disk, db).copy();
        long signed = db.stats().blocks();
        restore(disk, null, null);
        BlockDb keyless = open(RESTORED, options(disk));
        keyless.put(KEY, KEY);
        assertTrue(writer(disk, keyless).copy());
        RestoreReport report = verify(disk).ledgers().get(0);
        assertEquals(List.of(keyless.stats().blocks(), signed), List.of(report.blocks(), report.checkpointSize()));
    }
}
