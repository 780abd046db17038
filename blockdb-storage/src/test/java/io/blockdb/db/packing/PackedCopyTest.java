package io.blockdb.db.packing;

import static io.blockdb.db.fixtures.BackupScene.QUIET;
import static io.blockdb.db.fixtures.BackupScene.RESTORED;
import static io.blockdb.db.fixtures.PackedScene.BACKUP;
import static io.blockdb.db.fixtures.PackedScene.COPY;
import static io.blockdb.db.fixtures.PackedScene.ROOT;
import static io.blockdb.db.fixtures.PackedScene.isPacked;
import static io.blockdb.db.fixtures.PackedScene.options;
import static io.blockdb.db.fixtures.PackedScene.segment;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.CorruptionException;
import io.blockdb.db.BackupOptions;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Packing;
import io.blockdb.db.RestoreRequest;
import io.blockdb.db.fixtures.BackupScene;
import io.blockdb.db.fixtures.PackedScene;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.io.MemoryFileSystem.UnsyncedPolicy;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.LedgerCursor;
import io.blockdb.segments.PackingMark;
import io.blockdb.testing.Sample;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Backups and new members of a database whose segments are packed, or are being packed. */
@Tag("gate")
class PackedCopyTest {
    @ParameterizedTest
    @CsvSource({"false, false", "false, true", "true, true"})
    void aSecondBackupTakesThePackedFormOfEachSegment(boolean erasable, boolean link) throws IOException {
        BackupOptions how = new BackupOptions(false, link);
        try (PackedScene scene = new PackedScene(erasable)) {
            scene.writeInto(2);
            scene.db.backup(BACKUP, how, QUIET);
            byte[] first = scene.files.content(segment(BACKUP, 1));
            int before = scene.records;
            scene.writeInto(4);
            scene.db.pack();
            scene.assertRestores(scene.files, BACKUP, before);

            assertArrayEquals(first, scene.files.content(segment(BACKUP, 1)), "packing leaves a backup alone");
            scene.db.backup(BACKUP, how, QUIET);
            assertTrue(isPacked(scene.files, BACKUP, 1));
            assertTrue(isPacked(scene.files, BACKUP, 2) && isPacked(scene.files, BACKUP, 3));
            assertTrue(isPacked(scene.assertRestores(scene.files, BACKUP, scene.records), RESTORED, 2));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aCrashOfTheSecondBackupLeavesTheFirst(boolean erasedSince) throws IOException {
        PackedScene scene = new PackedScene(true);
        int before;
        try (scene) {
            scene.writeInto(1);
            scene.db.backup(BACKUP, COPY, QUIET);
            before = scene.records;
            scene.writeInto(2);
            if (erasedSince) {
                scene.erase(3);
            }
            scene.db.pack();
        }
        MemoryFileSystem whole = scene.files.processCrashClone();
        backUp(whole, BACKUP, COPY);
        assertEquals(!erasedSince, isPacked(whole, BACKUP, 1));
        Random random = Seed.random();
        for (long n : Sample.places(1, whole.mutations(), 6)) {
            MemoryFileSystem files = scene.files.processCrashClone();
            files.crashAt(n, random);
            try {
                backUp(files, BACKUP, COPY);
            } catch (IOException injected) {
                assertTrue(files.crashed(), injected.toString());
            }
            List<UnsyncedPolicy> policies = List.of(UnsyncedPolicy.values());
            UnsyncedPolicy policy = policies.get(random.nextInt(policies.size()));
            MemoryFileSystem later = files.crashClone(policy, random);
            assertDoesNotThrow(
                    () -> {
                        scene.assertRestores(later, BACKUP, before);
                        backUp(later, BACKUP, COPY);
                        scene.assertRestores(later, BACKUP, scene.records);
                    },
                    "crash at " + n + ", " + policy);
        }
    }

    /** As another process does it. */
    private static void backUp(MemoryFileSystem files, Path target, BackupOptions how) throws IOException {
        try (BlockDb reader = BlockDb.open(ROOT, options(files).withReadOnly(true))) {
            reader.backup(target, how, QUIET);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aBackupAtEachStepOfPackingStaysWhole(boolean erasable) throws IOException {
        try (PackedScene scene = new PackedScene(erasable)) {
            scene.writeInto(2);
            scene.files.setUsableSpace(100 << 20); // So little that segments are linked.
            List<Path> backups = new ArrayList<>();
            scene.packWith(() -> {
                Path target = BACKUP.resolve("at-" + backups.size());
                backups.add(target);
                backUp(scene.files, target, BackupOptions.DEFAULT);
            });
            assertTrue(backups.size() > 2, backups::toString);
            for (Path backup : backups) {
                scene.assertRestores(scene.files, backup, scene.records);
            }
        }
    }

    /** The segment in which the backup ends is sealed and packed too. Windows would refuse to replace what is being read. */
    @Test
    @Tag("posix")
    void packingAtEachStepOfABackupLeavesItWhole() throws IOException {
        AtomicInteger left = new AtomicInteger();
        for (int step = 1; left.get() <= 0; step++) {
            try (PackedScene scene = new PackedScene(true)) {
                scene.writeInto(3);
                int before = scene.records;
                left.set(step);
                scene.db.backup(BACKUP, COPY, (done, total) -> {
                    if (left.decrementAndGet() == 0) {
                        assertDoesNotThrow(() -> {
                            scene.writeInto(4);
                            scene.db.pack();
                        });
                    }
                });
                assertEquals(left.get() <= 0, isPacked(scene.files, ROOT, 3));
                scene.assertRestores(scene.files, BACKUP, before);
            }
        }
    }

    @Test
    void aDamagedPackedFileIsCopiedAgainButNeverOverAGoodOne() throws IOException {
        PackedScene scene = new PackedScene(false);
        try (scene) {
            scene.writeInto(3);
            scene.db.pack();
            scene.db.backup(BACKUP, COPY, QUIET);
        }
        byte[] good = scene.files.content(segment(BACKUP, 1));
        for (int offset : new int[] {20, good.length / 2, good.length - 1}) {
            scene.files.corrupt(segment(BACKUP, 1), offset, 1);
            backUp(scene.files, BACKUP, COPY);
            assertArrayEquals(good, scene.files.content(segment(BACKUP, 1)), "offset " + offset);
        }
        scene.files.corrupt(segment(ROOT, 1), good.length / 2, 1);
        assertThrows(CorruptionException.class, () -> backUp(scene.files, BACKUP, COPY));
        assertThrows(CorruptionException.class, () -> backUp(scene.files, Path.of("/new"), COPY));
        scene.assertRestores(scene.files, BACKUP, scene.records);
    }

    /** Members of any release and the continuous backup get these frames. */
    private static List<String> frames(BlockDb db) throws IOException {
        List<String> frames = new ArrayList<>();
        try (LedgerCursor cursor = db.engine().blocksFrom(0)) {
            for (LedgerBlock block; (block = cursor.next()) != null; ) {
                frames.add(HexFormat.of().formatHex(block.array()));
            }
        }
        return frames;
    }

    @Test
    @Tag("posix")
    void aMemberGetsTheSameFramesBeforeDuringAndAfterPacking() throws IOException {
        MemoryFileSystem disk = new MemoryFileSystem();
        try (PackedScene scene = new PackedScene(true)) {
            scene.writeInto(3);
            scene.erase(3);
            List<String> before = frames(scene.db);
            try (BlockDb member = BlockDb.openMember(ROOT, options(disk).withPacking(Packing.AUTO));
                    LedgerCursor cursor = scene.db.engine().blocksFrom(0)) {
                for (LedgerBlock block; (block = cursor.next()) != null; ) {
                    member.engine().appendVerified(block);
                    member.engine().publish(block.position());
                    if (block.header().height() == 20) {
                        scene.packWith(() -> assertEquals(before, frames(scene.db)));
                    }
                }
                member.engine().sync();
            }
            assertEquals(before, frames(scene.db));
            scene.assertHas(disk, ROOT, scene.records);
            assertFalse(PackingMark.PACKING.isIn(disk, ROOT.resolve("ledger")), "a new member packs when it is told");
        }
    }

    @Test
    void theContinuousBackupOfPackedShardsIsRestoredAndSalvaged() throws IOException {
        try (BackupScene scene = new BackupScene(2)) {
            scene.work(2, Duration.ofSeconds(1));
            while (scene.shards.get(1).stats().ledgerSegments() < 2) {
                scene.write();
            }
            for (BlockDb db : scene.shards) {
                long before = db.stats().ledgerBytes();
                db.pack();
                assertTrue(db.stats().ledgerBytes() < before);
            }
            scene.erase(0);
            scene.erase(30);
            scene.settle(scene.backup);
            scene.assertWhole(scene.bucket);
            scene.assertExact(scene.restore(scene.bucket, RestoreRequest.Mode.STRICT));
            scene.assertExact(scene.restore(scene.bucket, RestoreRequest.Mode.SALVAGE));
        }
    }
}
