package io.blockdb.db.verify;

import static io.blockdb.db.fixtures.ProvedFixture.TITLES;
import static io.blockdb.db.fixtures.ProvedFixture.bytes;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.VerifyProgress;
import io.blockdb.db.VerifyReport;
import io.blockdb.db.VerifyScope;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.fixtures.EngineFixture;
import io.blockdb.db.fixtures.ProvedFixture;
import io.blockdb.db.fixtures.Quiet;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.io.MemoryFileSystem.Operation;
import io.blockdb.ledger.DiskFullException;
import io.blockdb.proof.StateQuestion;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What verify reads of the ledger, and what its temporary files take of the disk. */
@Tag("gate")
class VerifyBoundsTest {
    private static final Path ROOT = EngineFixture.ROOT;
    private static final VerifyProgress QUIET = (done, total, blocks) -> {};
    private static final long MARGIN = 64 << 20;
    private static final String SECRET = "a value that is erased later";

    private final MemoryFileSystem files = new MemoryFileSystem();

    /** Counts the bytes that are read while 6,000 values of some proved and indexed tables are verified. */
    private static long bytesRead(int tenants) throws IOException {
        MemoryFileSystem disk = new MemoryFileSystem();
        try (BlockDb db = ProvedFixture.open(disk)) {
            List<TableName> tables = IntStream.range(0, tenants)
                    .mapToObj(i -> TableName.of("tenant" + i))
                    .toList();
            for (TableName table : tables) {
                db.createTable(table, TablePolicy.VERSIONED, false);
                db.createIndex(table, "pages", "page", "");
                db.provedTables().set(table, true, "");
            }
            for (int first = 0; first < 6000; first += 100) {
                WriteBatch batch = new WriteBatch();
                for (int i = first; i < first + 100; i++) {
                    batch.put(tables.get(i % tenants), bytes("k" + i), bytes("{\"page\":" + i + "}" + " ".repeat(500)));
                }
                db.write(batch);
            }
            db.buildIndexes((done, total) -> {});
            for (TableName table : tables) {
                db.provedTables().prove(StateQuestion.prefix(table, bytes("k1")), 1);
            }
        }
        disk.bytesRead.set(0);
        VerifyReport report = BlockDb.verify(ROOT, EngineFixture.options(disk), QUIET);
        assertTrue(report.valid(), report::toString);
        disk.assertNoOpenFiles();
        return disk.bytesRead.get();
    }

    @Test
    void theLedgerIsNotReadForEachTable() throws IOException {
        long few = bytesRead(2);
        long many = bytesRead(40);
        assertTrue(many < 2 * few, "bytes for 2 tables: " + few + ", for 40: " + many);
    }

    /** A proved table whose runs need files. */
    private BlockDb withLargeTable() throws IOException {
        BlockDb db = ProvedFixture.open(files);
        db.createTable(TITLES, TablePolicy.VERSIONED, true);
        db.provedTables().set(TITLES, true, "");
        db.put(TITLES, bytes("secret"), bytes(SECRET));
        ProvedFixture.fill(db, 0, 3000);
        db.provedTables().prove(StateQuestion.prefix(TITLES, bytes("k1")), 1);
        new Quiet(db).await();
        return db;
    }

    private static List<String> temporary(MemoryFileSystem disk) {
        return disk.snapshot().keySet().stream()
                .filter(name -> name.contains("blockdb-verify-"))
                .toList();
    }

    /** The directories in which a verification makes its temporary one. */
    private Set<Path> placesUsed(BlockDb db, VerifyScope scope) throws IOException {
        Set<Path> places = new HashSet<>();
        files.failWhen((operation, path, number) -> {
            if (operation == Operation.CREATE && path.toString().contains("blockdb-verify-")) {
                places.add(path.resolve("../../..").normalize());
            }
            return false;
        });
        assertTrue(db.verify(scope, QUIET).valid());
        assertEquals(List.of(), temporary(files));
        return places;
    }

    @Test
    void aWriterUsesItsDirectoryAndAReaderDoesNot() throws IOException {
        Path other = ROOT.resolveSibling("large-disk");
        try (BlockDb db = withLargeTable()) {
            assertEquals(Set.of(ROOT.resolve("index")), placesUsed(db, VerifyScope.ALL));
            assertEquals(Set.of(other), placesUsed(db, VerifyScope.ALL.withTempDirectory(other)));
        }
        try (BlockDb db = BlockDb.open(ROOT, EngineFixture.options(files).withReadOnly(true))) {
            assertEquals(Set.of(Path.of(System.getProperty("java.io.tmpdir"))), placesUsed(db, VerifyScope.ALL));
            assertEquals(Set.of(other), placesUsed(db, VerifyScope.ALL.withTempDirectory(other)));
        }
    }

    @Test
    void verifyStopsBeforeItTakesTheRoomOfWrites() throws IOException {
        try (BlockDb db = withLargeTable()) {
            VerifyScope scope = VerifyScope.ALL.withKeptFree(100 << 20);
            files.setUsableSpace((100 << 20) + MARGIN + 10_000);
            DiskFullException stopped = assertThrows(DiskFullException.class, () -> db.verify(scope, QUIET));
            assertTrue(stopped.getMessage().contains("--temp-dir"), stopped::getMessage);
            assertEquals(List.of(), temporary(files));
            db.put(TITLES, bytes("more"), bytes("v"));
            files.setUsableSpace((101 << 20) + MARGIN);
            assertTrue(db.verify(scope, QUIET).valid());
        }
    }

    @Test
    void verifyStopsIfWritesFillTheDiskDuringAMerge() throws IOException {
        try (BlockDb db = withLargeTable()) {
            for (int first = 3000; first < 40_000; first += 10_000) {
                ProvedFixture.fill(db, first, first + 10_000);
            }
            db.provedTables().prove(StateQuestion.prefix(TITLES, bytes("k1")), 1);
            new Quiet(db).await();
            Set<Path> written = new HashSet<>();
            files.failWhen((operation, path, number) -> {
                if (!path.toString().contains("blockdb-verify-")) {
                    return false;
                }
                if (operation == Operation.WRITE && sizeOf(path) > 500_000) {
                    written.add(path);
                    files.setUsableSpace(MARGIN);
                }
                assertFalse(operation == Operation.SYNC && written.contains(path), "the large run was finished");
                return false;
            });
            assertThrows(DiskFullException.class, () -> db.verify(QUIET));
            assertEquals(List.of(), temporary(files));
        }
    }

    private int sizeOf(Path file) {
        try {
            return files.content(file).length;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void temporaryFilesHaveNoValuesAndDoNotOutliveACrash() throws IOException {
        List<MemoryFileSystem> crashes = new ArrayList<>();
        try (BlockDb db = withLargeTable()) {
            files.failWhen((operation, path, number) -> {
                if (operation.mutates()
                        && operation != Operation.WRITE
                        && path.toString().contains("blockdb-verify-")) {
                    crashes.add(files.processCrashClone());
                }
                return false;
            });
            assertTrue(db.verify(QUIET).valid());
        }
        assertTrue(
                crashes.stream().flatMap(crash -> temporary(crash).stream()).anyMatch(name -> name.endsWith(".run")));
        for (MemoryFileSystem crash : crashes) {
            for (String name : temporary(crash)) {
                assertFalse(name.endsWith(".run") && new String(crash.content(Path.of(name)), UTF_8).contains(SECRET));
            }
            ProvedFixture.open(crash).close();
            assertEquals(List.of(), temporary(crash));
        }
    }
}
