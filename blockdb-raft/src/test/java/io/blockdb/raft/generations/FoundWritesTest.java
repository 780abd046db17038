package io.blockdb.raft.generations;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Commit;
import io.blockdb.db.Options;
import io.blockdb.db.TablePolicy;
import io.blockdb.io.Environment;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.LedgerCursor;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What counts as a client's write when two generations are compared. */
class FoundWritesTest {
    private static final TableName TABLE = TableName.of("t");
    private static final byte[] KEY = "key".getBytes(UTF_8);

    private volatile Instant now = Instant.parse("2026-01-01T00:00:00Z");
    private long read;

    /** Checks the blocks since the last call. There must be one. */
    private void assertNewBlocks(boolean ofClient, BlockDb db) throws IOException {
        boolean found = false;
        long first = read;
        try (LedgerCursor blocks = db.engine().blocksFrom(read)) {
            for (LedgerBlock block; (block = blocks.next()) != null; read++) {
                found |= FoundWrites.areIn(block);
            }
        }
        assertEquals(ofClient + " true", found + " " + (read > first));
    }

    @Test
    void keysAndErasuresByAgeDoNotCount(@TempDir Path root) throws IOException {
        Options options = Options.defaults()
                .withEnvironment(Environment.system().withCalendar(() -> now))
                .withBackgroundErasure(false);
        try (BlockDb db = BlockDb.open(root, options)) {
            db.createTable(TABLE, TablePolicy.VERSIONED, true);
            assertNewBlocks(true, db);
            Commit first = db.put(TABLE, KEY, KEY);
            db.put(TABLE, KEY, KEY);
            assertNewBlocks(true, db);
            db.rotateKey();
            assertNewBlocks(false, db);
            db.erase(TABLE, KEY, first.sequence(), "asked", "");
            assertNewBlocks(true, db);
            db.retention().eraseAfter(TABLE, Duration.ofDays(1), "");
            assertNewBlocks(true, db);
            now = now.plus(Duration.ofDays(2));
            db.retention().eraseDue();
            assertNewBlocks(false, db);
        }
    }
}
