package io.blockdb.db.faults;

import static io.blockdb.db.fixtures.Ask.bytes;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.blockdb.base.CorruptionException;
import io.blockdb.db.BlockDb;
import io.blockdb.db.DatabaseInUseException;
import io.blockdb.db.DiskUse;
import io.blockdb.db.MemberFiles;
import io.blockdb.db.Options;
import io.blockdb.db.fixtures.EngineFixture;
import io.blockdb.io.Environment;
import io.blockdb.io.FileSystem;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.io.Volumes;
import io.blockdb.ledger.DiskFullException;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** {@code ledger/} has a volume of its own. Either volume may be full, missing or older. */
class LedgerVolumeTest {
    private static final Path ROOT = EngineFixture.ROOT;
    private static final Path LEDGER = ROOT.resolve("ledger");
    private static final long PLENTY = 1L << 40;
    private static final long RESERVE = 1 << 20;

    private final Random random = Seed.random();
    private final AtomicLong time = new AtomicLong(EngineFixture.BEGIN);
    private final MemoryFileSystem disk = new MemoryFileSystem();
    private final Options options = Options.defaults()
            .withEnvironment(new Environment(disk, time::incrementAndGet, random::nextBytes))
            .withMemtableSizeLimit(32 << 10)
            .withDiskReserve(RESERVE);

    private void write(int from, int to) throws IOException {
        try (BlockDb db = BlockDb.open(ROOT, options)) {
            for (int i = from; i < to; i++) {
                byte[] value = new byte[5_000];
                random.nextBytes(value);
                time.addAndGet(EngineFixture.DAY / 100);
                db.put(bytes("key" + i), value);
            }
        }
    }

    private static void assertMentions(Exception thrown, String text) {
        assertTrue(String.valueOf(thrown.getMessage()).contains(text), thrown::getMessage);
    }

    /** Gives a directory the files that it has on another disk, or none. */
    private void replace(Path directory, MemoryFileSystem other) throws IOException {
        for (String name : disk.list(directory)) {
            if (!disk.isDirectory(directory.resolve(name))) {
                disk.delete(directory.resolve(name));
            }
        }
        for (String name : other.exists(directory) ? other.list(directory) : List.<String>of()) {
            if (!other.isDirectory(directory.resolve(name))) {
                disk.setContent(directory.resolve(name), other.content(directory.resolve(name)));
            }
        }
    }

    @Test
    void aNewVolumeTakesADatabase() throws IOException {
        disk.createDirectories(LEDGER.resolve("lost+found"));
        disk.mount(LEDGER, PLENTY);
        write(0, 3);
        assertTrue(disk.exists(LEDGER.resolve("LOCK")));
        assertEquals(
                List.of(),
                BlockDb.verify(ROOT, options, (done, total, blocks) -> {}).failures());
        disk.assertNoOpenFiles();
    }

    @Test
    void writesAreRefusedWhileEitherVolumeIsFull() throws IOException {
        write(0, 3);
        for (Path full : List.of(LEDGER, ROOT)) {
            disk.mount(LEDGER, full.equals(LEDGER) ? RESERVE : PLENTY);
            disk.setUsableSpace(full.equals(ROOT) ? RESERVE : PLENTY);
            try (BlockDb db = BlockDb.open(ROOT, options)) {
                assertMentions(
                        assertThrows(DiskFullException.class, () -> db.put(bytes("in " + full), bytes("v"))),
                        full + " has");
                assertEquals(0, db.engine().writableBytes());
                assertEquals(0, db.stats().disk().writable());
                assertNotNull(db.get(bytes("key0")));
                disk.mount(LEDGER, PLENTY);
                disk.setUsableSpace(PLENTY);
                db.put(bytes("in " + full), bytes("v"));
            }
        }
    }

    @Test
    void theWarningIsForTheVolumeThatFillsFirst() throws IOException {
        write(0, 300);
        try (BlockDb db = BlockDb.open(ROOT, options)) {
            DiskUse use = db.stats().disk();
            long ledgerPerDay = use.growthPerDay() * use.ledger() / use.total();
            long othersPerDay = use.growthPerDay() - ledgerPerDay;
            assertTrue(ledgerPerDay > 20 * othersPerDay, use::toString);
            long kept = use.free() - use.writable();
            for (int[] days : new int[][] {{20, 20}, {10, 1000}, {1000, 10}}) {
                disk.mount(LEDGER, kept + days[0] * ledgerPerDay);
                disk.setUsableSpace(kept + days[1] * othersPerDay);
                DiskUse now = db.stats().disk();
                assertEquals(Math.min(days[0], days[1]), now.secondsLeft() / 86_400.0, 0.5, now::toString);
                assertEquals(days[0] != days[1], now.warning() != null);
            }
        }
    }

    @Test
    void anEmptyMountPointAsksForTheVolumeAndStaysEmpty() throws IOException {
        write(0, 20);
        MemoryFileSystem whole = disk.processCrashClone();
        replace(LEDGER, new MemoryFileSystem());
        for (int round = 0; round < 2; round++) {
            Object before = disk.snapshot();
            assertMentions(
                    assertThrows(CorruptionException.class, () -> BlockDb.open(ROOT, options)), "is it mounted?");
            assertEquals(before, disk.snapshot());
            disk.mount(LEDGER, PLENTY); // Now a wrong, empty volume.
        }
        replace(LEDGER, whole);
        write(20, 21);
    }

    @Test
    void anOlderLedgerVolumeIsRefused() throws IOException {
        disk.mount(LEDGER, PLENTY);
        write(0, 20);
        MemoryFileSystem older = disk.processCrashClone();
        write(20, 22);
        replace(LEDGER, older);
        Object before = disk.snapshot();
        assertThrows(CorruptionException.class, () -> BlockDb.open(ROOT, options));
        assertEquals(before, disk.snapshot());
    }

    @Test
    void anOlderOrEmptyOtherVolumeCatchesUpWithTheLedger() throws IOException {
        disk.mount(LEDGER, PLENTY);
        write(0, 200);
        MemoryFileSystem older = disk.processCrashClone();
        write(200, 400);
        for (MemoryFileSystem other : List.of(older, new MemoryFileSystem())) {
            for (String name : List.of("", "index", "index/frames", "tree", "keys")) {
                replace(ROOT.resolve(name), other);
            }
            try (BlockDb db = BlockDb.open(ROOT, options)) {
                assertNotNull(db.get(bytes("key399")));
                assertEquals(List.of(), db.verify((done, total, blocks) -> {}).failures());
                // The private key was on the lost volume.
                assertEquals(other == older, db.stats().signingProblem() == null);
            }
        }
    }

    @Test
    @Tag("posix")
    @DisabledOnOs(OS.WINDOWS)
    void aBrokenLinkToTheDatabaseNamesItsTarget(@TempDir Path temp) throws IOException {
        Path link = Files.createSymbolicLink(temp.resolve("data"), temp.resolve("gone"));
        IOException refusal = assertThrows(IOException.class, () -> BlockDb.open(link, Options.defaults()));
        assertTrue(refusal.getMessage().contains("link to " + temp.resolve("gone")), refusal::toString);
    }

    @Test
    @Tag("posix")
    @DisabledOnOs(OS.WINDOWS)
    void twoDirectoriesWithOneLedgerHaveOneWriter(@TempDir Path temp) throws IOException {
        Path first = temp.resolve("first");
        Path second = Files.createDirectory(temp.resolve("second"));
        Files.createFile(second.resolve("LOCK"));
        try (BlockDb db = BlockDb.open(first, Options.defaults())) {
            db.put(bytes("k"), bytes("v"));
            Files.createSymbolicLink(second.resolve("ledger"), Path.of("../first/ledger"));
            assertThrows(DatabaseInUseException.class, () -> BlockDb.open(second, Options.defaults()));
        }
        Path volume = Files.move(first.resolve("ledger"), temp.resolve("volume"));
        assertMentions(
                assertThrows(IOException.class, () -> BlockDb.open(second, Options.defaults())),
                "Is its volume mounted?");
        Files.delete(second.resolve("ledger"));
        for (Path directory : List.of(first, second)) {
            Files.createSymbolicLink(directory.resolve("ledger"), volume);
        }
        for (int round = 0; round < 2; round++) {
            try (BlockDb db = BlockDb.open(first, Options.defaults())) {
                assertMentions(
                        assertThrows(DatabaseInUseException.class, () -> BlockDb.open(second, Options.defaults())),
                        "through another data directory");
                assertArrayEquals(bytes("v"), db.get(bytes("k")));
            }
        }
    }

    @Test
    @Tag("posix")
    @DisabledOnOs(OS.WINDOWS)
    void abandoningAHistoryFailsWithoutChangesIfTheLedgerIsASymlink(@TempDir Path temp) throws IOException {
        Path root = temp.resolve("member");
        BlockDb.open(root, Options.defaults()).close();
        Files.createSymbolicLink(root.resolve("ledger"), Files.move(root.resolve("ledger"), temp.resolve("volume")));
        FileSystem files = Environment.system().fileSystem();
        List<String> before = files.list(root);
        assertMentions(assertThrows(IOException.class, () -> MemberFiles.giveUpHistory(root)), "is a symbolic link");
        assertEquals(before, files.list(root));
        assertFalse(MemberFiles.isHalfMoved(root));
    }

    @Test
    void theRealDiskKnowsAMountPoint(@TempDir Path temp) throws IOException {
        FileSystem files = Environment.system().fileSystem();
        Path plain = Files.createDirectory(temp.resolve("plain"));
        assertFalse(files.isMountPoint(plain));
        assertTrue(files.isSameVolume(temp, plain) && files.isSameVolume(temp, temp.resolve("absent")));
        assertNull(files.linkTarget(plain));
        assumeTrue(Files.exists(Path.of("/proc/self")));
        assertFalse(files.isSameVolume(temp, Path.of("/proc")));
        assertMentions(
                assertThrows(IOException.class, () -> Volumes.requireMovable(files, Path.of("/"), List.of("proc"), "")),
                "is a mount point");
    }
}
