package io.blockdb.db.index;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Cursor;
import io.blockdb.db.KeyRange;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.fixtures.Workload;
import io.blockdb.io.MemoryFileSystem;
import java.io.IOException;
import java.util.Arrays;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How many values a scan asks the disk for in advance, when the ledger is larger than the memory. */
class ScanBeyondMemoryTest {
    private static final TableName TABLE = TableName.of("documents");

    private final MemoryFileSystem files = new MemoryFileSystem();

    private static byte[] key(int number) {
        return Integer.toString(10_000 + number).getBytes(UTF_8);
    }

    private static byte[] value(int number) {
        return Arrays.copyOf(key(number), 500);
    }

    /** Reads values from the first key on, and returns how many were asked for in advance. */
    private long scan(BlockDb db, int length) throws IOException {
        long before = files.prefetches.get();
        try (Cursor cursor = db.cursor(TABLE, KeyRange.all())) {
            for (int i = 0; i < length; i++) {
                assertTrue(cursor.next());
                assertArrayEquals(value(i), cursor.revision().value());
            }
        }
        return files.prefetches.get() - before;
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("posix")
    void aScanPrefetchesAccordingToTheLengthOfThePreviousScan(boolean erasable) throws IOException {
        files.setCacheBytesMax(1);
        try (BlockDb db = BlockDb.open(
                Workload.ROOT,
                Workload.options(files, 1).withSegmentSize(64 << 10).withOpenSegmentsMax(8))) {
            db.createTable(TABLE, TablePolicy.VERSIONED, erasable);
            for (int i = 0; i < 400; i++) {
                db.put(TABLE, key(i), value(i));
            }
            for (int i = 0; i < 400; i++) {
                db.get(TABLE, key(i));
            }
            long asked = files.prefetches.get();
            assertEquals(db.stats().ledgerSegments(), asked, "gets ask only for each header");

            assertEquals(2 + 4 + 8, scan(db, 10));
            assertEquals(10, scan(db, 10));
            assertEquals(10 + 10 + 16 + 16, scan(db, 50));
            assertEquals(16, scan(db, 1));
            assertEquals(0, scan(db, 1));
        }
        files.assertNoOpenFiles();
    }
}
