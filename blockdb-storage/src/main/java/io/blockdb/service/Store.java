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
 * A database: in this process, in shards, or behind a server. {@link ErrorCode} classifies what its methods throw, and
 * what their futures fail with. A method that returns a future does not throw.
 *
 * <p>Threading: any thread.
 */
public interface Store {
    /**
     * Writes a batch, whole or not at all. The future completes once the batch is durable.
     *
     * @param answers completes the future, and runs what has to wait
     */
    CompletableFuture<WriteResult> write(WriteBatch batch, Executor answers);

    /**
     * Waits until the database is as current as asked, and fixes what will be read. The future fails with a {@link
     * NoSuchMomentException} if there is no such moment; with shards the first read may find that out instead.
     */
    CompletableFuture<StoreSnapshot> read(ReadPoint at);

    /** Begins a transaction. The caller commits it or rolls it back. */
    CompletableFuture<Tx> begin(Tx.Options options);

    /** As {@link BlockDb#expiryAfter}. */
    long expiryAfter(Duration lifetime) throws IOException;

    /** As {@link #define(List, String)}, for one definition. */
    default Commit define(Operation definition, String author) throws IOException {
        return define(List.of(definition), author);
    }

    /**
     * Changes a table, an index or a hold, whole or not at all. What is in force already is not written again. Returns
     * once the change is durable.
     *
     * @param definitions what to change of one table, in order: {@link Operation.CreateTable} or
     *     {@link Operation.AlterTable}, {@link Operation.SetRetention}, {@link Operation.SetProved} and
     *     {@link Operation.SetRule}. Or one {@link Operation.SetImplicitTables}, {@link Operation.CreateIndex},
     *     {@link Operation.DeleteIndex}, {@link Operation.PlaceHold} or {@link Operation.ReleaseHold}
     * @return its entries in the first ledger
     */
    Commit define(List<Operation> definitions, String author) throws IOException;

    /**
     * Creates a table. One that exists keeps its {@code erase_after} and its rule. It gets a longer {@code keep} unless
     * that exceeds its {@code erase_after}, and proofs unless they were switched off. Another policy or
     * {@code erasable} is refused. {@link #define(List, String)} treats these definitions in the same way.
     *
     * @param definitions from {@link TableDefinitions#create}
     */
    TableCreation createTable(List<Operation> definitions, String author) throws IOException;

    /** As {@link io.blockdb.db.Retention#countDue}, in all ledgers. */
    DueCount countDue(TableName table, Duration period) throws IOException;

    /**
     * A sentence for each break of a period, in which changes or their authors may be missing. A server of release
     * 0.4.0 knows none.
     *
     * @param table null for all that the caller may see
     * @param from null if the period has no start
     * @param to if it is {@linkplain ReadPoint#only only for one key}, the losses of other shards may be left out
     */
    List<String> breakWarnings(@Nullable TableName table, @Nullable ReadPoint from, ReadPoint to) throws IOException;
}
