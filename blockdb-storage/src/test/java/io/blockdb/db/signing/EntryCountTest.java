package io.blockdb.db.signing;

import static io.blockdb.db.EngineAccess.stateOf;
import static io.blockdb.db.fixtures.ProvedFixture.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.Hash;
import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.CannotSignException;
import io.blockdb.db.CheckpointPendingException;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.fixtures.EngineFixture;
import io.blockdb.db.state.EntryCounter;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.SigningKey;
import io.blockdb.proof.evidence.EntryCount;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** A database signs only the counts that it has made itself. */
class EntryCountTest {
    private static final TableName PAY = TableName.of("pay");

    private static BlockDb open() throws IOException {
        return BlockDb.open(EngineFixture.ROOT, EngineFixture.options(new MemoryFileSystem()));
    }

    @Test
    void aMemberCountsBeforeItCosigns() throws IOException {
        try (BlockDb db = open()) {
            db.createTable(PAY, TablePolicy.VERSIONED, false);
            db.put(PAY, bytes("a"), bytes("1"));
            long start = db.put(PAY, bytes("a"), bytes("2")).height();
            db.put(bytes("of another table"), bytes("3"));
            db.delete(PAY, bytes("a"));
            Checkpoint head = db.checkpoint();
            SigningKey other = SigningKey.of(new byte[SigningKey.SEED_LENGTH]);
            for (int claimed = 0; claimed <= 3; claimed++) {
                EntryCount count = new EntryCount(EntryCount.hashOf(PAY), start, head.treeSize(), claimed);
                Checkpoint asked = count.sign(head, other.verifierKey(head.origin()), other);
                if (claimed == 2) {
                    assertEquals(count, EntryCount.in(db.cosign(asked)));
                } else {
                    assertThrows(CannotSignException.class, () -> db.cosign(asked));
                }
            }
            Checkpoint fork = Checkpoint.sign(head.origin(), head.treeSize(), Hash.of(new byte[32]), List.of(other));
            EntryCount two = new EntryCount(EntryCount.hashOf(PAY), start, head.treeSize(), 2);
            assertThrows(CannotSignException.class, () -> db.engine().signCount(fork, two));
        }
    }

    @Test
    void aShortCountDoesNotWaitForALongOne() throws Exception {
        try (BlockDb db = open()) {
            long start = db.put(PAY, bytes("a"), bytes("1")).height();
            EntryCounter counter = new EntryCounter(stateOf(db.engine()), EntryCounter.BYTES_PER_CALL);
            FutureTask<Long> counting = new FutureTask<>(() -> counter.count(PAY, start, start + 1));
            synchronized (counter) { // A long count holds this monitor.
                new Thread(counting).start();
                assertEquals(1, counting.get(1, TimeUnit.MINUTES));
            }
        }
    }

    @Test
    void aLongCountContinuesWhileTheLedgerGrows() throws IOException {
        try (BlockDb db = open()) {
            int written = 0;
            while (written < 200) {
                db.put(PAY, bytes(written++ + "k".repeat(10_000)), new byte[0]);
            }
            EntryCounter counter = new EntryCounter(stateOf(db.engine()), 1);
            long counted = -1;
            while (counted < 0 && written < 400) {
                try {
                    counted = counter.count(PAY, 1, db.snapshot().height() + 1);
                } catch (CheckpointPendingException pending) {
                    assertTrue(
                            pending.getMessage().matches(".*is pending: \\d+.*"),
                            "the command line waits on these words");
                    db.put(PAY, bytes("later " + written++), new byte[0]);
                }
            }
            assertTrue(written > 200, "the count was pending");
            assertEquals(written, counted);
            assertEquals(1, counter.count(PAY, 1, 2), "a shorter period does not get the remembered number");
        }
    }
}
