package io.blockdb.db.packing;

import static io.blockdb.db.fixtures.BackupScene.QUIET;
import static io.blockdb.db.fixtures.PackedScene.BACKUP;
import static io.blockdb.db.fixtures.PackedScene.COPY;
import static io.blockdb.db.fixtures.PackedScene.ROOT;
import static io.blockdb.db.fixtures.PackedScene.isPacked;
import static io.blockdb.db.fixtures.PackedScene.options;
import static io.blockdb.db.fixtures.PackedScene.value;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.db.BlockDb;
import io.blockdb.db.Repair;
import io.blockdb.db.RepairReport;
import io.blockdb.db.fixtures.PackedScene;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.segments.SegmentFile;
import io.blockdb.testing.Sample;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A flipped bit is found and repaired, whichever of database and backup is packed. */
@Tag("gate")
class PackedRepairTest {
    private static final String FILE = "ledger/0000000002.seg";

    private static RepairReport repair(MemoryFileSystem files, @Nullable Path backup) throws IOException {
        Map<String, String> findings = new TreeMap<>();
        BlockDb.verify(ROOT, options(files), (done, total, blocks) -> {})
                .failures()
                .forEach(failure -> findings.putIfAbsent(failure.file(), failure.reason()));
        assertTrue(findings.containsKey(FILE), findings::toString);
        return Repair.repair(ROOT, options(files), findings, backup, QUIET);
    }

    private static byte[] unpacked(MemoryFileSystem files) throws IOException {
        try (SegmentFile file = SegmentFile.open(files, ROOT.resolve(FILE))) {
            byte[] bytes = new byte[(int) file.size()];
            assertEquals(bytes.length, file.read(0, bytes, 0, bytes.length));
            return bytes;
        }
    }

    @ParameterizedTest
    @CsvSource({"true, true, true", "true, false, true", "false, true, true", "true, false, false"})
    void theRepairGivesTheSameBytesAndNoErasedValue(boolean ownPacked, boolean backupPacked, boolean erasable)
            throws IOException {
        PackedScene scene = new PackedScene(erasable);
        try (scene) {
            scene.writeInto(2);
            int inSecond = scene.records + 5;
            scene.writeInto(4);
            if (backupPacked) {
                scene.db.pack();
            }
            scene.db.backup(BACKUP, COPY, QUIET);
            scene.db.pack();
            if (erasable) {
                scene.erase(inSecond);
            }
        }
        byte[] expected = unpacked(scene.files);
        if (!ownPacked) {
            scene.files.setContent(ROOT.resolve(FILE), expected);
        }
        assertEquals(ownPacked, isPacked(scene.files, ROOT, 2));
        assertEquals(backupPacked, isPacked(scene.files, BACKUP, 2));

        int size = (int) scene.files.size(ROOT.resolve(FILE));
        int count = Sample.size("blockdb.corruption.rounds", 3, 30);
        Random random = Seed.random();
        for (int i = 0; i < count; i++) {
            // The file's own header and table lie at its ends.
            int near = random.nextInt(150);
            int offset = i % 3 == 0 ? random.nextInt(size) : i % 3 == 1 ? near : size - 1 - near;
            MemoryFileSystem files = scene.files.processCrashClone();
            files.corrupt(ROOT.resolve(FILE), offset, 1 << random.nextInt(8));
            assertDoesNotThrow(
                    () -> {
                        RepairReport report = repair(files, BACKUP);
                        assertTrue(report.repaired(), report::toString);
                        assertArrayEquals(expected, unpacked(files));
                        scene.assertHas(files, ROOT, scene.records);
                    },
                    "offset " + offset + " of " + size);
        }
    }

    @Test
    void withoutABackupOnlyTheBlocksOfOneChunkAreLostAndALaterRepairBringsThem() throws IOException {
        PackedScene scene = new PackedScene(false);
        long entriesOfSegment;
        try (scene) {
            scene.writeInto(4);
            entriesOfSegment = scene.db.stats().entries() / 3;
            scene.db.pack();
            scene.db.backup(BACKUP, COPY, QUIET);
        }
        scene.files.corrupt(ROOT.resolve(FILE), scene.files.size(ROOT.resolve(FILE)) / 2, 1);

        RepairReport report = repair(scene.files, null);
        assertEquals(1, report.losses().size(), report::toString);
        RepairReport.Loss loss = report.losses().get(0);
        long lost = loss.toSequence() - loss.fromSequence();
        assertTrue(lost > 0 && lost < 0.6 * entriesOfSegment, lost + " of " + entriesOfSegment);

        assertTrue(repair(scene.files, BACKUP).repaired());
        scene.assertHas(scene.files, ROOT, scene.records);
    }

    @Test
    void aValueIsTakenFromABatchOfWhichAnotherWasErasedBeforeTheBackup() throws IOException {
        PackedScene scene = new PackedScene(true);
        int inBatch;
        try (scene) {
            scene.writeInto(2);
            inBatch = scene.records + 5;
            scene.writeInto(4);
            scene.erase(inBatch + 1);
            scene.db.pack();
            scene.db.backup(BACKUP, COPY, QUIET);
            scene.erase(inBatch + 2);
        }
        byte[] expected = unpacked(scene.files);
        scene.files.setContent(ROOT.resolve(FILE), expected.clone());
        String start = new String(value(inBatch), 0, 20, ISO_8859_1);
        scene.files.corrupt(ROOT.resolve(FILE), new String(expected, ISO_8859_1).indexOf(start), 1);

        RepairReport report = repair(scene.files, BACKUP);
        assertTrue(report.repaired(), report::toString);
        assertArrayEquals(expected, unpacked(scene.files));
    }
}
