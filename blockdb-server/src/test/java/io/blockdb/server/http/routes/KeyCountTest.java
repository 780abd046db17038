package io.blockdb.server.http.routes;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Options;
import io.blockdb.db.WriteBatch;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.LocalStore;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.ScanCursor;
import io.blockdb.service.StoreScan;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KeyCountTest {
    @TempDir
    private Path directory;

    private static byte[] key(int number) {
        return "k%04d".formatted(number).getBytes(StandardCharsets.UTF_8);
    }

    private static ScanCursor keys(BlockDb db, KeyRange range) throws IOException {
        return new LocalStore(() -> db)
                .moment(ReadPoint.NOW)
                .scan(StoreScan.of(TableName.DEFAULT, range, EntryDetail.KEY));
    }

    @Test
    void timedOutRequestReturnsACursor() throws IOException {
        try (BlockDb db = BlockDb.open(directory, Options.defaults())) {
            WriteBatch batch = new WriteBatch();
            for (int i = 0; i < 1000; i++) {
                batch.put(key(i), new byte[0]);
            }
            db.write(batch);
            try (ScanCursor cursor = keys(db, KeyRange.all())) {
                KeyCount all = KeyCount.of(cursor, () -> false);
                assertEquals(1000, all.keys());
                assertNull(all.next());
            }
            long sum = 0;
            int requests = 0;
            for (byte[] from = key(0); from != null; requests++) {
                try (ScanCursor cursor = keys(db, KeyRange.between(from, null))) {
                    KeyCount part = KeyCount.of(cursor, () -> true);
                    if (requests == 0) {
                        assertArrayEquals(key(256), part.next());
                    }
                    sum += part.keys();
                    from = part.next();
                }
            }
            assertEquals(1000, sum);
            assertEquals(4, requests);
        }
    }
}
