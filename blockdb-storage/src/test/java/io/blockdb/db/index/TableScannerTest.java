package io.blockdb.db.index;

import static io.blockdb.db.EngineAccess.stateOf;
import static io.blockdb.db.fixtures.ProvedFixture.bytes;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.LedgerPoint;
import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Repair;
import io.blockdb.db.RepairReport;
import io.blockdb.db.VerifyReport;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.fixtures.EngineFixture;
import io.blockdb.db.fixtures.Quiet;
import io.blockdb.db.state.LedgerState;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.LedgerCursor;
import io.blockdb.testing.Sample;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A scan of a table finds all its entries whatever has happened to {@code index/SPANS}, and skips the other tables. */
@Tag("gate")
class TableScannerTest {
    private static final Path SPANS = EngineFixture.ROOT.resolve("index/SPANS");
    private static final TableName RARE = TableName.of("rare");
    private static final TableName BUSY = TableName.of("busy");

    private final Random random = Seed.random();

    private static BlockDb open(MemoryFileSystem files) throws IOException {
        return BlockDb.open(EngineFixture.ROOT, EngineFixture.options(files));
    }

    /** Writes batches that mix tables. Each table is half as frequent as the one before. */
    private void write(BlockDb db, int batches) throws IOException {
        for (int i = 0; i < batches; i++) {
            WriteBatch batch = new WriteBatch();
            for (int left = 1 + random.nextInt(40); left > 0; left--) {
                TableName table = TableName.of("t" + Integer.numberOfTrailingZeros(random.nextInt() | 1 << 10));
                batch.put(table, bytes(Long.toString(random.nextLong())), new byte[random.nextInt(100)]);
            }
            db.write(batch);
        }
    }

    private static List<Long> scan(LedgerState state, TableName table, long from, LedgerPoint goal) throws IOException {
        List<Long> found = new ArrayList<>();
        for (long at = from; at < goal.entries(); ) {
            TableScanner.Part part = state.scanner().read(table, at, goal);
            part.entries().forEach(entry -> found.add(entry.sequence()));
            assertTrue(part.end().entries() > at, "a read makes progress");
            at = part.end().entries();
        }
        return found;
    }

    /** Compares the scans of all tables, whole and in a random range, with the blocks of the ledger. */
    private void assertScansAreWhole(BlockDb db) throws IOException {
        LedgerState state = stateOf(db.engine());
        Map<TableName, List<Long>> expected = new HashMap<>();
        try (LedgerCursor cursor = state.ledger().blocksFrom(Ledger.GENESIS)) {
            for (LedgerBlock block = cursor.next(); block != null; block = cursor.next()) {
                for (int i = 0; i < block.entryCount(); i++) {
                    expected.computeIfAbsent(block.leaf(i).table(), unused -> new ArrayList<>())
                            .add(block.header().firstSequence() + i);
                }
            }
        }
        for (Map.Entry<TableName, List<Long>> table : expected.entrySet()) {
            LedgerPoint goal =
                    state.scanner().pointAt(1 + random.nextLong(state.head().blocks()));
            long from = random.nextLong(goal.entries());
            assertEquals(
                    table.getValue().stream()
                            .filter(sequence -> sequence >= from && sequence < goal.entries())
                            .toList(),
                    scan(state, table.getKey(), from, goal));
            assertEquals(table.getValue(), scan(state, table.getKey(), 0, state.head()));
        }
    }

    @Test
    void aMissingOlderDamagedOrForeignFileChangesNoScan() throws IOException {
        MemoryFileSystem files = new MemoryFileSystem();
        byte[] older;
        try (BlockDb db = open(files)) {
            write(db, 100);
            new Quiet(db).await();
            older = files.content(SPANS);
        }
        MemoryFileSystem fork = files.processCrashClone();
        try (BlockDb db = open(fork)) {
            write(db, 100);
            new Quiet(db).await();
        }
        byte[] foreign = fork.content(SPANS);
        for (int round = 0; round < Sample.size(10, 50); round++) {
            try (BlockDb db = open(files)) {
                if (random.nextBoolean()) {
                    assertScansAreWhole(db);
                }
                write(db, 100);
                new Quiet(db).await();
                assertScansAreWhole(db);
            }
            switch (round % 5) {
                case 0 -> files.setContent(SPANS, foreign);
                case 1 -> files.setContent(SPANS, older);
                case 2 -> files.corrupt(SPANS, random.nextLong(files.size(SPANS)), 1 << random.nextInt(8));
                case 3 -> files.delete(SPANS);
                default -> older = files.content(SPANS);
            }
            try (BlockDb reader = BlockDb.open(
                    EngineFixture.ROOT, EngineFixture.options(files).withReadOnly(true))) {
                assertScansAreWhole(reader);
            }
        }
    }

    @Test
    void aReaderFindsWhatItHasOnlySeenInTheWritersFiles() throws IOException {
        MemoryFileSystem files = new MemoryFileSystem();
        try (BlockDb db = open(files)) {
            write(db, 100);
            try (BlockDb reader = BlockDb.open(
                    EngineFixture.ROOT, EngineFixture.options(files).withReadOnly(true))) {
                for (int batches : List.of(1, 200, 3, 100, 1)) {
                    write(db, batches);
                    new Quiet(db).await();
                    assertTrue(reader.refresh());
                    assertScansAreWhole(reader);
                }
            }
        }
    }

    @Test
    void aCrashAtAnyFileOperationChangesNoScan() throws IOException {
        MemoryFileSystem before = new MemoryFileSystem();
        try (BlockDb db = open(before)) {
            write(db, 60);
        }
        MemoryFileSystem counted = before.processCrashClone();
        try (BlockDb db = open(counted)) {
            write(db, 60);
        }
        for (long place : Sample.places(1, counted.mutations(), 10)) {
            MemoryFileSystem files = before.processCrashClone();
            files.crashAt(place);
            try (BlockDb db = open(files)) {
                write(db, 60);
            } catch (IOException | RuntimeException e) {
                assertTrue(files.crashed(), e::toString);
            }
            try (BlockDb db = open(files.crashClone(MemoryFileSystem.UnsyncedPolicy.DROP_RANDOM, random))) {
                write(db, 20); // They take the sequences of the entries that were lost.
                assertScansAreWhole(db);
            }
        }
    }

    @Test
    void verifyFindsAFileThatIsDamagedOrHidesATableAndRepairRemovesIt() throws IOException {
        MemoryFileSystem files = new MemoryFileSystem();
        try (BlockDb db = open(files)) {
            db.put(RARE, bytes("k"), bytes("v"));
            write(db, 100);
            new Quiet(db).await();
        }
        assertEquals(List.of(), damagedFiles(files));
        byte[] content = files.content(SPANS);
        content[new String(content, ISO_8859_1).indexOf("rare")] = 'c';
        files.setContent(SPANS, content);
        assertEquals(List.of("index/SPANS"), damagedFiles(files));

        CRC32C checksum = new CRC32C();
        checksum.update(content, 0, content.length - Integer.BYTES);
        ByteBuffer.wrap(content).putInt(content.length - Integer.BYTES, (int) checksum.getValue());
        files.setContent(SPANS, content);
        assertEquals(List.of("index/SPANS"), damagedFiles(files));

        RepairReport unused = Repair.repair(
                EngineFixture.ROOT,
                EngineFixture.options(files),
                Map.of("index/SPANS", "hides an entry"),
                null,
                (done, total) -> {});
        assertEquals(List.of(), damagedFiles(files));
        try (BlockDb db = open(files)) {
            assertScansAreWhole(db);
        }
    }

    private static List<String> damagedFiles(MemoryFileSystem files) throws IOException {
        return BlockDb.verify(EngineFixture.ROOT, EngineFixture.options(files), (done, total, blocks) -> {})
                .failures()
                .stream()
                .map(VerifyReport.Failure::file)
                .toList();
    }

    /** The bytes of the ledger that a scan of a table with five entries reads after a restart. */
    private long bytesForRareTable(int otherBatches, boolean fileLost) throws IOException {
        MemoryFileSystem files = new MemoryFileSystem();
        try (BlockDb db = open(files)) {
            for (int i = 0; i < 5; i++) {
                db.put(RARE, bytes("k" + i), bytes("v"));
                for (int number = 0; number < otherBatches; number++) {
                    WriteBatch batch = new WriteBatch();
                    for (int key = 0; key < 100; key++) {
                        batch.put(BUSY, bytes(i + "/" + number + "/" + key), bytes("v"));
                    }
                    db.write(batch);
                }
            }
        }
        if (fileLost) {
            files.delete(SPANS);
        }
        try (BlockDb db = open(files)) {
            LedgerState state = stateOf(db.engine());
            long before = files.segmentBytesReadHere();
            assertEquals(List.of(), scan(state, TableName.of("empty"), 0, state.head()));
            assertEquals(before, files.segmentBytesReadHere());
            assertEquals(5, scan(state, RARE, 0, state.head()).size());
            return files.segmentBytesReadHere() - before;
        }
    }

    @Test
    void aScanReadsNoMoreIfOtherTablesAreTenTimesAsLarge() throws IOException {
        for (boolean fileLost : List.of(false, true)) {
            long few = bytesForRareTable(25, fileLost);
            long many = bytesForRareTable(250, fileLost);
            assertTrue(many <= 2 * few, "bytes beside small tables: " + few + ", beside large ones: " + many);
        }
    }
}
