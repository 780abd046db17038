package io.blockdb.service;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Commit;
import io.blockdb.db.DueCount;
import io.blockdb.db.Operation;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.results.TableCreation;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The data operations of a database, whether it is local, sharded or remote: batch writes, snapshots, transactions and
 * schema changes. {@link ErrorCode} classifies the exceptions of its methods and futures. A method that returns a
 * future reports failures only through that future.
 *
 * <p>Threading: thread-safe.
 */
public interface Store {
    /**
     * Writes a batch atomically. The future completes once the batch is durable.
     *
     * @param callbackExecutor completes the future, and continues the write after any wait
     */
    CompletableFuture<WriteResult> write(WriteBatch batch, Executor callbackExecutor);

    /**
     * Opens a snapshot, once the replica meets the read point's consistency level. The future fails with a
     * {@link NoSuchMomentException} if the requested snapshot does not exist. In a sharded database, the snapshot's
     * first read may throw that exception instead.
     */
    CompletableFuture<StoreSnapshot> read(ReadPoint at);

    /** Begins a transaction, which the caller must commit or roll back. */
    CompletableFuture<Tx> begin(Tx.Options options);

    /**
     * Converts a time to live to the expiry time, in microseconds since the Unix epoch, of an entry that is written
     * now. See {@link BlockDb#expiryAfter}.
     */
    long expiryAfter(Duration lifetime) throws IOException;

    /** Applies a single schema change; see {@link #define(List, String)}. */
    default Commit define(Operation definition, String author) throws IOException {
        return define(List.of(definition), author);
    }

    /**
     * Atomically changes the definition of a table, a secondary index or a legal hold, and returns once the change is
     * durable. Settings that are already in effect are not written again.
     *
     * @param definitions either changes to one table, applied in order: {@link Operation.CreateTable} or
     *     {@link Operation.AlterTable}, {@link Operation.SetRetention}, {@link Operation.SetProved} and
     *     {@link Operation.SetRule}; or a single {@link Operation.SetImplicitTables}, {@link Operation.CreateIndex},
     *     {@link Operation.DeleteIndex}, {@link Operation.PlaceHold} or {@link Operation.ReleaseHold}
     * @return the commit of the change in shard 0
     */
    Commit define(List<Operation> definitions, String author) throws IOException;

    /**
     * Creates a table. If the table already exists:
     * <ul>
     *   <li>A different policy or {@code erasable} flag is rejected.
     *   <li>The table keeps its {@code erase_after} and its constraint.
     *   <li>A longer {@code keep} is adopted, unless it exceeds the table's {@code erase_after}.
     *   <li>Requested state proofs are enabled, unless they were explicitly disabled before.
     * </ul>
     *
     * <p>{@link #define(List, String)} treats these definitions in the same way.
     *
     * @param definitions the result of {@link TableDefinitions#create}
     */
    TableCreation createTable(List<Operation> definitions, String author) throws IOException;

    /**
     * Counts, in all ledgers, the values that age-based erasure with this period would erase immediately. See
     * {@link io.blockdb.db.Retention#countDue}.
     */
    DueCount countDue(TableName table, Duration period) throws IOException;

    /**
     * Returns a warning sentence for each recording gap in a period: an interval in which changes or their authors may
     * be missing. A server of release 0.4.0 reports none.
     *
     * @param table the table to report on; null for all tables that the caller may see
     * @param from the start of the period; null if it has none
     * @param to the end of the period. If it is {@linkplain ReadPoint#only restricted to one key}, blocks lost by other
     *     shards may go unreported
     */
    List<String> breakWarnings(@Nullable TableName table, @Nullable ReadPoint from, ReadPoint to) throws IOException;
}
