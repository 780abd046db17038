package io.blockdb.db.index;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.BlockInfo;
import io.blockdb.db.Options;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.fixtures.Quiet;
import io.blockdb.db.fixtures.Workload;
import io.blockdb.io.MemoryFileSystem;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a read of one record takes from the files. */
@Tag("gate")
class PointReadCostTest {
    private static final TableName TABLE = TableName.of("events");

    private final MemoryFileSystem files = new MemoryFileSystem();
    private final Options options =
            Options.defaults().withEnvironment(Workload.options(files, 1).environment());

    private static byte[] key(int number) {
        return Integer.toString(10_000 + number).getBytes(UTF_8);
    }

    @Test
    void aBlockWithOneAuthorIsReadOnce() throws IOException {
        try (BlockDb db = BlockDb.open(Workload.ROOT, options)) {
            WriteBatch batch = new WriteBatch().author("ann");
            for (int i = 0; i < 300; i++) {
                batch.put(TABLE, key(i), key(i));
            }
            db.write(batch);
            db.write(new WriteBatch().author("bob").put(TABLE, key(300), key(300)));
            long first = db.find(TABLE, key(0)).sequence();
            BlockInfo block = db.blockOf(first + 150);

            long before = files.segmentBytesReadHere();
            for (int i = 0; i < 300; i++) {
                assertEquals("ann", db.authorOf(first + i));
                assertEquals(block, db.blockOf(first + i));
            }
            assertEquals(before, files.segmentBytesReadHere());
            assertEquals("bob", db.authorOf(first + 300));
        }
    }

    @Test
    void aHistoryReadsNoPageOfAFileWithoutItsKey() throws IOException {
        try (BlockDb db = BlockDb.open(
                Workload.ROOT, options.withMemtableSizeLimit(16 << 10).withCompactionThreshold(100))) {
            db.createTable(TABLE, TablePolicy.VERSIONED, false);
            for (int file = 0; file < 8; file++) {
                WriteBatch batch = new WriteBatch();
                for (int i = 0; i < 100; i++) {
                    batch.put(TABLE, key(4 * i + file % 4), new byte[300]);
                }
                db.write(batch);
            }
            new Quiet(db).await();
        }
        try (BlockDb db = BlockDb.open(Workload.ROOT, options.withReadOnly(true))) {
            assertEquals(2, db.history(TABLE, key(40)).size());
            long before = db.stats().pageCache().misses();
            assertEquals(2, db.history(TABLE, key(201)).size());
            long pages = db.stats().pageCache().misses() - before;
            assertTrue(pages >= 2 && pages < 8, () -> pages + " pages of 8 files");
        }
    }
}
