package io.blockdb.server.redis;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.db.Revision;
import io.blockdb.db.WriteBatch;
import io.blockdb.server.security.GuardedStore;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.eclipse.jetty.io.ManagedSelector;
import org.jspecify.annotations.Nullable;

/**
 * Gathers the writes that a selector reads in one round, and commits them as one batch. Hundreds of small batches would
 * cost several times the processor time. The selector's thread also sends the replies, so a write passes two threads:
 * this one and the one that commits.
 *
 * <p>Writes with different credentials, and of the same key, are never in one batch. They reach the ledger in the order in
 * which they came.
 *
 * <p>Threading: any thread.
 */
final class RedisWriteBatcher {
    /** Small enough that the database commits one batch while the selector reads the next. */
    private static final int WRITES_MAX = 256;

    private static final int BYTES_MAX = 1 << 20;

    private final ManagedSelector selector;

    /** Batches that the database has not received yet. The last one takes more writes. */
    @GuardedBy("this")
    private final Deque<PendingBatch> queue = new ArrayDeque<>();

    /** The batch that may be waiting for a transaction's lock. Later ones would overtake it, so they stay here. */
    @GuardedBy("this")
    private @Nullable PendingBatch blocked;

    /** The thread that hands in a batch. */
    private volatile @Nullable Thread writing;

    /** A batch that clients wait for. */
    private static final class PendingBatch {
        /** A retry would put it behind later batches. */
        final WriteBatch batch = new WriteBatch().withoutRetry();

        final CompletableFuture<Boolean> committed = new CompletableFuture<>();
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

        boolean takes(Keyspace part, RedisClientState client, boolean partDoubtful) {
            return credentials.equals(client.credentials())
                    && doubtful == partDoubtful
                    && keys.size() + part.changes().size() <= WRITES_MAX
                    && bytes + part.changedBytes() <= BYTES_MAX
                    && Collections.disjoint(keys, part.changes().keySet());
        }
    }

    /** @param selector notices the input of the clients */
    RedisWriteBatcher(ManagedSelector selector) {
        this.selector = selector;
    }

    /** Runs a task on the selector's thread when its round has ended. */
    void afterRound(Runnable task) {
        selector.submit(roundEnded -> task.run());
    }

    /** Adds the puts that were collected to a batch, and returns it. */
    static WriteBatch put(Keyspace part, WriteBatch batch) {
        for (Revision put : part.changes().values()) {
            batch.put(put.table(), put.key(), Objects.requireNonNull(put.value()), put.expiresAt());
        }
        return batch;
    }

    /**
     * Adds puts that belong together.
     *
     * @param doubtful whether the ledger may refuse them. Then they share a batch only with others of that kind
     */
    synchronized CompletableFuture<?> add(Keyspace part, RedisClientState client, boolean doubtful) {
        PendingBatch last = queue.peekLast();
        if (last == null || !last.takes(part, client, doubtful)) {
            if (last == null) {
                afterRound(this::writeAll);
            }
            writeAll();
            last = new PendingBatch(client, doubtful);
            queue.add(last);
        }
        put(part, last.batch);
        last.keys.addAll(part.changes().keySet());
        last.bytes += part.changedBytes();
        return last.committed;
    }

    /** Hands in what was gathered, until a batch is blocked. Its answer calls this again. */
    private synchronized void writeAll() {
        while (blocked == null && !queue.isEmpty()) {
            write(queue.remove());
        }
    }

    private synchronized void write(PendingBatch pending) {
        writing = Thread.currentThread();
        try {
            long waits = pending.store.lockWaits();
            CompletableFuture<?> unused = pending.store
                    .writeOnce(pending.batch, this::execute)
                    .whenComplete((commit, failure) -> answer(pending, failure));
            // The count includes the waits of others. That only delays the next batch by one commit.
            if (hasWaited(pending.store, waits)) {
                blocked = pending;
            }
        } catch (IOException | RuntimeException e) {
            answer(pending, e);
        } finally {
            writing = null;
        }
    }

    /** The batch is under way, so a failure to count must not become its answer. */
    private static boolean hasWaited(GuardedStore store, long before) {
        try {
            return store.lockWaits() != before;
        } catch (IOException | IllegalStateException closed) {
            return true;
        }
    }

    /**
     * Runs what the database does for a batch outside its own threads. If there are locks, that begins with handing in the
     * batch, which must happen at once so that no later one overtakes it.
     */
    private void execute(Runnable task) {
        if (Thread.currentThread() == writing) {
            task.run();
        } else {
            selector.submit(woken -> task.run());
        }
    }

    private void answer(PendingBatch pending, @Nullable Throwable failure) {
        if (Thread.currentThread() == writing) {
            // The clients would run their next commands in the middle of this write.
            selector.submit(woken -> answer(pending, failure));
            return;
        }
        synchronized (this) {
            if (blocked == pending) {
                blocked = null;
                writeAll();
            }
        }
        if (failure == null) {
            pending.committed.complete(true);
        } else {
            pending.committed.completeExceptionally(failure);
        }
    }
}
