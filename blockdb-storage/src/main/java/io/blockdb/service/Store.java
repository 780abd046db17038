package io.blockdb.service;

import io.blockdb.db.BlockDb;
import io.blockdb.db.Commit;
import io.blockdb.db.Operation;
import io.blockdb.db.WriteBatch;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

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
    CompletableFuture<Written> write(WriteBatch batch, Executor answers);

    /**
     * Waits until the database is as current as asked, and fixes what will be read. The future fails with a {@link
     * NoSuchMomentException} if there is no such moment; with shards the first read may find that out instead.
     */
    CompletableFuture<Moment> read(At at);

    /** Begins a transaction. The caller commits it or rolls it back. */
    CompletableFuture<Tx> begin(Tx.Options options);

    /** As {@link BlockDb#expiryAfter}. */
    long expiryAfter(Duration lifetime) throws IOException;

    /**
     * Creates or alters a table, or creates or deletes an index. Returns once that is durable.
     *
     * @param definition an {@link Operation.CreateTable}, {@link Operation.AlterTable}, {@link Operation.CreateIndex}
     *     or {@link Operation.DeleteIndex}
     * @return its entry in the first ledger
     */
    Commit define(Operation definition, String author) throws IOException;
}
