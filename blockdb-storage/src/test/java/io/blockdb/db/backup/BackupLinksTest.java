package io.blockdb.db.backup;

import static io.blockdb.db.fixtures.BackupScene.QUIET;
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
import io.blockdb.db.BackupReport;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.Packing;
import io.blockdb.db.fixtures.PackedScene;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.io.MemoryFileSystem.UnsyncedPolicy;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** When a snapshot backup shares files with its database, and how an update replaces the files that it has. */
@Tag("gate")
class BackupLinksTest {
    /** Enough for every copy, but not ample. */
    private static final long LITTLE = 100L << 20;

    private static final long AMPLE = 2L << 30;

    private static BackupReport backUp(PackedScene scene, long room) throws IOException {
        scene.files.setUsableSpace(room);
        return scene.db.backup(BACKUP, BackupOptions.DEFAULT, QUIET);
    }

    private static void backUpAsReader(MemoryFileSystem files) throws IOException {
        try (BlockDb reader = BlockDb.open(ROOT, options(files).withReadOnly(true))) {
            reader.backup(BACKUP, BackupOptions.DEFAULT, QUIET);
        }
    }

    private static void corrupt(MemoryFileSystem files, Path file) throws IOException {
        files.corrupt(file, files.size(file) / 4, 4);
    }

    private static void assertSurvivesCorruption(PackedScene scene, int number) throws IOException {
        corrupt(scene.files, segment(ROOT, number));
        scene.assertRestores(scene.files, BACKUP, scene.records);
    }

    @Test
    void withAmpleRoomSegmentsAreCopied() throws IOException {
        try (PackedScene scene = new PackedScene(false)) {
            scene.writeInto(2);
            assertTrue(backUp(scene, AMPLE).warning().isEmpty());
            assertSurvivesCorruption(scene, 1);
        }
    }

    @Test
    void ownBytesNeverBecomeALink() throws IOException {
        try (PackedScene scene = new PackedScene(false)) {
            scene.writeInto(2);
            backUp(scene, AMPLE);
            scene.writeInto(3);
            scene.db.pack();
            assertEquals(0, backUp(scene, LITTLE).segmentsShared());
            assertSurvivesCorruption(scene, 1);
            assertSurvivesCorruption(scene, 2);
        }
    }

    @Test
    void copiedIndexFilesStayCopies() throws IOException {
        PackedScene scene = new PackedScene(false);
        try (scene) {
            scene.writeInto(2);
        }
        try (BlockDb reader = BlockDb.open(ROOT, options(scene.files).withReadOnly(true))) {
            reader.backup(BACKUP, COPY, QUIET);
            assertTrue(scene.files.list(BACKUP.resolve("index")).stream().anyMatch(name -> name.endsWith(".sst")));
            assertEquals(0, reader.backup(BACKUP, BackupOptions.DEFAULT, QUIET).filesLinked());
        }
    }

    @Test
    @Tag("posix")
    void eachRunWarnsOfLinksUntilThereIsRoomForCopies() throws IOException {
        try (PackedScene scene = new PackedScene(false)) {
            scene.writeInto(3);
            assertEquals(2, backUp(scene, LITTLE).segmentsShared());
            assertTrue(backUp(scene, LITTLE).warning().orElseThrow().contains("shares 2 of"));
            assertEquals(0, scene.db.backup(Path.of("/other"), COPY, QUIET).segmentsShared());
            assertEquals(0, backUp(scene, AMPLE).segmentsShared());
            assertSurvivesCorruption(scene, 1);
        }
    }

    @Test
    @Tag("posix")
    void spaceThatAServerKeepsFreeIsNoRoomForCopies() throws IOException {
        try (PackedScene scene = new PackedScene(false)) {
            scene.writeInto(2);
            scene.files.setUsableSpace(AMPLE);
            assertEquals(
                    1,
                    scene.db
                            .backup(BACKUP, new BackupOptions(false, true, AMPLE - LITTLE), QUIET)
                            .segmentsShared());
        }
    }

    @Test
    @Tag("posix")
    void aRunWithoutLinksReplacesThemInLittleRoom() throws IOException {
        try (PackedScene scene = new PackedScene(false)) {
            scene.writeInto(2);
            assertEquals(1, backUp(scene, LITTLE).segmentsShared());
            assertEquals(0, scene.db.backup(BACKUP, COPY, QUIET).segmentsShared());
            assertSurvivesCorruption(scene, 1);
        }
    }

    /** The simulated disk has neither counts of links nor modes. */
    @Test
    @Tag("posix")
    void aFileThatTwoBackupsShareIsReportedAndItsCopyKeepsTheMode(@TempDir Path temp) throws IOException {
        Path data = temp.resolve("data");
        Path first = temp.resolve("first");
        Path second = temp.resolve("second");
        BackupOptions shortOfRoom = new BackupOptions(false, true, temp.toFile().getTotalSpace());
        Set<PosixFilePermission> mode = PosixFilePermissions.fromString("rw-r-----");
        Options small = Options.defaults().withSegmentSize(65_536);
        try (BlockDb db = BlockDb.open(data, small.withPacking(Packing.OFF))) {
            for (int i = 0; db.stats().ledgerSegments() < 2; i++) {
                db.put(("key " + i).getBytes(StandardCharsets.UTF_8), new byte[100]);
            }
            Files.setPosixFilePermissions(segment(data, 1), mode);
            db.backup(first, shortOfRoom, QUIET);
            db.backup(second, shortOfRoom, QUIET);
        }
        try (BlockDb db = BlockDb.open(data, small.withPacking(Packing.ON))) {
            db.pack();
            assertFalse(Files.isSameFile(segment(data, 1), segment(first, 1)));
            assertEquals(1, db.backup(first, shortOfRoom, QUIET).segmentsShared());
            assertEquals(0, db.backup(first, COPY, QUIET).segmentsShared());
            assertEquals(0, db.backup(second, shortOfRoom, QUIET).segmentsShared());
        }
        assertEquals(Files.size(segment(data, 1)), Files.size(segment(second, 1)));
        assertEquals(mode, Files.getPosixFilePermissions(segment(first, 1)));
    }

    @Test
    void anUpdateFreesTheUnpackedFilesUnlessItHasNoRoomAtAll() throws IOException {
        PackedScene scene = new PackedScene(false);
        try (scene) {
            scene.writeInto(3);
            backUp(scene, LITTLE);
            scene.db.pack();
        }
        long reserve = options(scene.files).diskReserve();
        scene.files.mount(BACKUP, reserve);
        backUpAsReader(scene.files);
        assertFalse(isPacked(scene.files, BACKUP, 1));
        scene.files.mount(BACKUP, reserve + scene.files.size(segment(BACKUP, 1)));
        backUpAsReader(scene.files);
        assertTrue(isPacked(scene.files, BACKUP, 1) && isPacked(scene.files, BACKUP, 2));
        assertSurvivesCorruption(scene, 1);
    }

    @Test
    void aPackedFileMayLackOnlyWhatTheBackupLacks() throws IOException {
        try (PackedScene scene = new PackedScene(true)) {
            scene.writeInto(2);
            int inSecond = scene.records;
            scene.writeInto(3);
            scene.erase(3);
            backUp(scene, AMPLE);
            byte[] second = scene.files.content(segment(BACKUP, 2));
            scene.erase(inSecond);
            scene.db.pack();
            assertEquals(1, backUp(scene, AMPLE).erasedKept());
            assertTrue(isPacked(scene.files, BACKUP, 1));
            assertArrayEquals(second, scene.files.content(segment(BACKUP, 2)));
            scene.assertRestores(scene.files, BACKUP, scene.records);
        }
    }

    /** The first report of progress comes after the source was checked, and before its second segment is copied. */
    @Test
    void anErasureDuringAnUpdateTakesNoValueFromTheBackup() throws IOException {
        try (PackedScene scene = new PackedScene(true)) {
            scene.writeInto(2);
            int inSecond = scene.records;
            scene.writeInto(3);
            backUp(scene, AMPLE);
            scene.db.pack();
            scene.db.backup(BACKUP, COPY, (done, total) -> {
                if (scene.erased.isEmpty()) {
                    assertDoesNotThrow(() -> scene.erase(inSecond));
                }
            });
            assertFalse(isPacked(scene.files, BACKUP, 2));
            scene.erased.clear();
            scene.assertRestores(scene.files, BACKUP, scene.records);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aCorruptSourceOrCopyReplacesNothing(boolean inCopy) throws IOException {
        try (PackedScene scene = new PackedScene(false)) {
            scene.writeInto(2);
            backUp(scene, AMPLE);
            scene.db.pack();
            byte[] good = scene.files.content(segment(BACKUP, 1));
            Path copy = Path.of(segment(BACKUP, 1) + ".tmp");
            if (inCopy) {
                scene.files.failWhen((operation, path, number) -> {
                    if (operation == MemoryFileSystem.Operation.SYNC && path.equals(copy)) {
                        assertDoesNotThrow(() -> corrupt(scene.files, copy));
                    }
                    return false;
                });
            } else {
                corrupt(scene.files, segment(ROOT, 1));
            }
            assertThrows(CorruptionException.class, () -> backUp(scene, AMPLE));
            assertArrayEquals(good, scene.files.content(segment(BACKUP, 1)));
        }
    }

    /** The update replaces either a link or an unpacked file. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aCrashAtEachOperationOfAnUpdateLeavesABackup(boolean packed) throws IOException {
        PackedScene scene = new PackedScene(false);
        try (scene) {
            scene.writeInto(2);
            backUp(scene, LITTLE);
            if (packed) {
                scene.db.pack();
            }
        }
        scene.files.setUsableSpace(AMPLE);
        MemoryFileSystem whole = scene.files.processCrashClone();
        backUpAsReader(whole);
        Random random = Seed.random();
        List<UnsyncedPolicy> policies = List.of(UnsyncedPolicy.values());
        for (long n = 1; n <= whole.mutations(); n++) {
            MemoryFileSystem files = scene.files.processCrashClone();
            files.crashAt(n, random);
            try {
                backUpAsReader(files);
            } catch (IOException injected) {
                assertTrue(files.crashed(), injected.toString());
            }
            MemoryFileSystem later = files.crashClone(policies.get(random.nextInt(policies.size())), random);
            scene.assertRestores(later, BACKUP, scene.records);
            backUpAsReader(later);
            assertEquals(packed, isPacked(later, BACKUP, 1), "crash at " + n);
            assertFalse(later.isSameFile(segment(ROOT, 1), segment(BACKUP, 1)), "crash at " + n);
            assertFalse(later.exists(Path.of(segment(BACKUP, 1) + ".tmp")), "crash at " + n);
        }
    }
}
