package io.blockdb.server.redis;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.db.LockedException;
import io.blockdb.db.Revision;
import io.blockdb.db.WriteBatch;
import io.blockdb.server.security.GuardedStore;
import io.blockdb.service.Task;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.eclipse.jetty.io.ManagedSelector;
import org.jspecify.annotations.Nullable;

/**
 * Merges the blind writes (puts that need no prior read) of several clients into a single batch. The batch collects the
 * writes of one <i>round</i>, in which a selector thread reads from all of its ready connections. Hundreds of small
 * batches would cost several times the CPU time. The selector thread also sends the replies, so a write involves only
 * that thread and the committing thread.
 *
 * <p>A batch never mixes credentials, and never writes a key twice. Writes reach the ledger in the order of their
 * arrival.
 *
 * <p>A shared batch never waits for a transaction's lock, because that would delay all of its clients. The database
 * rejects the batch immediately instead, and each client's writes are resubmitted as a separate batch, which may wait.
 * Until that separate batch completes, the same client's later writes queue behind it.
 *
 * <p>Threading: thread-safe.
 */
final class RedisWriteBatcher {
    /**
     * The most keys to which a shared batch grows. It is small enough that the database commits one batch while the
     * selector reads the next.
     */
    private static final int WRITES_MAX = 256;

    private static final int BYTES_MAX = 1 << 20;

    private final ManagedSelector selector;

    /** The batch that is collecting writes and is not yet submitted, or null if there is none. */
    @GuardedBy("this")
    private @Nullable PendingBatch openBatch;

    /** Whether a call of {@link #endRound} is scheduled on the selector. */
    @GuardedBy("this")
    private boolean flushDue;

    /**
     * For each client whose writes are being committed in separate batches after a lock conflict, the future of that
     * client's latest separate batch.
     */
    @GuardedBy("this")
    private final Map<RedisClientState, CompletableFuture<?>> separated = new HashMap<>();

    /** The thread that is currently submitting a batch in {@link #flush}, or null. */
    private volatile @Nullable Thread submittingThread;

    /** One client's puts that must commit atomically, and the future of their commit. */
    private record ClientWrite(
            Keyspace puts, RedisClientState client, GuardedStore store, CompletableFuture<Boolean> committed) {
        void answer(@Nullable Throwable failure) {
            if (failure == null) {
                committed.complete(true);
            } else {
                committed.completeExceptionally(failure);
            }
        }
    }

    /** A shared batch, and the client writes that wait for its commit. */
    private static final class PendingBatch {
        /**
         * The merged puts. Retries are disabled, because a retry or a wait for a lock would let later batches overtake
         * this one.
         */
        final WriteBatch batch = new WriteBatch().withoutRetry();

        final List<ClientWrite> writes = new ArrayList<>();
        final Set<RedisKey> keys = new HashSet<>();
        final GuardedStore store;
        final String credentials;
        final boolean doubtful;
        long bytes;

        PendingBatch(RedisClientState client, boolean doubtful) {
            this.store = client.store();
            this.credentials = client.credentials();
            this.doubtful = doubtful;
        }

        boolean takes(Keyspace puts, RedisClientState client, boolean partDoubtful) {
            return credentials.equals(client.credentials())
                    && doubtful == partDoubtful
                    && keys.size() + puts.changes().size() <= WRITES_MAX
                    && bytes + puts.changedBytes() <= BYTES_MAX
                    && Collections.disjoint(keys, puts.changes().keySet());
        }
    }

    /** Creates the batcher for all connections that {@code selector} serves. */
    RedisWriteBatcher(ManagedSelector selector) {
        this.selector = selector;
    }

    /** Runs a task on the selector thread, after it has served all connections that are currently ready. */
    void afterRound(Runnable task) {
        selector.submit(roundEnded -> task.run());
    }

    /** Adds the puts that are buffered in {@code puts} to {@code batch}, and returns the batch. */
    static WriteBatch put(Keyspace puts, WriteBatch batch) {
        for (Revision put : puts.changes().values()) {
            batch.put(put.table(), put.key(), Objects.requireNonNull(put.value()), put.expiresAt());
        }
        return batch;
    }

    /**
     * Adds one client's puts, which commit atomically. The future completes when they are committed.
     *
     * @param doubtful whether the ledger may reject the puts. They then share a batch only with other such puts
     */
    synchronized CompletableFuture<?> add(Keyspace puts, RedisClientState client, boolean doubtful) {
        ClientWrite write = new ClientWrite(puts, client, client.store(), new CompletableFuture<>());
        if (openBatch != null && !openBatch.takes(puts, client, doubtful)) {
            flush();
        }
        if (separated.containsKey(client)) {
            writeSeparately(write);
            return write.committed;
        }
        if (openBatch == null) {
            openBatch = new PendingBatch(client, doubtful);
        }
        if (!flushDue) {
            flushDue = true;
            afterRound(this::endRound);
        }
        put(puts, openBatch.batch);
        openBatch.writes.add(write);
        openBatch.keys.addAll(puts.changes().keySet());
        openBatch.bytes += puts.changedBytes();
        return write.committed;
    }

    private synchronized void endRound() {
        flushDue = false;
        flush();
    }

    /**
     * Submits the batch that is collecting writes, if there is one. If a transaction has locked one of the batch's
     * keys, each client's writes are resubmitted separately.
     */
    private synchronized void flush() {
        PendingBatch pending = openBatch;
        if (pending == null) {
            return;
        }
        openBatch = null;
        submittingThread = Thread.currentThread();
        try {
            CompletableFuture<?> written = Task.start(() -> pending.store.writeOnce(pending.batch, this::onSelector));
            if (hasMetLock(written)) {
                pending.writes.forEach(this::writeSeparately);
            } else {
                CompletableFuture<?> unused = written.whenComplete((commit, failure) -> complete(pending, failure));
            }
        } finally {
            submittingThread = null;
        }
    }

    private static boolean hasMetLock(CompletableFuture<?> written) {
        return written.isCompletedExceptionally()
                && written.handle((commit, failure) -> Task.cause(failure) instanceof LockedException)
                        .join();
    }

    /**
     * Commits a client's puts as a separate batch that may wait for locks, after that client's earlier separate
     * batches.
     */
    private synchronized void writeSeparately(ClientWrite write) {
        CompletableFuture<?> previous = separated.getOrDefault(write.client, RedisCommandRunner.DONE);
        separated.put(write.client, write.committed);
        CompletableFuture<?> unused = previous.exceptionally(failure -> null)
                .thenComposeAsync(
                        before -> write.store.write(put(write.puts, new WriteBatch()), this::onSelector),
                        this::onSelector)
                .whenCompleteAsync((commit, failure) -> rejoin(write, failure), this::onSelector);
    }

    /**
     * Completes a write that was committed as a separate batch. The client's writes are then merged into shared batches
     * again, unless the client has another separate batch pending.
     */
    private void rejoin(ClientWrite write, @Nullable Throwable failure) {
        synchronized (this) {
            separated.remove(write.client, write.committed);
        }
        write.answer(failure);
    }

    private void onSelector(Runnable task) {
        selector.submit(woken -> task.run());
    }

    private void complete(PendingBatch pending, @Nullable Throwable failure) {
        if (Thread.currentThread() == submittingThread) {
            // Defer the completion, or the clients would run their next commands re-entrantly, inside flush().
            onSelector(() -> complete(pending, failure));
        } else {
            pending.writes.forEach(write -> write.answer(failure));
        }
    }
}
