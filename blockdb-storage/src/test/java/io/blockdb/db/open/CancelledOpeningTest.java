package io.blockdb.db.open;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.db.BlockDb;
import io.blockdb.db.OpeningCancelledException;
import io.blockdb.db.Options;
import io.blockdb.testing.Directories;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The opening of a database whose index must be rebuilt can be cancelled, and the next open completes it. */
@Tag("gate")
class CancelledOpeningTest {
    private static final Options SMALL = Options.defaults().withMemtableSizeLimit(16 << 10);
    private static final int ENTRIES = 1_000;

    @TempDir
    private Path temp;

    @Test
    void theNextOpeningCompletesTheIndex() throws Exception {
        try (BlockDb db = BlockDb.open(temp, SMALL)) {
            for (int i = 0; i < ENTRIES; i++) {
                db.put(("key " + i).getBytes(UTF_8), new byte[100]);
            }
        }
        Directories.delete(temp.resolve("index"));
        for (int parts = 1; parts < 20; parts += 6) {
            AtomicInteger left = new AtomicInteger(parts);
            Options cancelled = SMALL.withOpeningCancelled(() -> left.decrementAndGet() <= 0);

            assertThrows(
                    OpeningCancelledException.class,
                    () -> BlockDb.open(temp, cancelled).close());
            assertEquals(0, left.get(), "it ends at once");
        }

        try (BlockDb db = BlockDb.open(temp, SMALL)) {
            for (int i = 0; i < ENTRIES; i++) {
                assertNotNull(db.get(("key " + i).getBytes(UTF_8)), "key " + i);
            }
            assertTrue(db.verify((done, total, blocks) -> {}).valid(), "valid");
        }
    }
}
