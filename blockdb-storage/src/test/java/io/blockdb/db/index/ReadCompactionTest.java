package io.blockdb.db.index;

import static io.blockdb.db.EngineAccess.stateOf;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.fixtures.Workload;
import io.blockdb.io.MemoryFileSystem;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Many reads start a compaction of level 0 before it is full. */
@Timeout(120)
@Tag("gate")
class ReadCompactionTest {

    private static final int KEYS = 3000;

    private static byte[] key(int number) {
        return ("key" + number * 7919L % KEYS).getBytes(UTF_8);
    }

    private static void read(BlockDb db, int gets) throws IOException {
        for (int i = 0; i < gets; i++) {
            assertArrayEquals(key(i), db.get(key(i)));
        }
    }

    @Test
    void manyReadsMergeTheFilesAndFewDoNot() throws Exception {
        Options options = Workload.options(new MemoryFileSystem(), 1)
                .withMemtableSizeLimit(64 << 10)
                .withSstableSize(1 << 20)
                .withPageCacheSize(1 << 20)
                .withCompactionThreshold(100);
        try (BlockDb db = BlockDb.open(Workload.ROOT, options)) {
            for (int i = 0; i < KEYS; i++) {
                db.put(key(i), key(i));
            }
        }
        try (BlockDb db = BlockDb.open(Workload.ROOT, options)) {
            read(db, KEYS);
            assertEquals(0, db.stats().compactionDebtBytes());
            assertEquals(0, db.stats().compactions());

            read(db, 150_000);
            while (db.stats().compactions() == 0) {
                Thread.sleep(1);
            }
            assertEquals(
                    List.of(),
                    stateOf(db.engine()).index().state().tables().version().level(0));
            read(db, KEYS);
            assertNull(db.get("key1x".getBytes(UTF_8)));
        }
    }
}
