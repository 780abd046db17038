package io.blockdb.db.index;

import static io.blockdb.db.EngineAccess.stateOf;
import static io.blockdb.db.fixtures.Ask.bytes;
import static io.blockdb.testing.Await.await;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.Hash;
import io.blockdb.base.TableName;
import io.blockdb.db.BackupOptions;
import io.blockdb.db.BlockDb;
import io.blockdb.db.CopyProgress;
import io.blockdb.db.Options;
import io.blockdb.db.Packing;
import io.blockdb.db.Repair;
import io.blockdb.db.Restore;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.fixtures.EngineFixture;
import io.blockdb.io.Environment;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.io.MemoryFileSystem.UnsyncedPolicy;
import io.blockdb.ledger.DiskFullException;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.LedgerCursor;
import io.blockdb.segments.FrameIndex.Start;
import io.blockdb.segments.FrameIndexFile;
import io.blockdb.segments.FrameIndexFile.Content;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The stored frame indexes make a read of an old block cheap, and decide nothing. */
@Tag("gate")
class FrameIndexesTest {
    private static final Path ROOT = EngineFixture.ROOT;
    private static final Path FRAMES = ROOT.resolve("index/frames");
    private static final TableName VISITS = TableName.of("visits");
    private static final CopyProgress QUIET = (done, total) -> {};
    private static final int SEGMENT_SIZE = 1 << 20;
    private static final int COLD_READ_MAX = 200_000;

    private final Random random = Seed.random();
    private final AtomicLong time = new AtomicLong(EngineFixture.BEGIN);
    private final MemoryFileSystem disk = new MemoryFileSystem();
    private final List<byte[]> values = new ArrayList<>();

    /** By sequence: the hash of the block, as a reader finds it that uses no index. */
    private final List<Hash> blocks = new ArrayList<>();

    private Options options(MemoryFileSystem files) {
        return Options.defaults()
                .withEnvironment(new Environment(files, time::incrementAndGet, new Random(time.get())::nextBytes))
                .withSegmentSize(SEGMENT_SIZE)
                .withPacking(Packing.OFF)
                .withWalSyncIntervalMillis(60_000)
                .withDiskReserve(0)
                .withBackgroundErasure(false);
    }

    /** Three sealed segments and most of a fourth, with short frames, full frames and batches. */
    @BeforeEach
    void fill() throws IOException {
        try (BlockDb db = BlockDb.open(ROOT, options(disk))) {
            db.createTable(VISITS, TablePolicy.VERSIONED, true);
            while (db.stats().ledgerBytes() < 3.8 * SEGMENT_SIZE) {
                byte[] value = new byte[4_000];
                random.nextBytes(value);
                db.write(new WriteBatch()
                        .put(VISITS, bytes("visit-" + values.size()), value)
                        .put(TableName.DEFAULT, bytes("seen-" + values.size()), bytes("yes")));
                for (int i = 0; i < 3; i++) {
                    db.put(bytes("small-" + values.size() + "-" + i), new byte[90]);
                }
                values.add(value);
            }
            db.checkpoint();
            try (LedgerCursor cursor = ledger(db).blocksFrom(Ledger.GENESIS)) {
                for (LedgerBlock block; (block = cursor.next()) != null; ) {
                    for (int i = 0; i < block.entryCount(); i++) {
                        blocks.add(block.hash());
                    }
                }
            }
        }
    }

    private static Ledger ledger(BlockDb db) {
        return stateOf(db.engine()).ledger();
    }

    private static FrameIndexFile file(MemoryFileSystem files, long number) {
        return new FrameIndexFile(files, ROOT.resolve("ledger"), number);
    }

    /** Does the work of the duty in this thread, on a ledger that no database has open. */
    private void storeAll(MemoryFileSystem files, long reserve) throws IOException {
        Options options = options(files);
        try (Ledger ledger = Ledger.open(
                options.environment(),
                ROOT.resolve("ledger"),
                ROOT.resolve("quarantine"),
                options.ledgerOptions(),
                null,
                count -> 0)) {
            while (ledger.frameIndexes().storeSome(ledger.syncedBlocks(), reserve) > 0) {
                // Each call reads one segment.
            }
            ledger.frameIndexes().storeKnown(ledger.syncedBlocks(), reserve);
        }
    }

    private static void deleteFrameIndexes(MemoryFileSystem files) throws IOException {
        for (String name : files.list(FRAMES)) {
            files.delete(FRAMES.resolve(name));
        }
        files.delete(FRAMES);
        files.syncDirectory(ROOT.resolve("index"));
    }

    /** The most bytes that the first read of a record takes in a new reader, with the block that has its time. */
    private long coldRead(Path root, MemoryFileSystem files) throws IOException {
        long most = 0;
        for (int visit = values.size() - 1; visit >= 0; visit -= values.size() / 12) {
            try (BlockDb reader = BlockDb.open(root, options(files).withReadOnly(true))) {
                long before = files.bytesRead.get();
                long sequence = reader.find(VISITS, bytes("visit-" + visit)).sequence();
                assertEquals(
                        blocks.get((int) sequence),
                        ledger(reader).bodyOfSequence(sequence).hash());
                most = Math.max(most, files.bytesRead.get() - before);
            }
        }
        return most;
    }

    private Map<String, String> findings(MemoryFileSystem files) throws IOException {
        Map<String, String> found = new HashMap<>();
        BlockDb.verify(ROOT, options(files), (done, total, count) -> {})
                .failures()
                .forEach(failure -> found.put(failure.file(), failure.reason()));
        return found;
    }

    @Test
    void aColdReadTakesAFewPagesInEverySegment() throws IOException {
        assertEquals(List.of("1", "2", "3", "LAST"), disk.list(FRAMES));
        Hash before = disk.digest();
        long read = coldRead(ROOT, disk);
        assertTrue(read < COLD_READ_MAX, read + " bytes");
        assertEquals(Map.of(), findings(disk));
        assertEquals(before, disk.digest());
        disk.assertNoOpenFiles();
    }

    @Test
    void aLedgerWithoutFilesGetsThemInTheBackgroundButNotFromAReader() throws Exception {
        deleteFrameIndexes(disk);
        assertTrue(coldRead(ROOT, disk) > 2 * COLD_READ_MAX);
        assertFalse(disk.exists(FRAMES));
        try (BlockDb db = BlockDb.open(ROOT, options(disk))) {
            await("the index of the oldest segment", () -> disk.exists(FRAMES.resolve("1")));
            assertEquals(List.of(), db.verify((done, total, count) -> {}).failures());
        }
        assertTrue(coldRead(ROOT, disk) < COLD_READ_MAX);
    }

    @Test
    void theHeapKeepsNoMoreIndexesThanSegmentsMayBeOpen() throws IOException {
        AtomicInteger loads = new AtomicInteger();
        disk.failWhen((operation, path, number) -> {
            if (operation == MemoryFileSystem.Operation.OPEN_READ && path.equals(FRAMES.resolve("1"))) {
                loads.incrementAndGet();
            }
            return false;
        });
        for (int open : new int[] {4, 2}) {
            try (BlockDb reader =
                    BlockDb.open(ROOT, options(disk).withReadOnly(true).withOpenSegmentsMax(open))) {
                assertFindsEveryBlock(reader, 50);
                loads.set(0);
                ledger(reader).bodyOfSequence(0);
                assertEquals(open == 4 ? 0 : 1, loads.get());
            }
        }
    }

    private void assertFindsEveryBlock(BlockDb db, int stride) throws IOException {
        Ledger ledger = ledger(db);
        for (int sequence = random.nextInt(stride); sequence < blocks.size(); sequence += stride) {
            List<LedgerBlock> upTo = ledger.bodiesUpTo(sequence);
            LedgerBlock block = upTo.get(upTo.size() - 1);
            assertEquals(blocks.get(sequence), block.hash());
            assertEquals(block.hash(), ledger.bodyOfSequence(sequence).hash());
            assertEquals(
                    block.hash(), ledger.bodyAtHeight(block.header().height()).hash());
        }
    }

    /** Makes one file wrong. */
    private interface Fault {
        void strike(MemoryFileSystem files, long number, Path path) throws IOException;
    }

    /** Changes all frames but the first, and gives the file a valid checksum. */
    private static Fault moved(UnaryOperator<Start> change) {
        return (files, number, path) -> {
            Content content = Objects.requireNonNull(file(files, number).read(false));
            List<Start> frames = new ArrayList<>(content.frames());
            frames.subList(1, frames.size()).replaceAll(change);
            file(files, number).write(new Content(content.segment(), content.nonce(), frames));
        };
    }

    private Map<String, Fault> faults() {
        Map<String, Fault> faults = new LinkedHashMap<>();
        faults.put("a flipped bit", (files, number, path) -> files.corrupt(path, random.nextLong(files.size(path)), 4));
        faults.put("cut", (files, number, path) -> files.truncate(path, files.size(path) - 24));
        faults.put("empty", (files, number, path) -> files.truncate(path, 0));
        faults.put("of another member", (files, number, path) -> {
            Content content = Objects.requireNonNull(file(files, number).read(false));
            file(files, number).write(new Content(content.segment(), content.nonce() + 1, content.frames()));
        });
        faults.put("heights", moved(frame -> new Start(frame.height() - 1, frame.sequence(), frame.offset())));
        faults.put("sequences", moved(frame -> new Start(frame.height(), frame.sequence() - 1, frame.offset())));
        faults.put("offsets", moved(frame -> new Start(frame.height(), frame.sequence(), frame.offset() - 8)));
        faults.put("disorder", moved(frame -> new Start(frame.height(), frame.sequence(), 1 << 10)));
        return faults;
    }

    @Test
    void aWrongFileChangesNoAnswerAndNoErasureAndVerifyNamesIt() throws IOException {
        for (Map.Entry<String, Fault> fault : faults().entrySet()) {
            boolean last = random.nextBoolean();
            String name = "index/frames/" + (last ? "LAST" : "2");
            MemoryFileSystem files = disk.processCrashClone();
            fault.getValue().strike(files, last ? FrameIndexFile.LAST : 2, ROOT.resolve(name));
            String what = fault.getKey() + " in " + name;
            Map<String, String> found = findings(files);
            assertEquals(List.of(name), List.copyOf(found.keySet()), what);

            MemoryFileSystem repaired = files.processCrashClone();
            Repair.repair(ROOT, options(repaired), found, null, QUIET);
            assertFalse(repaired.exists(ROOT.resolve(name)), what);
            assertEquals(Map.of(), findings(repaired), what);

            try (BlockDb reader = BlockDb.open(ROOT, options(files).withReadOnly(true))) {
                assertFindsEveryBlock(reader, 37);
            }
            assertErasesTheRightValue(files, last ? values.size() - 5 : values.size() * 2 / 5, what);
        }
    }

    private void assertErasesTheRightValue(MemoryFileSystem files, int visit, String what) throws IOException {
        long sequence;
        try (BlockDb reader = BlockDb.open(ROOT, options(disk).withReadOnly(true))) {
            sequence = reader.find(VISITS, bytes("visit-" + visit)).sequence();
        }
        try (BlockDb db = BlockDb.open(ROOT, options(files))) {
            db.awaitErased(db.erase(VISITS, bytes("visit-" + visit), sequence, "asked", ""));
            for (int other = 0; other < values.size(); other++) {
                if (other != visit) {
                    assertArrayEquals(values.get(other), db.get(VISITS, bytes("visit-" + other)), what);
                }
            }
        }
        for (String name : files.list(ROOT.resolve("ledger"))) {
            String content = new String(files.content(ROOT.resolve("ledger/" + name)), ISO_8859_1);
            assertFalse(content.contains(new String(values.get(visit), 100, 16, ISO_8859_1)), what);
        }
    }

    @Test
    void aFileThatAReadHasFoundWrongIsWrittenAgain() throws Exception {
        byte[] right = disk.content(FRAMES.resolve("3"));
        disk.setContent(FRAMES.resolve("1"), right);
        moved(frame -> new Start(frame.height(), frame.sequence(), frame.offset() + SEGMENT_SIZE))
                .strike(disk, 2, FRAMES);
        assertEquals(2, findings(disk).size());
        try (BlockDb db = BlockDb.open(ROOT, options(disk))) {
            assertFindsEveryBlock(db, 37);
            await("two new files", () -> ledger(db).frameIndexes().unstored() == 0);
        }
        assertEquals(Map.of(), findings(disk));
        assertTrue(coldRead(ROOT, disk) < COLD_READ_MAX);
    }

    @Test
    void damageOfASegmentIsNotBlamedOnItsIndexAndARepairDeletesThatFirst() throws IOException {
        Path backup = Path.of("/backup");
        try (BlockDb db = BlockDb.open(ROOT, options(disk))) {
            db.backup(backup, BackupOptions.DEFAULT, QUIET);
        }
        Start named = Objects.requireNonNull(file(disk, 2).read(false)).frames().get(3);
        // The head, and the sequence in the header of a full frame.
        for (int at : new int[] {5, 104 + 23}) {
            MemoryFileSystem files = disk.processCrashClone();
            Path segment = ROOT.resolve("ledger/0000000002.seg");
            files.corrupt(segment, named.offset() + at, 1);
            Map<String, String> found = findings(files);
            assertEquals(List.of("ledger/0000000002.seg"), List.copyOf(found.keySet()));
            List<String> order = new ArrayList<>();
            files.failWhen((operation, path, number) -> {
                if (operation.mutates()
                        && (path.equals(FRAMES.resolve("2")) || path.toString().contains(".seg"))) {
                    order.add(operation.name());
                }
                return false;
            });
            Repair.repair(ROOT, options(files), found, backup, QUIET);
            assertTrue(order.contains("DELETE") && order.indexOf("DELETE") < order.indexOf("RENAME"), order.toString());
            assertEquals(Map.of(), findings(files));
        }
    }

    @Test
    void neitherABackupNorARestoreTakesAFile() throws IOException {
        Path backup = Path.of("/backup");
        Path restored = Path.of("/restored");
        try (BlockDb db = BlockDb.open(ROOT, options(disk))) {
            db.backup(backup, BackupOptions.DEFAULT, QUIET);
        }
        assertFalse(disk.exists(backup.resolve("index/frames")));
        disk.createDirectories(backup.resolve("index/frames"));
        disk.create(backup.resolve("index/frames/1")).close();
        Restore.restore(backup, restored, options(disk), null, QUIET);
        assertEquals(
                List.of(),
                BlockDb.verify(restored, options(disk), (done, total, count) -> {})
                        .failures());
    }

    @Test
    void aThinSegmentKeepsItsIndex() throws IOException {
        byte[] before = disk.content(FRAMES.resolve("1"));
        try (BlockDb db = BlockDb.open(ROOT, options(disk))) {
            db.retention().eraseAfter(VISITS, Duration.ofHours(1), "");
            time.addAndGet(EngineFixture.DAY);
            assertEquals(values.size(), db.retention().eraseDue());
            assertTrue(disk.size(ROOT.resolve("ledger/0000000001.seg")) < SEGMENT_SIZE / 2);
        }
        assertArrayEquals(before, disk.content(FRAMES.resolve("1")));
        assertEquals(Map.of(), findings(disk));
        try (BlockDb reader = BlockDb.open(ROOT, options(disk).withReadOnly(true))) {
            assertFindsEveryBlock(reader, 37);
        }
    }

    @Test
    void aCrashAtAnyOperationLeavesNoWrongFile() throws IOException {
        deleteFrameIndexes(disk);
        MemoryFileSystem counted = disk.processCrashClone();
        storeAll(counted, 0);
        assertEquals(List.of("1", "2", "3", "LAST"), counted.list(FRAMES));
        for (long n = 1; n <= counted.mutations(); n++) {
            MemoryFileSystem files = disk.processCrashClone();
            files.crashAt(n, random);
            try {
                storeAll(files, 0);
            } catch (IOException injected) {
                assertTrue(files.crashed(), injected.toString());
            }
            for (UnsyncedPolicy policy : UnsyncedPolicy.values()) {
                MemoryFileSystem later = files.crashClone(policy, random);
                storeAll(later, 0);
                for (String name : counted.list(FRAMES)) {
                    Path path = FRAMES.resolve(name);
                    assertArrayEquals(counted.content(path), later.content(path), "crash at " + n + ", " + policy);
                }
            }
        }
    }

    @Test
    void noFileNamesABlockThatACrashCanTakeAway() throws IOException {
        Options options = options(disk).withSegmentSize(8 * SEGMENT_SIZE);
        try (BlockDb db = BlockDb.open(ROOT, options)) {
            long synced = ledger(db).syncedBlocks();
            for (byte[] value : values.subList(0, 300)) {
                db.put(VISITS, bytes("later"), value);
            }
            ledger(db).frameIndexes().storeKnown(synced, 0);
            List<Start> frames = Objects.requireNonNull(
                            file(disk, FrameIndexFile.LAST).read(false))
                    .frames();
            assertTrue(frames.get(frames.size() - 1).height() < synced);
        }
    }

    @Test
    void theFilesLeaveTheReserveFree() throws IOException {
        deleteFrameIndexes(disk);
        disk.setUsableSpace(1 << 20);
        assertThrows(DiskFullException.class, () -> storeAll(disk, 1 << 20));
        assertFalse(disk.exists(FRAMES));
    }
}
