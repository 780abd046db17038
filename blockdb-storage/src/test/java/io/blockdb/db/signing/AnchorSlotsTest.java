package io.blockdb.db.signing;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.db.BlockDb;
import io.blockdb.db.CannotSignException;
import io.blockdb.db.Options;
import io.blockdb.db.VerifyReport;
import io.blockdb.db.fixtures.Workload;
import io.blockdb.db.format.AnchorFormat;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.io.MemoryFileSystem.Operation;
import io.blockdb.io.MemoryFileSystem.UnsyncedPolicy;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.MalformedException;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The anchor of a database that signs again and again never forgets a checkpoint that somebody has got. */
@Timeout(120)
class AnchorSlotsTest {
    private static final int PAGE = 4096;
    private static final Path KEYS = Workload.ROOT.resolve("keys");
    private static final Path ANCHOR = KEYS.resolve("ANCHOR");
    private static final Path OUTSIDE = Path.of("/ANCHOR");

    private final MemoryFileSystem disk = new MemoryFileSystem();
    private final Random random = Seed.random();

    private static Options options(MemoryFileSystem files) {
        return Workload.options(files, 5)
                .withCheckpointIntervalMillis(0)
                .withCheckpointAtClose(false)
                .withAnchorPath(OUTSIDE);
    }

    private static BlockDb open(MemoryFileSystem files) throws IOException {
        return BlockDb.open(Workload.ROOT, options(files));
    }

    /** Writes and signs some times, and returns the last checkpoint. */
    private Checkpoint sign(BlockDb db, int times) throws IOException {
        for (int i = 0; i < times; i++) {
            db.put(("key" + random.nextLong()).getBytes(UTF_8), new byte[1]);
            db.checkpoint();
        }
        return db.checkpoint();
    }

    private static void assertPlain(Checkpoint expected, MemoryFileSystem files) throws IOException {
        assertEquals(expected.note(), new String(files.content(ANCHOR), UTF_8));
        assertEquals(expected.note(), new String(files.content(OUTSIDE), UTF_8));
    }

    private void assertDurable(Checkpoint expected) throws IOException {
        assertEquals(expected, AnchorFormat.readUnverified(disk.crashClone(UnsyncedPolicy.DROP_ALL, random), KEYS));
    }

    @Test
    void aSignatureTakesOneWriteAndOneSyncAndKeepsTheNoteBefore() throws IOException {
        try (BlockDb db = open(disk)) {
            Checkpoint before = sign(db, 3);
            List<Operation> done = new ArrayList<>();
            disk.failWhen((operation, path, number) -> {
                if (operation.mutates() && path.startsWith(KEYS)) {
                    done.add(operation);
                }
                return false;
            });
            assertDurable(sign(db, 1));
            assertEquals(List.of(Operation.WRITE, Operation.SYNC), done);
            assertTrue(new String(disk.content(ANCHOR), UTF_8).contains(before.note()));
        }
    }

    @Test
    @Tag("gate")
    void bothFilesSurviveACrashAtEveryWrite() throws IOException {
        try (BlockDb db = open(disk)) {
            sign(db, 1);
        }
        boolean crashed = true;
        for (int n = 1; crashed; n++) {
            MemoryFileSystem crashing = disk.processCrashClone();
            crashing.crashAt(n, random);
            long returned = 0;
            try (BlockDb db = open(crashing)) {
                for (int i = 0; i < 5; i++) {
                    returned = sign(db, 1).treeSize();
                }
            } catch (IOException e) {
                assertTrue(crashing.crashed(), e::toString);
            }
            crashed = crashing.crashed();
            for (UnsyncedPolicy policy : UnsyncedPolicy.values()) {
                MemoryFileSystem after = crashing.crashClone(policy, random);
                for (Path directory : List.of(KEYS, OUTSIDE.getParent())) {
                    assertTrue(AnchorFormat.readUnverified(after, directory).treeSize() >= returned, "crash at " + n);
                }
                try (BlockDb db = open(after)) {
                    assertTrue(sign(db, 1).treeSize() > returned, "crash at " + n);
                }
            }
        }
    }

    @Test
    @Tag("gate")
    void noSetOfDamagedPagesAllowsASecondHistory() throws IOException {
        try (BlockDb db = open(disk)) {
            sign(db, 2);
            for (int slot = 0; slot < 2; slot++) {
                MemoryFileSystem backup = disk.processCrashClone();
                Checkpoint newest = sign(db, 1);
                for (int pages = 0; pages < 16; pages++) {
                    MemoryFileSystem restored = backup.processCrashClone();
                    restored.setContent(OUTSIDE, damaged(pages));
                    try (BlockDb other = open(restored)) {
                        assertThrows(CannotSignException.class, () -> sign(other, 1));
                    }
                    checkWholeLedger(pages, newest);
                }
            }
        }
    }

    /** @param pages has a bit for each page to damage */
    private byte[] damaged(int pages) throws IOException {
        byte[] file = disk.content(ANCHOR);
        for (int page = 0; page < 4; page++) {
            file[page * PAGE + random.nextInt(random.nextBoolean() ? 64 : PAGE)] ^= (byte) ((pages >> page) & 1);
        }
        return file;
    }

    private void checkWholeLedger(int pages, Checkpoint newest) throws IOException {
        MemoryFileSystem files = disk.processCrashClone();
        files.delete(OUTSIDE);
        files.setContent(ANCHOR, damaged(pages));
        VerifyReport report = BlockDb.verify(Workload.ROOT, options(files), (done, total, blocks) -> {});
        try (BlockDb db = open(files)) {
            if ((pages & 0b11) == 0b11 || pages >> 2 == 0b11) {
                assertFalse(report.valid(), report::toString);
                String refusal =
                        assertThrows(CannotSignException.class, db::checkpoint).getMessage();
                assertTrue(refusal.contains("both pages of slot"), refusal);
            } else {
                assertTrue(report.valid(), report::toString);
                assertEquals(pages != 0, report.notes().toString().contains("of keys/ANCHOR is damaged"));
                assertEquals(newest, db.newestCheckpoint());
                assertPlain(newest, files);
            }
        }
    }

    @Test
    void aFailedSyncReturnsNothingAndIsNotRepeated() throws IOException {
        disk.setFailedSyncMarksClean(true);
        try (BlockDb db = open(disk)) {
            Checkpoint before = sign(db, 3);
            disk.failWhen((operation, path, number) -> operation == Operation.SYNC && path.equals(ANCHOR));
            assertThrows(IOException.class, () -> sign(db, 1));
            assertEquals(before, db.newestCheckpoint());
            assertDurable(db.checkpoint());
        }
    }

    @Test
    void aFileThatWasRemovedOrReplacedIsWrittenAnew() throws IOException {
        try (BlockDb db = open(disk)) {
            Checkpoint older = sign(db, 3);
            disk.delete(ANCHOR);
            assertDurable(sign(db, 1));
            disk.setContent(ANCHOR, older.note().getBytes(UTF_8));
            assertDurable(sign(db, 1));
        }
    }

    @Test
    void readersFollowAndACloseLeavesThePlainNoteAlsoAfterACrash() throws IOException {
        for (MemoryFileSystem files : List.of(disk, MemoryFileSystem.windows())) {
            Checkpoint newest;
            MemoryFileSystem crashed;
            try (BlockDb db = open(files);
                    BlockDb reader = BlockDb.open(Workload.ROOT, options(files).withReadOnly(true))) {
                for (int i = 0; i < 4; i++) {
                    assertEquals(sign(db, 1), reader.checkpoint());
                }
                newest = db.checkpoint();
                crashed = files.processCrashClone();
            }
            files.assertNoOpenFiles();
            assertPlain(newest, files);
            open(crashed).close();
            assertPlain(newest, crashed);
        }
    }

    @Test
    void aReaderReadsAHalfWrittenSlotAgain() throws IOException {
        try (BlockDb db = open(disk)) {
            Checkpoint newest = sign(db, 3);
            MemoryFileSystem seen = disk.processCrashClone();
            seen.setContent(ANCHOR, damaged(0b11));
            AtomicInteger opens = new AtomicInteger();
            seen.failWhen((operation, path, number) -> {
                try {
                    if (operation == Operation.OPEN_READ && opens.incrementAndGet() == 2) {
                        seen.setContent(ANCHOR, disk.content(ANCHOR));
                    }
                    return false;
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            });
            assertEquals(newest, AnchorFormat.readUnverified(seen, KEYS));
        }
    }

    @Test
    void aCloseKeepsTheTimeOfTheLastSignature(@TempDir Path root) throws IOException {
        Path anchor = root.resolve("keys/ANCHOR");
        FileTime signedAt = FileTime.fromMillis(1_700_000_000_000L);
        Checkpoint newest;
        try (BlockDb db = BlockDb.open(root, Options.defaults().withDiskReserve(0))) {
            newest = sign(db, 4);
            assertEquals(4 * PAGE, Files.size(anchor));
            Files.setLastModifiedTime(anchor, signedAt);
        }
        assertEquals(newest.note(), Files.readString(anchor));
        assertEquals(signedAt, Files.getLastModifiedTime(anchor));
    }

    @Test
    void aCutFileIsRefusedForItsLength() throws IOException {
        try (BlockDb db = open(disk)) {
            sign(db, 3);
            byte[] cut = Arrays.copyOf(disk.content(ANCHOR), 2 * PAGE);

            assertEquals(
                    "it has 8192 bytes, expected 16384",
                    assertThrows(MalformedException.class, () -> AnchorFormat.parse(cut))
                            .getMessage());
        }
    }
}
