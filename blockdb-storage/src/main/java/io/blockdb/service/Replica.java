package io.blockdb.service;

import io.blockdb.db.BlockDb;
import io.blockdb.db.Principals;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;

/**
 * Gives a store access to one ledger in this process. For an embedded database, {@code () -> database} is enough. A
 * server's implementation also waits for its cluster, checks the free disk space, and may reopen the database.
 *
 * <p>Threading: thread-safe.
 */
@FunctionalInterface
public interface Replica {
    /**
     * Returns the open database. Successive calls may return different instances, because the database can be reopened.
     */
    BlockDb database() throws IOException;

    /**
     * Returns a future that completes once this replica is up to date enough for a read at the given consistency level.
     *
     * @param maxLagMillis the maximum staleness of a {@link Consistency#BOUNDED} read
     */
    default CompletableFuture<Void> awaitCurrent(Consistency consistency, long maxLagMillis) throws IOException {
        return CompletableFuture.completedFuture(null);
    }

    /**
     * Returns the principals of the database that this ledger belongs to. In a sharded database, they are stored in
     * shard 0.
     */
    default Principals principals() throws IOException {
        return database().principals();
    }

    /**
     * Throws if the host currently rejects new entries that the storage engine itself would still accept, for example
     * because disk space is low.
     */
    default void checkRoom() throws IOException {}

    /**
     * Reports a failed write to this replica, and returns the exception to pass on to the writer. Called after each
     * failed write.
     */
    default Throwable failed(BlockDb written, Throwable failure) {
        return failure;
    }
}
