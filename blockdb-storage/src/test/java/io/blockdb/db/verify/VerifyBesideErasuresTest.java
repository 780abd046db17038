package io.blockdb.db.verify;

import static io.blockdb.db.fixtures.ProvedFixture.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.VerifyReport;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.fixtures.EngineFixture;
import io.blockdb.io.Environment;
import io.blockdb.io.MemoryFileSystem;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Retention erases all the time. Verify must still check the indexes of fields, and still find a wrong one. */
class VerifyBesideErasuresTest {
    private static final TableName VISITS = TableName.of("visits");

    private final MemoryFileSystem files = new MemoryFileSystem();
    private final Thread verifying = Thread.currentThread();
    private Path first;
    private Path second;
    private long oldest;
    private int erased;

    /** Set while each comparison of an index erases the oldest value. */
    private BlockDb erasing;

    /** An index gets a random key before it is read. So this erases after the first index was read, and before the ledger is. */
    private Options options() {
        Options options = EngineFixture.options(files);
        Environment usual = options.environment();
        return options.withEnvironment(new Environment(files, usual.clock(), target -> {
            usual.randomness().fill(target);
            if (Thread.currentThread().equals(verifying) && erasing != null) {
                eraseOldest();
            }
        }));
    }

    private void eraseOldest() {
        BlockDb db = erasing;
        erasing = null;
        try {
            db.awaitErased(db.erase(VISITS, bytes("k" + erased), oldest + erased, "old", ""));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        erased++;
        erasing = db;
    }

    @BeforeEach
    void write() throws IOException {
        try (BlockDb db = BlockDb.open(EngineFixture.ROOT, options())) {
            db.createTable(VISITS, TablePolicy.VERSIONED, true);
            first = EngineFixture.ROOT.resolve(
                    "index/" + db.createIndex(VISITS, "a", "a", "").sequence());
            second = EngineFixture.ROOT.resolve(
                    "index/" + db.createIndex(VISITS, "b", "b", "").sequence());
            WriteBatch batch = new WriteBatch();
            for (int i = 0; i < 1000; i++) {
                batch.put(VISITS, bytes("k" + i), bytes("{\"a\":" + i + ",\"b\":" + -i + "}"));
            }
            oldest = db.write(batch).sequence();
            db.buildIndexes((done, total) -> {});
        }
    }

    private VerifyReport verifyWhileErasing() throws IOException {
        try (BlockDb db = BlockDb.open(EngineFixture.ROOT, options())) {
            erasing = db;
            VerifyReport report = db.verify((done, total, blocks) -> {});
            erasing = null;
            return report;
        }
    }

    private static List<String> unchecked(VerifyReport report) {
        return report.notes().stream()
                .filter(note -> note.contains("not checked"))
                .toList();
    }

    /** Only the last index of an attempt is read after all its erasures. So there are more indexes than attempts. */
    @Test
    void soundIndexesAreChecked() throws IOException {
        try (BlockDb db = BlockDb.open(EngineFixture.ROOT, options())) {
            for (int i = 0; i < 10; i++) {
                db.createIndex(VISITS, "more" + i, "a", "");
            }
            db.buildIndexes((done, total) -> {});
        }

        VerifyReport report = verifyWhileErasing();

        assertEquals(List.of(), report.failures());
        assertEquals(List.of(), unchecked(report));
        assertTrue(erased > 12, "an index was compared a second time, after " + erased + " erasures");
    }

    /** Each erasure replaces the files that the reader has just opened. */
    @Test
    void anIndexThatCannotBeCheckedIsNoSuccess() throws IOException {
        try (BlockDb db = BlockDb.open(EngineFixture.ROOT, options())) {
            erasing = db;
            IOException failure = assertThrows(
                    IOException.class,
                    () -> BlockDb.verify(EngineFixture.ROOT, options(), (done, total, blocks) -> {}));
            erasing = null;

            assertTrue(failure.getMessage().contains("of table visits was not checked"), failure::toString);
            assertTrue(db.verify((done, total, blocks) -> {}).valid());
        }
    }

    @Test
    void aWrongIndexIsFound() throws IOException {
        Path swapped = first.resolveSibling("swapped");
        files.move(first, swapped);
        files.move(second, first);
        files.move(swapped, second);

        VerifyReport report = verifyWhileErasing();

        assertEquals(2, report.failures().size(), report::toString);
        assertEquals(List.of(), unchecked(report));
    }
}
