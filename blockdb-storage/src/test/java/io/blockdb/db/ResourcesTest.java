package io.blockdb.db;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.io.Environment;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Databases that share memory and threads answer as if they had their own, and stay within the common limits. */
@Tag("gate")
class ResourcesTest {
    private static final int DATABASES = 4;
    private static final int ENTRIES = 20_000;
    private static final long MEMTABLE_MEMORY = 1 << 20;
    private static final long PAGES = 256 << 10;

    private final Random random = Seed.random();

    private Options options(Resources shared) {
        return Options.defaults()
                .withDiskReserve(0)
                .withEnvironment(
                        new Environment(new MemoryFileSystem(), () -> 1_700_000_000_000_000L, random::nextBytes))
                .withResources(shared);
    }

    private static byte[] bytes(long database, long number) {
        return ByteBuffer.allocate(2 * Long.BYTES)
                .putLong(number)
                .putLong(database)
                .array();
    }

    private static byte[] key(long number) {
        return ByteBuffer.allocate(Long.BYTES).putLong(number).array();
    }

    /** All write the same keys, so that their SSTables have the same numbers and their pages the same places. */
    @Test
    void fourDatabasesShareWhatOneMayUse() throws IOException {
        try (Resources shared = new Resources(PAGES, MEMTABLE_MEMORY, 2)) {
            List<BlockDb> databases = new ArrayList<>();
            try {
                for (int i = 0; i < DATABASES; i++) {
                    databases.add(BlockDb.open(Path.of("/data" + i), options(shared)));
                }
                long mostUsed = 0;
                for (int from = 0; from < ENTRIES; from += 100) {
                    for (int i = 0; i < DATABASES; i++) {
                        WriteBatch batch = new WriteBatch();
                        for (int number = from; number < from + 100; number++) {
                            batch.put(key(number), bytes(i, number));
                        }
                        databases.get(i).write(batch);
                    }
                    long used = databases.stream()
                            .mapToLong(db -> db.engine().state().index().unflushedBytes())
                            .sum();
                    mostUsed = Math.max(mostUsed, used);
                }
                assertTrue(mostUsed < 2 * MEMTABLE_MEMORY, "memtables took " + mostUsed + " bytes");
                for (int round = 0; round < 2000; round++) {
                    int i = random.nextInt(DATABASES);
                    long number = random.nextInt(ENTRIES);
                    assertArrayEquals(bytes(i, number), databases.get(i).get(key(number)));
                }
                PageCacheUse use = databases.get(0).stats().pageCache();
                assertEquals(PAGES, use.capacityBytes());
                assertTrue(use.bytes() > 0 && use.bytes() <= PAGES, use::toString);
                databases.remove(0).close();
                assertNotNull(databases.get(0).get(TableName.DEFAULT, key(1)));
            } finally {
                for (BlockDb database : databases) {
                    database.close();
                }
            }
        }
    }
}
