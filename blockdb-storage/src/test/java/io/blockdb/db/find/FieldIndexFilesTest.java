package io.blockdb.db.find;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Commit;
import io.blockdb.db.Hits;
import io.blockdb.db.Options;
import io.blockdb.db.Query;
import io.blockdb.db.Repair;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.VerifyReport;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.fixtures.Ask;
import io.blockdb.db.fixtures.Workload;
import io.blockdb.io.Environment;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The files of indexes: after crashes, after erasures, and when they are damaged. */
@Tag("gate")
class FieldIndexFilesTest {
    private static final TableName PEOPLE = TableName.of("people");
    private static final int ENTRIES = 400;
    private static final int CRASHES = 30;

    private final Random random = Seed.random();

    private static BlockDb open(MemoryFileSystem files) throws IOException {
        return BlockDb.open(Workload.ROOT, options(files));
    }

    private static Options options(MemoryFileSystem files) {
        return Workload.options(files, 1).withMemtableSizeLimit(4 << 10);
    }

    private static void write(BlockDb db) throws IOException {
        db.createTable(PEOPLE, TablePolicy.VERSIONED, true);
        for (int i = 0; i < ENTRIES; i += 20) {
            WriteBatch batch = new WriteBatch();
            for (int j = i; j < i + 20; j++) {
                batch.put(
                        PEOPLE,
                        ("p" + j).getBytes(UTF_8),
                        "{\"name\":\"name-%d\"}".formatted(j % 10).getBytes(UTF_8));
            }
            db.write(batch);
        }
    }

    private static void index(BlockDb db) throws IOException {
        db.createIndex(PEOPLE, "by_name", "name", "");
        db.buildIndexes((done, total) -> {});
    }

    private static Hits find(BlockDb db, String name) throws IOException {
        return db.snapshot().search(Query.of(PEOPLE).where("name = '" + name + "'"));
    }

    @Test
    void aCrashWhileAnIndexIsBuiltLosesNothing() throws IOException {
        MemoryFileSystem whole = new MemoryFileSystem();
        long begin;
        try (BlockDb db = open(whole)) {
            write(db);
            begin = whole.mutations();
            index(db);
        }
        long mutations = whole.mutations() - begin;
        for (int i = 0; i < CRASHES; i++) {
            MemoryFileSystem files = new MemoryFileSystem();
            BlockDb db = open(files);
            write(db);
            files.crashAt(1 + random.nextInt((int) mutations));
            try (db) {
                index(db);
            } catch (IOException | RuntimeException e) {
                // The process is dead.
            }
            MemoryFileSystem after = files.crashClone(MemoryFileSystem.UnsyncedPolicy.DROP_RANDOM, random);
            try (BlockDb again = open(after)) {
                index(again);
                assertEquals(ENTRIES / 10, find(again, "name-3").count());
                assertEquals("by_name", find(again, "name-3").index());
                VerifyReport report = again.verify((done, total, blocks) -> {});
                assertTrue(report.valid(), report::toString);
            }
        }
    }

    private static List<String> filesWith(MemoryFileSystem files, Path directory, String text) throws IOException {
        List<String> found = new ArrayList<>();
        for (String name : files.list(directory)) {
            Path path = directory.resolve(name);
            if (files.isDirectory(path)) {
                found.addAll(filesWith(files, path, text));
            } else if (new String(files.content(path), ISO_8859_1).contains(text)) {
                found.add(path.toString());
            }
        }
        return found;
    }

    @Test
    void anErasedValueIsInNoFile() throws IOException {
        MemoryFileSystem files = new MemoryFileSystem();
        String secret = "Zq7-unmistakable-Wx9";
        Commit written;
        try (BlockDb db = open(files)) {
            db.createTable(PEOPLE, TablePolicy.VERSIONED, true);
            written = db.put(
                    PEOPLE,
                    "x".getBytes(UTF_8),
                    "{\"name\":\"%s\"}".formatted(secret).getBytes(UTF_8));
            write(db);
            index(db);
            assertEquals(1, find(db, secret).count());
        }
        assertTrue(filesWith(files, Workload.ROOT, secret).size() > 1, "the test cannot see the value in the index");
        try (BlockDb db = open(files)) {
            Commit erasure = db.erase(PEOPLE, "x".getBytes(UTF_8), written.sequence(), "", "");
            db.awaitErased(erasure);
            // A copy, because background work renames files meanwhile.
            MemoryFileSystem now = files.crashClone(MemoryFileSystem.UnsyncedPolicy.DROP_NONE, random);
            assertEquals(List.of(), filesWith(now, Workload.ROOT, secret));
            assertEquals(0, find(db, secret).count());
        }
        assertEquals(List.of(), filesWith(files, Workload.ROOT, secret));
    }

    @Test
    void aSearchContinuesWhereTheIndexIsBehind() throws IOException {
        MemoryFileSystem files = new MemoryFileSystem();
        Query query = Query.of(PEOPLE).where("name = 'name-3'");
        byte[] position;
        long sequence;
        try (BlockDb db = open(files)) {
            write(db);
            index(db);
            position = db.snapshot().search(query).hits().get(0).position();
            sequence = db.indexes().get(0).sequence();
        }
        files.delete(someFile(files, sequence));
        try (BlockDb db = BlockDb.open(Workload.ROOT, options(files).withReadOnly(true))) {
            assertEquals(
                    ENTRIES / 10 - 1,
                    db.snapshot().search(query.after(position)).count());
        }
    }

    @Test
    void aReaderGoesOnWhenTheWriterReplacesTheFiles() throws IOException {
        MemoryFileSystem files = new MemoryFileSystem();
        try (BlockDb db = open(files)) {
            write(db);
            index(db);
            try (BlockDb searching = BlockDb.open(Workload.ROOT, options(files).withReadOnly(true));
                    BlockDb verifying =
                            BlockDb.open(Workload.ROOT, options(files).withReadOnly(true))) {
                assertEquals(searching.indexes(), verifying.indexes());
                Hits.Hit hit = find(db, "name-4").hits().get(0);
                db.awaitErased(db.erase(PEOPLE, hit.key(), hit.sequence(), "", ""));
                write(db);
                index(db);
                assertEquals("by_name", find(searching, "name-3").index());
                assertEquals(ENTRIES / 10, find(searching, "name-3").count());
                VerifyReport report = verifying.verify((done, total, blocks) -> {});
                assertTrue(report.valid(), report::toString);
            }
        }
    }

    @Test
    void aCrashThatUndoesAnErasureLeavesTheValueInTheIndex() throws IOException {
        for (int step = 1; step <= CRASHES; step++) {
            MemoryFileSystem files = new MemoryFileSystem();
            byte[] key = "x".getBytes(UTF_8);
            BlockDb db = BlockDb.open(Workload.ROOT, options(files).withWalSyncIntervalMillis(60_000));
            db.createTable(PEOPLE, TablePolicy.VERSIONED, true);
            Commit put = db.put(PEOPLE, key, "{\"name\":\"x\"}".getBytes(UTF_8));
            index(db);
            files.crashAt(step);
            try (db) {
                db.awaitErased(db.erase(PEOPLE, key, put.sequence(), "", ""));
            } catch (IOException | RuntimeException e) {
                // The process is dead.
            }
            try (BlockDb again = open(files.crashClone(MemoryFileSystem.UnsyncedPolicy.DROP_ALL, random))) {
                assertEquals(
                        again.engine().hasErasures() ? 0 : 1, find(again, "x").count(), "step " + step);
            }
        }
    }

    /** So many entries go into several files at once, past the memtable. */
    @Test
    @Tag("full")
    void aLargeTableIsIndexedInFiles() throws IOException {
        Environment memory = options(new MemoryFileSystem()).environment();
        try (BlockDb db = BlockDb.open(
                Workload.ROOT, Options.defaults().withEnvironment(memory).withDiskReserve(0))) {
            for (int from = 0; from < 60_000; from += 1000) {
                WriteBatch batch = new WriteBatch();
                for (int i = from; i < from + 1000; i++) {
                    batch.put(PEOPLE, Ask.bytes("p" + i), Ask.bytes("{\"name\":[1,2,3,4,5,6,7,\"n" + i % 100 + "\"]}"));
                }
                db.write(batch);
            }
            index(db);
            assertEquals(600, find(db, "n7").count());
            assertTrue(db.verify((done, total, blocks) -> {}).valid());
        }
    }

    private static Path someFile(MemoryFileSystem files, long sequence) throws IOException {
        Path directory =
                Workload.ROOT.resolve("index").resolve(Long.toString(sequence)).resolve("index");
        for (String name : files.list(directory)) {
            if (name.endsWith(".sst")) {
                return directory.resolve(name);
            }
        }
        throw new AssertionError("the index has no files");
    }

    @Test
    void aDamagedIndexIsReportedAndBuiltAgain() throws IOException {
        MemoryFileSystem files = new MemoryFileSystem();
        long sequence;
        try (BlockDb db = open(files)) {
            write(db);
            index(db);
            sequence = db.indexes().get(0).sequence();
        }
        Path file = someFile(files, sequence);
        files.corrupt(file, files.size(file) / 3, 64);
        VerifyReport damaged = BlockDb.verify(Workload.ROOT, options(files), (done, total, blocks) -> {});
        assertEquals(1, damaged.failures().size(), damaged::toString);
        Map<String, String> findings = new LinkedHashMap<>();
        damaged.failures().forEach(failure -> findings.put(failure.file(), failure.reason()));
        assertTrue(Repair.repair(Workload.ROOT, options(files), findings, null, (done, total) -> {})
                .repaired());
        assertTrue(BlockDb.verify(Workload.ROOT, options(files), (done, total, blocks) -> {})
                .valid());
        try (BlockDb db = open(files)) {
            db.buildIndexes((done, total) -> {});
            assertEquals(ENTRIES / 10, find(db, "name-3").count());
            assertEquals("by_name", find(db, "name-3").index());
        }
    }

    /** Without a repair, a search that meets the damage builds the index again. */
    @Test
    void aSearchSurvivesADamagedIndex() throws IOException {
        MemoryFileSystem files = new MemoryFileSystem();
        long sequence;
        try (BlockDb db = open(files)) {
            write(db);
            index(db);
            sequence = db.indexes().get(0).sequence();
        }
        Path file = someFile(files, sequence);
        for (int i = 0; i < files.size(file); i += 16) {
            files.corrupt(file, i, 64);
        }
        try (BlockDb db = open(files)) {
            Hits first = find(db, "name-3");
            assertEquals(ENTRIES / 10, first.count());
            assertEquals("by_name", first.index());
            assertTrue(db.verify((done, total, blocks) -> {}).valid());
        }
    }
}
