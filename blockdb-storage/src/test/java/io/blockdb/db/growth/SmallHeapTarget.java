package io.blockdb.db.growth;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Cursor;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Options;
import io.blockdb.db.WriteBatch;
import io.blockdb.testing.Directories;
import java.io.IOException;
import java.nio.file.Path;

/**
 * The process that {@link SmallHeapTest} starts. It writes, scans and indexes several times as much data as its heap
 * can hold.
 */
final class SmallHeapTarget {
    static final int ENTRIES = 250_000;
    private static final int BATCH = 1000;
    private static final String VALUE = "a value that the index stores, ".repeat(12);

    private SmallHeapTarget() {}

    /** Argument: the directory. */
    public static void main(String[] arguments) throws IOException {
        Path directory = Path.of(arguments[0]);
        Options options = Options.defaults().withWalSyncIntervalMillis(1000).withCheckpointAtClose(false);
        try (BlockDb db = BlockDb.open(directory, options)) {
            for (int from = 0; from < ENTRIES; from += BATCH) {
                WriteBatch batch = new WriteBatch();
                for (int i = from; i < from + BATCH; i++) {
                    batch.put("key-%09d".formatted(i).getBytes(UTF_8), (VALUE + i).getBytes(UTF_8));
                }
                db.write(batch);
            }
            // A slow reader. It stays at its place while all other data goes through the cache.
            try (Cursor slow = db.cursor(TableName.DEFAULT, KeyRange.all())) {
                slow.next();
                System.out.println("scanned " + scan(db));
                slow.next();
                System.out.println("slow reader at " + new String(slow.key(), UTF_8));
            }
            System.out.println("valid " + db.verify((done, total, blocks) -> {}).valid());
        }
        Directories.delete(directory.resolve("index"));
        try (BlockDb db = BlockDb.open(directory, options)) {
            System.out.println("scanned again " + scan(db));
        }
    }

    private static int scan(BlockDb db) throws IOException {
        int count = 0;
        try (Cursor cursor = db.cursor(TableName.DEFAULT, KeyRange.all())) {
            while (cursor.next()) {
                count++;
            }
        }
        return count;
    }
}
