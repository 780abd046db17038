package io.blockdb.server.redis;

import io.blockdb.db.BlockDb;
import io.blockdb.db.ConflictException;
import io.blockdb.db.ErasedException;
import io.blockdb.db.OutcomeUnknownException;
import io.blockdb.db.RefusedException;
import io.blockdb.db.Revision;
import io.blockdb.db.Snapshot;
import io.blockdb.db.Transaction;
import io.blockdb.locks.DeadlockException;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.server.node.Node;
import io.blockdb.server.node.UnavailableException;
import io.blockdb.service.Consistency;
import java.io.IOException;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Runs commands that read and change keys. What writes runs in a transaction, and again if somebody else was faster.
 *
 * <p>Threading: any thread. No thread waits for a commit or a lock.
 */
final class Runner {
    private static final int ATTEMPTS_MAX = 100;
    private static final CompletableFuture<@Nullable Void> DONE = CompletableFuture.completedFuture(null);

    private final Node node;
    private final RedisTables tables;
    private final Executor workers;

    private final int valueMax;

    /**
     * @param workers runs what takes long
     * @param valueMax the most bytes of a value
     */
    Runner(Node node, RedisTables tables, Executor workers, int valueMax) {
        this.valueMax = valueMax;
        this.node = node;
        this.tables = tables;
        this.workers = workers;
    }

    /** Completes once everything that was acknowledged before can be read here. */
    CompletableFuture<@Nullable Void> current() throws IOException {
        return node.awaitCurrent(Consistency.LINEARIZABLE, 0).thenApply(current -> null);
    }

    /** What holds for a command that is run now for the first time. */
    Keyspace.Terms terms() throws IOException {
        long now = now(node.database());
        return new Keyspace.Terms(now, now, valueMax);
    }

    private static long now(BlockDb db) {
        return db.expiryAfter(Duration.ZERO) / 1_000;
    }

    /**
     * Runs commands on what this server has, which must be {@link #current}. The future completes when their reply is complete; it never fails, because a failure is a reply
     * too.
     *
     * @param session runs what uses the reply
     */
    CompletableFuture<@Nullable Void> run(Work work, Reply reply, Executor session) {
        int begin = reply.size();
        long openings = node.openings();
        CompletableFuture<@Nullable Void> ended = begin(work, reply, session);
        return ended == DONE
                ? DONE
                : ended.exceptionally(failure -> {
                    reply.truncate(begin);
                    reply.error(Failures.text(node.openings() == openings ? failure : reopened(failure)));
                    return null;
                });
    }

    /** The failure of a command during which the database was closed, to be opened again. */
    private static Throwable reopened(Throwable thrown) {
        Throwable failure = Failures.cause(thrown);
        boolean known = failure instanceof OutcomeUnknownException || failure instanceof RefusedException;
        return !known && (failure instanceof IOException || failure instanceof IllegalStateException)
                ? new UnavailableException("the database was reopened during this command: repeat it")
                : failure;
    }

    private CompletableFuture<@Nullable Void> begin(Work work, Reply reply, Executor session) {
        boolean slow = false;
        for (Call call : work.calls()) {
            slow |= call.command().kind() == Command.Kind.SCAN || (call.writes() && !tables.isReady(call.table()));
        }
        return slow
                ? DONE.thenComposeAsync(begun -> prepared(work, reply, session), workers)
                : first(work, reply, session);
    }

    private CompletableFuture<@Nullable Void> prepared(Work work, Reply reply, Executor session) {
        try {
            for (Call call : work.calls()) {
                if (call.writes()) {
                    tables.prepare(call.table(), work.author());
                }
            }
        } catch (IOException | RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
        return first(work, reply, session);
    }

    private CompletableFuture<@Nullable Void> first(Work work, Reply reply, Executor session) {
        try {
            if (!work.writes()) {
                read(work, reply);
                return DONE;
            }
            return attempt(work, reply, session, terms().received(), 1);
        } catch (IOException | RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** Continues at once if a future is done, else in an executor. */
    private static <T extends @Nullable Object> CompletableFuture<@Nullable Void> then(
            CompletableFuture<T> future, Function<T, CompletableFuture<@Nullable Void>> next, Executor later) {
        return future.isDone() ? future.thenCompose(next) : future.thenComposeAsync(next, later);
    }

    private void read(Work work, Reply reply) throws IOException {
        BlockDb db = node.database();
        Snapshot snapshot = db.snapshot();
        Keyspace.Terms terms = terms();
        if (work.together() && isChanged(work.watched(), key -> snapshot.find(key.table(), key.bytes()))) {
            reply.noArray();
            return;
        }
        if (work.together()) {
            reply.array(work.calls().size());
        }
        for (Call call : work.calls()) {
            each(work, call, new StoredKeys(call.table(), terms, snapshot), reply);
        }
    }

    private interface Lookup {
        @Nullable
        Revision find(Work.Key key) throws IOException;
    }

    private static boolean isChanged(Map<Work.Key, Long> watched, Lookup lookup) throws IOException {
        for (Map.Entry<Work.Key, Long> each : watched.entrySet()) {
            Revision now = lookup.find(each.getKey());
            if (each.getValue() != (now == null ? -1 : now.sequence())) {
                return true;
            }
        }
        return false;
    }

    /** Runs one command. In a group, a refusal is its reply, and the others take effect. */
    private static void each(Work work, Call call, Keyspace keys, Reply reply) throws IOException {
        int begin = reply.size();
        try {
            call.run(keys, reply);
        } catch (CommandException e) {
            if (!work.together()) {
                throw e;
            }
            reply.truncate(begin);
            reply.error(String.valueOf(e.getMessage()));
        }
    }

    private CompletableFuture<@Nullable Void> attempt(
            Work work, Reply reply, Executor session, long received, int number) throws IOException {
        int begin = reply.size();
        BlockDb db = node.database();
        Transaction transaction = db.begin().author(work.author());
        List<Work.Key> written = work.written();
        CompletableFuture<@Nullable Void> locked;
        try {
            locked = lock(transaction, written.iterator());
        } catch (RuntimeException e) {
            locked = CompletableFuture.failedFuture(e);
        }
        boolean waited = !locked.isDone();
        return then(
                        locked,
                        ready -> {
                            try {
                                if (waited) {
                                    renew(transaction, written.get(0));
                                }
                                run(work, new Keyspace.Terms(received, now(db), valueMax), transaction, reply);
                                return node.commit(transaction, session).thenApply(commit -> null);
                            } catch (IOException | RuntimeException e) {
                                return CompletableFuture.failedFuture(e);
                            }
                        },
                        session)
                .exceptionallyCompose(thrown -> {
                    transaction.close();
                    Throwable failure = Failures.cause(thrown);
                    if (number == ATTEMPTS_MAX || !canRepeat(failure)) {
                        return CompletableFuture.failedFuture(failure);
                    }
                    reply.truncate(begin);
                    try {
                        return attempt(work, reply, session, received, number + 1);
                    } catch (IOException | RuntimeException e) {
                        return CompletableFuture.failedFuture(e);
                    }
                });
    }

    /** A value that has expired before its commit is refused. In the next attempt, the key is deleted instead. */
    private static boolean canRepeat(Throwable failure) {
        return failure instanceof ConflictException
                || failure instanceof DeadlockException
                || (failure instanceof RefusedException refused && refused.reason() == RefusedException.Reason.EXPIRED);
    }

    private static CompletableFuture<@Nullable Void> lock(Transaction transaction, Iterator<Work.Key> keys) {
        while (keys.hasNext()) {
            Work.Key key = keys.next();
            if (key.latin().isEmpty() || key.latin().length() > EntryLeaf.KEY_LENGTH_MAX) {
                continue;
            }
            CompletableFuture<Void> granted = transaction.lockAsync(key.table(), key.bytes());
            if (!granted.isDone() || granted.isCompletedExceptionally()) {
                return granted.thenCompose(next -> lock(transaction, keys));
            }
        }
        return DONE;
    }

    /** Lets a transaction that has waited for locks see what others have written meanwhile. */
    private static void renew(Transaction transaction, Work.Key locked) throws IOException {
        try {
            byte[] unused = transaction.getForUpdate(locked.table(), locked.bytes());
        } catch (ErasedException e) {
            // The command decides what that means.
        }
    }

    private static void run(Work work, Keyspace.Terms terms, Transaction transaction, Reply reply) throws IOException {
        if (work.together()) {
            if (isChanged(work.watched(), key -> transaction.find(key.table(), key.bytes()))) {
                reply.noArray();
                return;
            }
            reply.array(work.calls().size());
        }
        for (Call call : work.calls()) {
            Transaction.Savepoint before = transaction.savepoint();
            int size = reply.size();
            each(work, call, new TransactionKeys(call.table(), terms, transaction), reply);
            if (work.together() && reply.isErrorAt(size)) {
                transaction.rollbackTo(before);
            }
        }
    }
}
