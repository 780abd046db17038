package io.blockdb.shards;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.blockdb.db.Commit;
import io.blockdb.db.ConflictException;
import io.blockdb.db.KeyRange;
import io.blockdb.db.LockedException;
import io.blockdb.db.Operation;
import io.blockdb.db.Revision;
import io.blockdb.db.WriteBatch;
import java.io.IOException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a transaction over shards depends on: an erasure is a change, and a key counts once. */
class ConflictsTest extends WithThreeShards {
    private long secret;

    @BeforeEach
    void putSecret() throws IOException {
        shards.define(new Operation.AlterTable(TABLE, true));
        secret = shards.write(shards.batch(TABLE, "Ada", "1p")).commit().sequence();
    }

    private Commit erase() throws IOException {
        return shards.ledger(1).erase(TABLE, shards.key("1p"), secret, "asked", "");
    }

    private ShardTransaction copying(String id) throws IOException {
        ShardTransaction transaction = shards.begin(id);
        transaction.put(TABLE, shards.key("2copy"), bytes("Ada"), 0);
        return transaction;
    }

    private static int scan(ShardTransaction transaction) throws IOException {
        int keys = 0;
        try (ShardTransaction.Scan scan = transaction.scan(TABLE, KeyRange.all())) {
            while (scan.next() != null) {
                keys++;
            }
        }
        return keys;
    }

    @Test
    void anErasureConflictsOnlyWithTransactionsThatReadTheKeyBeforeIt() throws IOException {
        ShardTransaction byKey = copying("by-key");
        ShardTransaction byScan = copying("by-scan");
        byKey.find(TABLE, shards.key("1p"));
        scan(byScan);
        erase();

        assertThrows(ConflictException.class, () -> byKey.find(TABLE, shards.key("1p")));
        assertThrows(ConflictException.class, byKey::commit);
        assertThrows(ConflictException.class, byScan::commit);
        assertEquals("-", shards.stored("2copy"));

        ShardTransaction later = copying("later");
        assertEquals(
                Revision.State.ERASED,
                later.find(TABLE, shards.key("1p")).revision().state());
        scan(later);
        later.commit();
        assertEquals("Ada", shards.stored("2copy"));
    }

    @Test
    void anErasureWaitsForAnOpenPartThatHasReadTheValue() throws IOException, InterruptedException, ExecutionException {
        WriteBatch copy = shards.batch(TABLE, "Ada", "2copy").expect(TABLE, shards.key("1p"), secret);
        shards.prepare("open", 1, PartitionedBatch.of(shards.layout, copy));
        assertThrows(
                LockedException.class,
                () -> shards.shard(1).propose(ShardReadWriteSet.of(new Operation.Erase(secret, ""))));

        FutureTask<Commit> erasure = new FutureTask<>(this::erase);
        Thread eraser = new Thread(erasure);
        eraser.start();
        while (eraser.isAlive() && eraser.getState() != Thread.State.TIMED_WAITING) {
            Thread.onSpinWait();
        }
        assertFalse(erasure.isDone());
        shards.recover();
        assertEquals(1, erasure.get().entries());
    }

    @Test
    @Tag("gate")
    void aKeyCountsOnceHoweverOftenItIsScanned() throws IOException {
        WriteBatch keys = new WriteBatch();
        for (int i = 0; i < 1000; i++) {
            keys.put(TABLE, shards.key("0k" + i), bytes("1"));
        }
        shards.write(keys);
        ShardTransaction transaction = copying("scans");
        for (int i = 0; i < 11; i++) {
            assertEquals(1002, scan(transaction));
        }
        transaction.commit();
        assertEquals("Ada", shards.stored("2copy"));
    }
}
