package io.blockdb.service;

import io.blockdb.db.BlockDb;
import io.blockdb.db.Principals;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;

/**
 * One ledger in this process. For an embedded database that is {@code () -> database}. A server also waits for its
 * cluster, watches its disk, and may open the database again.
 *
 * <p>Threading: any thread.
 */
@FunctionalInterface
public interface Replica {
    /** The database, which may be another one with each call. */
    BlockDb database() throws IOException;

    /**
     * Completes once a read here is as current as asked.
     *
     * @param maxLagMillis how old the answer to a {@link Consistency#BOUNDED} read may be
     */
    default CompletableFuture<Void> awaitCurrent(Consistency consistency, long maxLagMillis) throws IOException {
        return CompletableFuture.completedFuture(null);
    }

    /** The principals who write to this ledger. With shards, they are in the first one. */
    default Principals principals() throws IOException {
        return database().principals();
    }

    /** Fails if new entries are not wanted, although the database would still take them. */
    default void checkRoom() throws IOException {}

    /** Called after each failed write to a database. Returns the failure that the writer gets. */
    default Throwable failed(BlockDb written, Throwable failure) {
        return failure;
    }
}
