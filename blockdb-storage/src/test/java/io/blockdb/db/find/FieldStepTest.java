package io.blockdb.db.find;

import static io.blockdb.db.EngineAccess.stateOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Commit;
import io.blockdb.db.Hits;
import io.blockdb.db.Options;
import io.blockdb.db.Query;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.VerifyReport;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.fixtures.Ask;
import io.blockdb.db.fixtures.Workload;
import io.blockdb.db.index.FieldIndex;
import io.blockdb.db.index.FieldIndexUpdate;
import io.blockdb.db.state.LedgerState;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.ledger.Ledger;
import io.blockdb.testing.Sample;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** One block gives an index more entries than fit into its memory. */
class FieldStepTest {
    private static final TableName TABLE = TableName.of("t");
    private static final int KEYS = 8;
    private static final byte[] VALUE = Ask.bytes("{\"a\":" + SearchCostTest.numbers(0, 600) + "}");
    private static final Query FIVE = Query.of(TABLE).where("a = 5").counting();

    private static Options options(MemoryFileSystem files) {
        return Workload.options(files, 1).withSstableSize(1 << 20);
    }

    private static Commit write(BlockDb db, int keys) throws IOException {
        db.createTable(TABLE, TablePolicy.VERSIONED, true);
        WriteBatch batch = new WriteBatch();
        for (int i = 0; i < keys; i++) {
            batch.put(TABLE, Ask.bytes("k" + i), VALUE);
        }
        return db.write(batch);
    }

    private static void index(BlockDb db) throws IOException {
        db.createIndex(TABLE, "i", "a", "");
        db.buildIndexes((done, total) -> {});
    }

    @Test
    @Tag("gate")
    void aCrashInTheMiddleOfABlockLosesNothing() throws IOException {
        Random random = Seed.random();
        long mutations = 0;
        for (int round = 0; round <= Sample.size(4, 40); round++) {
            MemoryFileSystem files = new MemoryFileSystem();
            BlockDb db = BlockDb.open(Workload.ROOT, options(files));
            write(db, KEYS);
            long begin = files.mutations();
            if (round > 0) {
                files.crashAt(1 + random.nextInt((int) mutations));
            }
            try (db) {
                index(db);
                mutations = round == 0 ? files.mutations() - begin : mutations;
            } catch (IOException | RuntimeException e) {
                // The process is dead.
            }
            MemoryFileSystem after = files.crashClone(MemoryFileSystem.UnsyncedPolicy.DROP_RANDOM, random);
            try (BlockDb again = BlockDb.open(Workload.ROOT, options(after))) {
                index(again);
                assertEquals(
                        new Hits(List.of(), KEYS, true, KEYS, "i"),
                        again.snapshot().search(FIVE));
                VerifyReport report = again.verify((done, total, blocks) -> {});
                assertTrue(report.valid(), report::toString);
            }
        }
    }

    @Test
    void anErasureDeletesTheFilesOfAnUnfinishedStep() throws IOException {
        MemoryFileSystem files = new MemoryFileSystem();
        Path root = Path.of("/index");
        List<SortField> fields = SortField.parse("a");
        try (BlockDb db = BlockDb.open(Workload.ROOT, options(files))) {
            Commit batch = write(db, KEYS);
            Ledger ledger = stateOf(db.engine()).ledger();
            try (FieldIndex index =
                    FieldIndex.open(root, options(files), stateOf(db.engine()).index(), ledger, false, false)) {
                try (FieldIndexUpdate step = new FieldIndexUpdate(index, fields, false, done -> {})) {
                    LedgerState state = stateOf(db.engine());
                    assertTrue(step.add(state.scanner().read(TABLE, 0, ledger.head()), state.erasedValues()));
                    assertTrue(files.exists(root.resolve("index/000001.sst")));
                    IndexKeys keys = new IndexKeys(fields, false, done -> {});
                    index.markErased(batch.sequence(), keys.of(Ask.bytes("k0"), batch.sequence(), VALUE));
                    assertFalse(index.rewriteNextMarked());
                    assertFalse(files.exists(root.resolve("index/000001.sst")));
                    step.finish(db.engine().pointAt(batch.height() + 1));
                }
                assertEquals(0, index.reached().entries(), "the step must be repeated");
                assertEquals(List.of("MANIFEST"), files.list(root.resolve("index")));
            }
        }
    }

    @Test
    void aReaderWithoutMemoryForTheIndexReadsTheTable() throws IOException {
        MemoryFileSystem files = new MemoryFileSystem();
        Options small = options(files).withMemtableSizeLimit(256 << 10);
        long sequence;
        try (BlockDb db = BlockDb.open(Workload.ROOT, small)) {
            write(db, 60);
            sequence = db.createIndex(TABLE, "i", "a", "").sequence();
        }
        FieldIndex.delete(files, Workload.ROOT.resolve("index/" + sequence));
        try (BlockDb reader = BlockDb.open(Workload.ROOT, small.withReadOnly(true))) {
            assertEquals(0, reader.indexes().get(0).indexed());
            assertEquals(
                    new Hits(List.of(), 60, true, 60, null), reader.snapshot().search(FIVE));
        }
    }
}
