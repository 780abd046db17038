package io.blockdb.db.commit;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Cursor;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Snapshot;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.fixtures.Workload;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Values that are only in the ledger. Large batches compress them on two threads, and long scans read them ahead. */
class LargeValuesTest {
    private static final TableName TABLE = Workload.USERS;
    private static final int KEYS = 600;

    private final Random random = Seed.random();
    private final MemoryFileSystem disk = new MemoryFileSystem();
    private final TreeMap<Integer, byte[]> model = new TreeMap<>();

    private static BlockDb open(MemoryFileSystem files, long segmentSize) throws IOException {
        BlockDb db = BlockDb.open(
                Workload.ROOT,
                Workload.options(files, 1)
                        .withSegmentSize(segmentSize)
                        .withInlineValueLimit(100)
                        .withMemtableSizeLimit(segmentSize / 8));
        db.createTable(TABLE, TablePolicy.VERSIONED, false);
        return db;
    }

    private static byte[] key(int number) {
        return ByteBuffer.allocate(4).putInt(number).array();
    }

    /** Writes 200 changes as one batch. The first half of each value can be compressed. */
    private void change(BlockDb db) throws IOException {
        WriteBatch batch = new WriteBatch();
        for (int number : random.ints(0, KEYS).distinct().limit(200).toArray()) {
            if (random.nextInt(8) == 0 && model.remove(number) != null) {
                batch.delete(TABLE, key(number));
                continue;
            }
            byte[] value = new byte[new int[] {10, 200, 1000, 1500, 5000}[random.nextInt(5)]];
            random.nextBytes(value);
            Arrays.fill(value, 0, random.nextInt(2) * value.length / 2, (byte) 0);
            model.put(number, value);
            batch.put(TABLE, key(number), value);
        }
        db.write(batch);
    }

    private void scan(Cursor cursor, Map<Integer, byte[]> expected) throws IOException {
        for (Map.Entry<Integer, byte[]> entry : expected.entrySet()) {
            assertTrue(cursor.next());
            switch (random.nextInt(100)) {
                case 0 -> assertTrue(cursor.seek(key(entry.getKey())));
                case 1 -> assertArrayEquals(entry.getValue(), cursor.value());
                default -> {}
            }
            assertArrayEquals(key(entry.getKey()), cursor.key());
            assertArrayEquals(
                    entry.getValue(),
                    random.nextBoolean() ? cursor.value() : cursor.revision().value());
        }
        assertFalse(cursor.next());
    }

    @Test
    void scansShowTheValuesOfTheirSnapshot() throws IOException {
        try (BlockDb db = open(disk, 512 << 10)) {
            for (int round = 0; round < 8; round++) {
                Snapshot before = db.snapshot();
                Map<Integer, byte[]> old = new TreeMap<>(model.subMap(50, 500));
                change(db);
                try (Cursor all = db.cursor(TABLE, KeyRange.all());
                        Cursor past = before.cursor(TABLE, new KeyRange(key(50), key(500)))) {
                    scan(all, model);
                    scan(past, old);
                }
            }
            assertTrue(db.verify((done, total, blocks) -> {}).valid());
        }
        disk.assertNoOpenFiles();
    }

    /** Writes 3 MB, and flips a bit in the value of a key in the first of them. */
    private void writeAndDamage(BlockDb db, int damaged) throws IOException {
        for (int number = 0; number < 3000; number++) {
            byte[] value = new byte[1000];
            random.nextBytes(value);
            model.put(number, value);
            db.put(TABLE, key(number), value);
        }
        Path ledger = Workload.ROOT.resolve("ledger");
        Path segment = ledger.resolve(disk.list(ledger).get(0));
        byte[] content = disk.content(segment);
        int at = 0;
        while (!Arrays.equals(content, at, at + 1000, model.get(damaged), 0, 1000)) {
            at++;
        }
        disk.corrupt(segment, at, 1);
    }

    @Test
    void damageFailsItsOwnValueOnlyAndTheOpenAfterACrash() throws IOException {
        int damaged = 500 + random.nextInt(16);
        try (BlockDb db = open(disk, 64 << 20)) {
            writeAndDamage(db, damaged);
            try (Cursor cursor = db.cursor(TABLE, KeyRange.all())) {
                for (int number = 0; cursor.next(); number++) {
                    if (number == damaged) {
                        assertThrows(CorruptionException.class, cursor::value);
                    } else {
                        assertArrayEquals(model.get(number), cursor.value());
                    }
                }
            }
            MemoryFileSystem crashed = disk.processCrashClone();
            CorruptionException e = assertThrows(CorruptionException.class, () -> open(crashed, 64 << 20));
            assertTrue(e.reason().contains("value"), e::toString);
            assertEquals(0, crashed.openFiles());
        }
    }
}
