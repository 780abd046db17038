package io.blockdb.system.contract;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Operation;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.service.Consistency;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.ScanCursor;
import io.blockdb.service.Store;
import io.blockdb.service.Task;
import io.blockdb.service.Tx;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What every {@link Store} does with a table from which many keys were deleted. */
public abstract class OldQueueContract extends RepeatedSetUpContract {
    private static final TableName JOBS = TableName.of("jobs");
    private static final byte[] JOB = "send".getBytes(UTF_8);

    /** Even each of three shards gets more deleted keys than a transaction may read. */
    private static final int DELETED = 33_000;

    private void commit(WriteBatch batch) throws IOException {
        Task.await(store().write(batch, Runnable::run));
    }

    @Test
    @Tag("full")
    void aTransactionTakesTheFirstJobOfAnOldQueue() throws IOException {
        store().define(new Operation.CreateTable(JOBS, TablePolicy.VERSIONED, false), "");
        for (int first = 0; first < DELETED; first += 1_000) {
            WriteBatch puts = new WriteBatch();
            WriteBatch deletes = new WriteBatch();
            for (int job = first; job < first + 1_000; job++) {
                puts.put(JOBS, ("job " + job).getBytes(UTF_8), JOB);
                deletes.delete(JOBS, ("job " + job).getBytes(UTF_8));
            }
            commit(puts);
            commit(deletes);
        }
        byte[] next = "next".getBytes(UTF_8);
        commit(new WriteBatch().put(JOBS, next, JOB));

        Tx transaction = Task.await(store().begin(new Tx.Options(null, "", false, Consistency.LINEARIZABLE)));
        try (ScanCursor jobs = transaction.scan(JOBS, KeyRange.all(), EntryDetail.VALUE)) {
            assertTrue(jobs.next());
            assertArrayEquals(next, jobs.key());
        }
        transaction.delete(JOBS, next);
        Task.await(transaction.commit(List.of(), Runnable::run));
        assertNull(Task.await(store().read(ReadPoint.NOW)).get(JOBS, next, EntryDetail.KEY));
    }
}
