package io.blockdb.db.state;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.TableSize;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.fixtures.Quiet;
import io.blockdb.db.fixtures.Workload;
import io.blockdb.io.MemoryFileSystem;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
@Tag("gate")
class TableSizeTest {
    private static final TableName SMALL = TableName.of("a small one");
    private static final TableName LARGE = TableName.of("large");
    private static final TableName OTHER = TableName.of("other");

    private final MemoryFileSystem disk = new MemoryFileSystem();

    @Test
    void smallTablesAreCountedAndLargeOnesEstimated() throws IOException {
        Options options = Workload.options(disk, 5).withMemtableSizeLimit(1 << 20);
        try (BlockDb db = BlockDb.open(Workload.ROOT, options)) {
            db.createTable(SMALL, TablePolicy.VERSIONED, false);
            for (int i = 0; i < 7; i++) {
                db.put(SMALL, "k".getBytes(UTF_8), new byte[] {(byte) i});
            }
            db.delete(SMALL, "k".getBytes(UTF_8));
            assertEquals(new TableSize(8, false), TableSize.of(db, SMALL));
            for (int i = 0; i < 40; i++) {
                WriteBatch batch = new WriteBatch();
                for (int n = 0; n < 1000; n++) {
                    byte[] key = "key %05d".formatted(i * 1000 + n).getBytes(UTF_8);
                    batch.put(LARGE, key, new byte[40]).put(OTHER, key, new byte[40]);
                }
                db.write(batch);
            }
            new Quiet(db).await();
            assertTrue(db.stats().sstables() > 0);
            assertEquals(new TableSize(8, false), TableSize.of(db, SMALL));
            assertEquals(new TableSize(0, false), TableSize.of(db, TableName.of("none")));
            for (TableName table : new TableName[] {LARGE, OTHER}) {
                TableSize size = TableSize.of(db, table);
                long off = Math.abs(40_000 - size.entries());
                assertTrue(off <= (size.estimated() ? 4000 : 0), size::toString);
            }
        }
    }
}
