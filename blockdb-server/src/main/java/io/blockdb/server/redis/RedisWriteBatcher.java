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
 * Gathers the writes that a selector reads in one round, and commits them as one batch. Hundreds of small batches would
 * cost several times the processor time. The selector's thread also sends the replies, so a write passes two threads:
 * this one and the one that commits.
 *
 * <p>Writes with different credentials, and of the same key, are never in one batch. They reach the ledger in the order
 * in which they came.
 *
 * <p>A shared batch never waits for a transaction's lock, because that would delay all of its clients. The database
 * rejects it instead, at once, and each client's writes then become a batch of their own, which may wait. Until that
 * batch is answered, the same client's later writes queue behind it.
 *
 * <p>Threading: any thread.
 */
final class RedisWriteBatcher {
    /** Small enough that the database commits one batch while the selector reads the next. */
    private static final int WRITES_MAX = 256;

    private static final int BYTES_MAX = 1 << 20;

    private final ManagedSelector selector;

    /** The batch that takes more writes, and that the database has not received yet; null if there is none. */
    @GuardedBy("this")
    private @Nullable PendingBatch gathering;

    /** Whether the selector will call {@link #endRound}. */
    @GuardedBy("this")
    private boolean flushDue;

    /** For each client whose writes have left a shared batch, the future of the last one. */
    @GuardedBy("this")
    private final Map<RedisClientState, CompletableFuture<?>> separated = new HashMap<>();

    /** The thread that hands in a batch. */
    private volatile @Nullable Thread writing;

    /** Puts of one client that belong together, and the future of their commit. */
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

    /** A batch that clients wait for. */
    private static final class PendingBatch {
        /** A retry, or a wait for a lock, would put it behind later batches. */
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
        ClientWrite write = new ClientWrite(part, client, client.store(), new CompletableFuture<>());
        if (gathering != null && !gathering.takes(part, client, doubtful)) {
            flush();
        }
        if (separated.containsKey(client)) {
            writeSeparately(write);
            return write.committed;
        }
        if (gathering == null) {
            gathering = new PendingBatch(client, doubtful);
        }
        if (!flushDue) {
            flushDue = true;
            afterRound(this::endRound);
        }
        put(part, gathering.batch);
        gathering.writes.add(write);
        gathering.keys.addAll(part.changes().keySet());
        gathering.bytes += part.changedBytes();
        return write.committed;
    }

    private synchronized void endRound() {
        flushDue = false;
        flush();
    }

    /** Hands in what was gathered. */
    private synchronized void flush() {
        PendingBatch pending = gathering;
        if (pending == null) {
            return;
        }
        gathering = null;
        writing = Thread.currentThread();
        try {
            CompletableFuture<?> written = Task.start(() -> pending.store.writeOnce(pending.batch, this::onSelector));
            if (hasMetLock(written)) {
                pending.writes.forEach(this::writeSeparately);
            } else {
                CompletableFuture<?> unused = written.whenComplete((commit, failure) -> answer(pending, failure));
            }
        } finally {
            writing = null;
        }
    }

    private static boolean hasMetLock(CompletableFuture<?> written) {
        return written.isCompletedExceptionally()
                && written.handle((commit, failure) -> Task.cause(failure) instanceof LockedException)
                        .join();
    }

    /** Commits a client's puts as a batch of their own, after the earlier ones that it has written in this way. */
    private synchronized void writeSeparately(ClientWrite write) {
        CompletableFuture<?> previous = separated.getOrDefault(write.client, RedisCommandRunner.DONE);
        separated.put(write.client, write.committed);
        CompletableFuture<?> unused = previous.exceptionally(failure -> null)
                .thenComposeAsync(
                        before -> write.store.write(put(write.puts, new WriteBatch()), this::onSelector),
                        this::onSelector)
                .whenCompleteAsync((commit, failure) -> rejoin(write, failure), this::onSelector);
    }

    /** Answers a separate write. Its client shares batches again from now on, unless it has a later such write. */
    private void rejoin(ClientWrite write, @Nullable Throwable failure) {
        synchronized (this) {
            separated.remove(write.client, write.committed);
        }
        write.answer(failure);
    }

    private void onSelector(Runnable task) {
        selector.submit(woken -> task.run());
    }

    private void answer(PendingBatch pending, @Nullable Throwable failure) {
        if (Thread.currentThread() == writing) {
            // The clients would run their next commands in the middle of this write.
            onSelector(() -> answer(pending, failure));
        } else {
            pending.writes.forEach(write -> write.answer(failure));
        }
    }
}
