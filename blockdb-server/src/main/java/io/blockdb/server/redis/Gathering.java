package io.blockdb.server.redis;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.db.Commit;
import io.blockdb.db.Operation;
import io.blockdb.db.Transactions;
import io.blockdb.db.WriteBatch;
import io.blockdb.server.node.Node;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.eclipse.jetty.io.ManagedSelector;
import org.jspecify.annotations.Nullable;

/**
 * Gathers the writes that a selector reads in one round, and commits them as one batch. Hundreds of small batches would
 * cost several times the processor time. The selector's thread also sends the replies, so a write passes two threads:
 * this one and the one that commits.
 *
 * <p>Writes of different authors, and of the same key, are never in one batch. They reach the ledger in the order in
 * which they came.
 *
 * <p>Threading: any thread.
 */
final class Gathering {
    /** Small enough that the database commits one batch while the selector reads the next. */
    private static final int WRITES_MAX = 256;

    private static final int BYTES_MAX = 1 << 20;

    private final Node node;
    private final ManagedSelector selector;

    /** Batches that the database has not received yet. The last one takes more writes. */
    @GuardedBy("this")
    private final Deque<Gathered> queue = new ArrayDeque<>();

    /** The batch that may be waiting for a transaction's lock. Later ones would overtake it, so they stay here. */
    @GuardedBy("this")
    private @Nullable Gathered blocked;

    /** The thread that hands in a batch. */
    private volatile @Nullable Thread writing;

    /** A batch, and the clients that wait for it. */
    private static final class Gathered {
        final WriteBatch batch;
        final String author;
        final List<CompletableFuture<Commit>> clients = new ArrayList<>();
        final Set<Work.Key> keys = new HashSet<>();
        int bytes;

        Gathered(String author) {
            this.batch = new WriteBatch().author(author);
            this.author = author;
        }

        boolean takes(Collection<Work.Key> moreKeys, String theirAuthor, int moreBytes) {
            return author.equals(theirAuthor)
                    && keys.size() + moreKeys.size() <= WRITES_MAX
                    && bytes + moreBytes <= BYTES_MAX
                    && Collections.disjoint(keys, moreKeys);
        }
    }

    /** @param selector notices the input of the clients */
    Gathering(Node node, ManagedSelector selector) {
        this.node = node;
        this.selector = selector;
    }

    /**
     * Adds writes that belong together.
     *
     * @param part puts of different keys
     * @param keys the keys
     * @param bytes size of the keys and values
     */
    synchronized CompletableFuture<Commit> add(WriteBatch part, Collection<Work.Key> keys, String author, int bytes) {
        Gathered last = queue.peekLast();
        if (last == null || !last.takes(keys, author, bytes)) {
            if (last == null) {
                selector.submit(roundEnded -> writeAll());
            }
            writeAll();
            last = new Gathered(author);
            queue.add(last);
        }
        for (Operation operation : part.operations()) {
            if (operation instanceof Operation.Put put) {
                last.batch.put(put.table(), put.key(), put.value(), put.expiresAt());
            }
        }
        last.keys.addAll(keys);
        last.bytes += bytes;
        CompletableFuture<Commit> committed = new CompletableFuture<>();
        last.clients.add(committed);
        return committed;
    }

    /** Hands in what was gathered, until a batch is blocked. Its answer calls this again. */
    private synchronized void writeAll() {
        while (blocked == null && !queue.isEmpty()) {
            write(queue.remove());
        }
    }

    private synchronized void write(Gathered gathered) {
        writing = Thread.currentThread();
        try {
            Transactions transactions = node.database().transactions();
            long waits = transactions.counts().lockWaits();
            CompletableFuture<?> unused = node.write(gathered.batch, this::execute)
                    .whenComplete((commit, failure) -> answer(gathered, commit, failure));
            // The count includes the waits of others. That only delays the next batch by one commit.
            if (transactions.counts().lockWaits() != waits) {
                blocked = gathered;
            }
        } catch (IOException | RuntimeException e) {
            answer(gathered, null, e);
        } finally {
            writing = null;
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

    private void answer(Gathered gathered, @Nullable Commit commit, @Nullable Throwable failure) {
        if (Thread.currentThread() == writing) {
            // The clients would run their next commands in the middle of this write.
            selector.submit(woken -> answer(gathered, commit, failure));
            return;
        }
        synchronized (this) {
            if (blocked == gathered) {
                blocked = null;
                writeAll();
            }
        }
        for (CompletableFuture<Commit> client : gathered.clients) {
            if (commit != null) {
                client.complete(commit);
            } else {
                client.completeExceptionally(failure == null ? new IllegalStateException("no commit") : failure);
            }
        }
    }
}
