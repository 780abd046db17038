package io.blockdb.db.growth;

import static io.blockdb.db.EngineAccess.stateOf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Cursor;
import io.blockdb.db.HistoryPage;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Options;
import io.blockdb.db.Snapshot;
import io.blockdb.db.Stats;
import io.blockdb.db.TableInfo;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.fixtures.Quiet;
import io.blockdb.db.rules.TableCatalog;
import io.blockdb.io.Environment;
import io.blockdb.io.MemoryFileSystem;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Costs that must not grow with the size of a database, measured at two sizes: pages read, and bytes allocated. */
class GrowthTest {
    private static final Path DATA = Path.of("/data");
    /** Entries of every new ledger: the level of its rules and its key. */
    private static final int SYSTEM_TABLES = 2;

    private static final TableName TABLE = TableName.of("t");
    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    private static Options options() {
        return Options.defaults()
                .withDiskReserve(0)
                .withMemtableSizeLimit(256 << 10)
                .withSstableSize(16 << 10)
                .withEnvironment(new Environment(
                        new MemoryFileSystem(), () -> 1_700_000_000_000_000L, new Random(1)::nextBytes));
    }

    private static byte[] key(int number) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    }

    @FunctionalInterface
    private interface Reading {
        void read(BlockDb db) throws IOException;
    }

    /** Number of SSTable pages that a read takes, from the cache or not. All memtables are flushed before. */
    private static long pages(BlockDb db, Reading reading) throws IOException {
        new Quiet(db).await();
        Stats before = db.stats();
        reading.read(db);
        Stats after = db.stats();
        return after.pageCache().hits()
                + after.pageCache().misses()
                - before.pageCache().hits()
                - before.pageCache().misses();
    }

    private static void put(BlockDb db, int keys, int rounds) throws IOException {
        for (int round = 0; round < rounds; round++) {
            for (int i = 0; i < keys; i += 500) {
                WriteBatch batch = new WriteBatch();
                for (int j = i; j < Math.min(i + 500, keys); j++) {
                    batch.put(TABLE, key(j), new byte[30]);
                }
                db.write(batch);
            }
        }
    }

    private static long pagesOfHistory(int revisions) throws IOException {
        try (BlockDb db = BlockDb.open(DATA, options())) {
            db.createTable(TABLE, TablePolicy.VERSIONED, false);
            put(db, 1, revisions);
            return pages(db, opened -> {
                HistoryPage page = opened.snapshot().history(TABLE, key(0), 0, 5, 1 << 20);
                assertEquals(5, page.revisions().size());
                assertEquals(page.revisions().get(4).sequence() + 1, page.next());
            });
        }
    }

    @Test
    @Tag("gate")
    void partOfALongHistoryReadsNoMorePages() throws IOException {
        long few = pagesOfHistory(5_000);
        long many = pagesOfHistory(50_000);
        assertTrue(many <= few + 20, "pages for 5,000 revisions: " + few + ", for 50,000: " + many);
    }

    private static long pagesOfFirstKey(int keys) throws IOException {
        try (BlockDb db = BlockDb.open(DATA, options())) {
            db.createTable(TABLE, TablePolicy.VERSIONED, false);
            put(db, keys, 1);
            return pages(db, opened -> {
                try (Cursor cursor = opened.cursor(TABLE, KeyRange.all())) {
                    assertTrue(cursor.first());
                }
            });
        }
    }

    @Test
    @Tag("gate")
    void seekReadsNoMorePagesWithManySstables() throws IOException {
        long few = pagesOfFirstKey(10_000);
        long many = pagesOfFirstKey(100_000);
        assertTrue(many <= few + 20, "pages for 10,000 keys: " + few + ", for 100,000: " + many);
    }

    @Test
    void tablesThatShareAPageAreFoundWithOneRead() throws IOException {
        int tables = 3_000;
        try (BlockDb db = BlockDb.open(DATA, options())) {
            WriteBatch batch = new WriteBatch();
            for (int i = 0; i < tables; i++) {
                batch.put(TableName.of("t" + i), key(0), new byte[1]);
            }
            db.write(batch);
            stateOf(db.engine()).index().freeze(db.engine().head());
            long pages = pages(db, opened -> {
                assertEquals(tables, stateOf(opened.engine()).index().tables().size() - SYSTEM_TABLES);
            });
            assertTrue(pages < tables / 5, "pages to find " + tables + " tables: " + pages);
        }
    }

    private static long pagesByOldSnapshot(int keys) throws IOException {
        try (BlockDb db = BlockDb.open(DATA, options())) {
            db.createTable(TABLE, TablePolicy.VERSIONED, false);
            db.put(TABLE, key(0), new byte[1]);
            Snapshot old = db.snapshot();
            put(db, keys, 1);
            return pages(db, opened -> {
                try (Cursor cursor = old.cursor(TABLE, KeyRange.all())) {
                    assertTrue(cursor.next());
                    assertTrue(!cursor.next());
                    assertTrue(cursor.last());
                }
            });
        }
    }

    @Test
    void scanOfAnOldSnapshotDoesNotSeekForEachNewerKey() throws IOException {
        long pages = pagesByOldSnapshot(20_000);
        assertTrue(pages < 4_000, "pages for 20,000 keys that the snapshot does not see: " + pages);
    }

    /**
     * Bytes that the caller allocates for each value of one batch, when it erases all of them and verifies the result.
     */
    private static long bytesPerErasure(int values) throws IOException {
        try (BlockDb db = BlockDb.open(DATA, options())) {
            db.createTable(TABLE, TablePolicy.VERSIONED, true);
            WriteBatch batch = new WriteBatch();
            for (int i = 0; i < values; i++) {
                batch.put(TABLE, key(i), new byte[30]);
            }
            long first = db.write(batch).sequence();
            long before = THREADS.getCurrentThreadAllocatedBytes();
            for (int i = 0; i < values; i++) {
                db.erase(TABLE, key(i), first + i, "reason", "");
            }
            assertTrue(db.verify((done, total, blocks) -> {}).valid());
            return (THREADS.getCurrentThreadAllocatedBytes() - before) / values;
        }
    }

    @Test
    void erasingDoesNotReadAllValuesOfABatchForEach() throws IOException {
        long few = bytesPerErasure(300);
        long many = bytesPerErasure(3_000);
        assertTrue(many < 3 * few, "bytes to erase each of 300 values: " + few + ", of 3,000: " + many);
    }

    private static long bytesPerTable(int tables) {
        TableCatalog catalog = new TableCatalog();
        long before = THREADS.getCurrentThreadAllocatedBytes();
        for (int i = 0; i < tables; i++) {
            catalog.put(new TableInfo(TableName.of("t" + i), TablePolicy.VERSIONED, false, true));
        }
        return (THREADS.getCurrentThreadAllocatedBytes() - before) / tables;
    }

    @Test
    void aNewTableDoesNotCopyTheOthers() {
        long few = bytesPerTable(500);
        long many = bytesPerTable(5_000);
        assertTrue(many < 3 * few, "bytes for each of 500 tables: " + few + ", of 5,000: " + many);
    }
}
