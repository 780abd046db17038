package io.blockdb.raft.recovery;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Commit;
import io.blockdb.db.Operation;
import io.blockdb.db.Options;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.format.Break;
import io.blockdb.io.Environment;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.LedgerCursor;
import io.blockdb.proof.ShardLayout;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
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
    void onlyTheCommitOfACrossShardTransactionCountsAsAWrite(@TempDir Path root) throws IOException {
        try (BlockDb db = BlockDb.open(root.resolve("part"), Options.defaults());
                BlockDb home = BlockDb.open(root.resolve("home"), Options.defaults())) {
            ShardLayout layout = new ShardLayout(
                    1, List.of(home.keys().get(0).key(), db.keys().get(0).key()));
            db.shard().declare(layout);
            db.createTable(TABLE, TablePolicy.VERSIONED, true);
            assertNewBlocks(true, db);
            Operation put = new Operation.Put(TABLE, KEY, KEY, 0);
            for (long decision : new long[] {Operation.EndPart.ABORTED, 7}) {
                write(db, put, new Operation.Prepare("t" + decision, layout.ledger(0), 1));
                assertNewBlocks(false, db);
                write(db, new Operation.EndPart("t" + decision, decision));
                assertNewBlocks(false, db);
            }
            write(db, new Operation.EndTransaction("given-up", false, "its coordinator is gone"));
            assertNewBlocks(false, db);
            write(db, new Operation.Decide("committed", List.of()));
            assertNewBlocks(true, db);
            write(db, put, new Operation.EndTransaction("in-one-shard", true, ""));
            assertNewBlocks(true, db);
        }
    }

    private static void write(BlockDb db, Operation... batch) throws IOException {
        db.shard().write("", List.of(batch), List.of(), null);
    }

    @Test
    void keyRotationsGapsTotalsAndErasuresByAgeDoNotCountAsWrites(@TempDir Path root) throws IOException {
        Options options = Options.defaults()
                .withEnvironment(Environment.system().withCalendar(() -> now))
                .withBackgroundErasure(false);
        try (BlockDb db = BlockDb.open(root, options)) {
            db.createTable(TABLE, TablePolicy.VERSIONED, true);
            assertNewBlocks(true, db);
            Commit first = db.put(TABLE, KEY, KEY);
            db.put(TABLE, KEY, KEY);
            assertNewBlocks(true, db);
            db.shard().record(Break.after(Break.Kind.RECOVERED, db.engine().head(), 1));
            assertNewBlocks(false, db);
            db.engine().totals().record(TABLE, 2, 3, true);
            assertNewBlocks(false, db);
            db.rotateKey();
            assertNewBlocks(false, db);
            db.erase(TABLE, KEY, first.sequence(), "asked", "");
            assertNewBlocks(true, db);
            db.retention().eraseAfter(TABLE, Duration.ofDays(1), "");
            db.retention().resume("");
            assertNewBlocks(true, db);
            now = now.plus(Duration.ofDays(2));
            db.retention().eraseDue();
            assertNewBlocks(false, db);
        }
    }
}
