package io.blockdb.db.index;

import static io.blockdb.db.EngineAccess.stateOf;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.EntryCursor;
import io.blockdb.base.MergingCursor;
import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.fixtures.Quiet;
import io.blockdb.io.Environment;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.manifest.IndexVersion;
import io.blockdb.manifest.SstableInfo;
import io.blockdb.sstable.SharedSstable;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A cursor over a level returns the same as a merge of its SSTables. */
@Tag("gate")
class LevelCursorTest {
    private static final List<TableName> TABLES = List.of(TableName.of("a"), TableName.of("b"), TableName.of("c"));

    private final Random random = Seed.random();

    private byte[] key() {
        byte[] key = new byte[1 + random.nextInt(3)];
        for (int i = 0; i < key.length; i++) {
            key[i] = (byte) (random.nextInt(12) * 23);
        }
        return key;
    }

    @Test
    void showsWhatAMergeShows() throws IOException {
        Options options = Options.defaults()
                .withDiskReserve(0)
                .withMemtableSizeLimit(16 << 10)
                .withSstableSize(4 << 10)
                .withCompactionThreshold(2)
                .withEnvironment(new Environment(new MemoryFileSystem(), () -> 1_000_000, new Random(1)::nextBytes));
        int deepest = 0;
        try (BlockDb db = BlockDb.open(Path.of("/data"), options)) {
            for (TableName table : TABLES) {
                db.createTable(table, TablePolicy.VERSIONED, false);
            }
            for (int i = 0; i < 8000; i++) {
                // The table in the middle is small, so some files go from the first to the last table and contain
                // little of it.
                db.put(TABLES.get(random.nextInt(50) == 0 ? 1 : 2 * random.nextInt(2)), key(), new byte[40]);
            }
            new Quiet(db).await();
            LsmIndex index = stateOf(db.engine()).index();
            IndexVersion version = index.state().tables().version();
            for (int level = 1; level < IndexVersion.LEVELS; level++) {
                for (TableName table : TABLES) {
                    List<SstableInfo> files =
                            version.overlapping(level, table.indexKey(new byte[0]), table.indexKeyBehindAll());
                    if (!files.isEmpty()) {
                        deepest = Math.max(deepest, files.size());
                        compare(index, table, files);
                    }
                }
            }
        }
        assertTrue(deepest > 3, "too few SSTables in a level: " + deepest);
    }

    private void compare(LsmIndex index, TableName table, List<SstableInfo> files) throws IOException {
        List<SharedSstable> opened = new ArrayList<>();
        List<EntryCursor> cursors = new ArrayList<>();
        for (SstableInfo file : files) {
            SharedSstable shared = index.acquire(file);
            opened.add(shared);
            cursors.add(shared.table().cursor(table));
        }
        try (EntryCursor expected = new MergingCursor(cursors);
                EntryCursor found = new LevelCursor(table, files, index::acquire)) {
            for (int step = 0; step < 3000; step++) {
                byte[] key = key();
                long sequence = random.nextBoolean() ? Long.MAX_VALUE : random.nextInt(9000) - 1;
                int move = random.nextInt(expected.valid() ? 24 : 4);
                boolean there = move(expected, move, key, sequence);
                assertEquals(there, move(found, move, key, sequence), "move " + move);
                assertEquals(there, found.valid(), "move " + move);
                if (there) {
                    assertEquals(expected.sequence(), found.sequence());
                    assertArrayEquals(keyOf(expected), keyOf(found));
                    assertEquals(expected.valueLength(), found.valueLength());
                }
            }
        } finally {
            opened.forEach(SharedSstable::close);
        }
    }

    private static boolean move(EntryCursor cursor, int move, byte[] key, long sequence) throws IOException {
        return switch (move) {
            case 0 -> cursor.first();
            case 1 -> cursor.last();
            case 2 -> cursor.seek(key, sequence);
            case 3 -> cursor.seekBefore(key, sequence);
            default -> move % 2 == 0 ? cursor.next() : cursor.previous();
        };
    }

    private static byte[] keyOf(EntryCursor cursor) {
        return Arrays.copyOfRange(cursor.keyArray(), cursor.keyOffset(), cursor.keyOffset() + cursor.keyLength());
    }
}
