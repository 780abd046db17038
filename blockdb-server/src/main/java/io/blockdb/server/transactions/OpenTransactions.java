package io.blockdb.server.transactions;

import io.blockdb.base.Author;
import io.blockdb.base.DaemonThreads;
import io.blockdb.db.BlockDb;
import io.blockdb.db.OutcomeUnknownException;
import io.blockdb.db.RefusedException;
import io.blockdb.locks.LockInfo;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.node.Node;
import io.blockdb.server.security.AccessGuard;
import io.blockdb.server.security.Caller;
import io.blockdb.server.security.GuardedStore;
import io.blockdb.service.Consistency;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.HostedStore;
import io.blockdb.service.MemoryBudget;
import io.blockdb.service.StoreException;
import io.blockdb.service.Task;
import io.blockdb.service.Tx;
import io.blockdb.service.WriteResult;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Collections;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The transactions that clients have begun on this server. It aborts those that nobody ends in time, and knows how each
 * has ended. No thread waits for a lock or a commit.
 *
 * <p>The id of a transaction begins with the name of the server that has it.
 *
 * <p>Threading: any thread.
 */
public final class OpenTransactions implements AutoCloseable {
    private static final int OPEN_MAX = 10_000;

    /** How many of the transactions that wrote nothing are remembered after their end. */
    private static final int ENDED_MAX = 10_000;

    private static final int LOCKS_MAX = 1_000;
    private static final int RANDOM_BYTES = 16;
    private static final Pattern ID = Pattern.compile("([!-~]{1,95})~[0-9a-f]{32}");

    /** The end of a transaction whose commit may have succeeded. */
    private static final String IN_DOUBT = "it is not known whether it was committed";

    private static final int THREADS_MIN = 4;

    /** With shards, a read waits for other members. */
    private static final int THREADS_FOR_SHARDS = 128;

    private static final int IDLE_SECONDS = 10;

    private final Node node;
    private final ServerConfig config;
    private final MemoryBudget memory;
    private final ThreadPoolExecutor threads;
    private final SecureRandom random = new SecureRandom();
    private final Map<String, OpenTransaction> open = new ConcurrentHashMap<>();

    /** How transactions ended that are not in the ledger. */
    private final Map<String, EndRecord> ended = Collections.synchronizedMap(new LinkedHashMap<>() {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<String, EndRecord> eldest) {
            return size() > ENDED_MAX;
        }
    });

    /** @param reason why it was aborted, which may name a key; an empty text if it only read */
    private record EndRecord(String author, String reason) {}

    /**
     * A request in a transaction.
     *
     * @param <T> its result
     */
    @FunctionalInterface
    public interface Work<T> {
        /** Starts it. The transaction is free for the next request when the future completes. */
        CompletableFuture<T> in(MeteredTx transaction) throws IOException;
    }

    /** No transactions so far. */
    public OpenTransactions(Node node, ServerConfig config, MemoryBudget memory) {
        this.node = node;
        this.config = config;
        this.memory = memory;
        int most = Math.max(
                node.shards() == null ? THREADS_MIN : THREADS_FOR_SHARDS,
                2 * Runtime.getRuntime().availableProcessors());
        this.threads = new ThreadPoolExecutor(
                most,
                most,
                IDLE_SECONDS,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                DaemonThreads.named("blockdb-transactions"));
        threads.allowCoreThreadTimeOut(true);
    }

    /** Runs what reads from the disk or waits for other members. */
    public Executor threads() {
        return threads;
    }

    /** The name of the server that has a transaction; null if the text is no id of one. */
    public static @Nullable String holder(String id) {
        Matcher parts = ID.matcher(id);
        return parts.matches() ? parts.group(1) : null;
    }

    /** The refusal of an id that the caller has no transaction with. */
    public static StoreException unknown(String id) {
        return new StoreException(ErrorCode.NOT_FOUND, "there is no transaction '" + id + "'");
    }

    /**
     * Begins a transaction, and completes with its id. It is aborted after a while.
     *
     * @param nonce the hex digits that the id ends with, or none. They let a client tell its commit from an earlier one
     */
    public CompletableFuture<String> begin(
            AccessGuard guard, Duration timeout, boolean readOnly, String nonce, Author onBehalfOf) {
        if (readOnly && onBehalfOf.hasEndUser()) {
            throw new IllegalArgumentException(
                    "a read-only transaction records no end user: omit read_only, or on_behalf_of and reference");
        }
        byte[] bytes = new byte[RANDOM_BYTES - nonce.length() / 2];
        random.nextBytes(bytes);
        String id = node.nodeId() + "~" + HexFormat.of().formatHex(bytes) + nonce;
        long openings = node.openings();
        return Task.startIn(
                        threads,
                        () -> guard.store()
                                .beginGuarded(new Tx.Options(
                                        id,
                                        onBehalfOf.toString(),
                                        readOnly,
                                        Consistency.LINEARIZABLE,
                                        !nonce.isEmpty())))
                .thenApply(begun -> {
                    try {
                        if (open.size() >= OPEN_MAX) {
                            throw new StoreException(
                                    ErrorCode.BUSY,
                                    "this server already has " + OPEN_MAX + " open transactions, the maximum");
                        }
                        MeteredTx counted = new MeteredTx(begun, begun.readOnly(), config, memory);
                        add(new OpenTransaction(id, guard.caller().id(), openings, begun, counted), timeout);
                        return id;
                    } catch (RuntimeException e) {
                        begun.rollback();
                        throw e;
                    }
                });
    }

    private void add(OpenTransaction added, Duration timeout) {
        open.put(added.id, added);
        CompletableFuture<?> unused = added.end
                .copy()
                .orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
                .exceptionally(late -> {
                    boolean unusedAnswer =
                            tryAbort(added, "it was not ended within " + timeout.toSeconds() + " seconds");
                    return null;
                });
    }

    /** Does a request in a transaction. A deadlock aborts the transaction. */
    public <T> CompletableFuture<T> inside(AccessGuard guard, String id, Work<T> work) {
        return Task.later(threads, () -> enter(guard, id, false))
                .thenCompose(held -> Task.start(() -> work.in(held.counted)).whenComplete((result, failure) -> {
                    if (failure != null && ErrorCode.of(failure) == ErrorCode.DEADLOCK) {
                        abort(held, String.valueOf(Task.cause(failure).getMessage()));
                    }
                    leave(held);
                }));
    }

    /** The transaction, for this request alone. */
    private OpenTransaction enter(AccessGuard guard, String id, boolean toCommit) throws IOException {
        OpenTransaction held = open(guard, id);
        if (held == null) {
            throw end(guard, id).refusal();
        }
        if (!held.enter(toCommit)) {
            throw new NotOpenException(
                    null, "another request of this transaction is in progress: send them one after the other");
        }
        held.transaction.continueAs(guard);
        return held;
    }

    /** The transaction if it is open, or null. */
    private @Nullable OpenTransaction open(AccessGuard guard, String id) throws IOException {
        BlockDb unused = node.database(); // Without one, nothing can be said.
        OpenTransaction held = open.get(id);
        if (held == null) {
            return null;
        }
        checkOwner(guard, held.author, id);
        if (held.openings != node.openings()) {
            abort(held, "the database was reopened");
            return null;
        }
        return held;
    }

    private static void checkOwner(AccessGuard guard, String author, String id) throws IOException {
        Caller caller = guard.now();
        if (!author.equals(caller.id()) && !caller.isAdmin()) {
            throw unknown(id);
        }
    }

    /** How a transaction has ended; empty while it is open here. If that is not certain, it is aborted now. */
    public CompletableFuture<Optional<TransactionEnd>> state(AccessGuard guard, String id) {
        return Task.later(threads, () -> open(guard, id) == null ? Optional.of(end(guard, id)) : Optional.empty());
    }

    /** As {@link #state}, for a transaction of another server, which does not answer. */
    public CompletableFuture<TransactionEnd> lost(AccessGuard guard, String id) {
        return Task.later(threads, () -> end(guard, id));
    }

    private TransactionEnd end(AccessGuard guard, String id) throws IOException {
        EndRecord fate = ended.get(id);
        if (fate != null) {
            checkOwner(guard, fate.author, id);
        }
        if (fate != null && !fate.reason.equals(IN_DOUBT)) {
            return TransactionEnd.without(fate.reason);
        }
        GuardedStore store = guard.store();
        boolean alone = fate == null && node.shards() == null && node.clusterRole() == null;
        String reason = alone
                ? "its id is unknown to this server: the server was restarted, or the id is wrong"
                : fate == null ? "the server that had it was restarted or does not answer" : fate.reason;
        // A caller who may not write has no commit under way, and must not make the ledger grow.
        if (alone || !Task.await(guard.confirm(Consistency.LINEARIZABLE, 0)).mayWriteAny()) {
            HostedStore.EndedTransaction known = store.outcome(id);
            return known == null ? TransactionEnd.without(reason) : TransactionEnd.of(known);
        }
        return TransactionEnd.of(store.abort(id, reason));
    }

    /** Commits a transaction. A repeated commit gets the same answer. */
    public CompletableFuture<TransactionEnd> commit(AccessGuard guard, String id) {
        return Task.startIn(threads, () -> {
            if (open(guard, id) != null) {
                return commit(enter(guard, id, true));
            }
            TransactionEnd end = end(guard, id);
            if (!end.committed()) {
                throw end.refusal();
            }
            return CompletableFuture.completedFuture(end);
        });
    }

    private CompletableFuture<TransactionEnd> commit(OpenTransaction held) throws IOException {
        CompletableFuture<@Nullable WriteResult> committed;
        try {
            committed = held.transaction.commit(List.of(), threads);
        } catch (IOException | RuntimeException e) {
            // Nothing was tried, so the client can repeat the request.
            leave(held);
            throw e;
        }
        return committed
                .whenComplete((written, failure) ->
                        forget(held, failure != null ? abortReason(Task.cause(failure)) : written == null ? "" : null))
                .thenApply(written -> written == null ? TransactionEnd.without("") : TransactionEnd.of(written));
    }

    private static @Nullable String abortReason(Throwable failure) {
        if (failure instanceof OutcomeUnknownException) {
            return IN_DOUBT;
        }
        boolean recorded = failure instanceof RefusedException refused
                && refused.reason() == RefusedException.Reason.TRANSACTION_ENDED;
        return recorded ? null : "its commit failed: " + failure.getMessage();
    }

    /** Rolls a transaction back. That can be repeated. */
    public CompletableFuture<TransactionEnd> rollback(AccessGuard guard, String id) {
        return Task.later(threads, () -> {
            OpenTransaction held = open(guard, id);
            if (held != null) {
                abort(held, "it was rolled back");
            }
            TransactionEnd end = held == null ? end(guard, id) : TransactionEnd.without("it was rolled back");
            if (end.committed()) {
                throw end.refusal();
            }
            return end;
        });
    }

    /** What the transactions of this server have locked, and what they wait for. */
    public List<LockInfo> locks(AccessGuard guard) throws IOException {
        guard.now().requireAdmin();
        return node.database().transactions().locks(LOCKS_MAX);
    }

    private void abort(OpenTransaction held, String reason) {
        if (!tryAbort(held, reason)) {
            throw new NotOpenException(
                    null, "the transaction is being committed: ask for its state to see how it has ended");
        }
    }

    /**
     * Aborts a transaction now, or when the request in progress is over. Returns false if that request is a commit,
     * which may still succeed.
     */
    private boolean tryAbort(OpenTransaction held, String reason) {
        if (held.requestAbort(reason)) {
            held.transaction.rollback();
            forget(held, reason);
        }
        return !held.isCommitting();
    }

    /** Ends a request, and aborts the transaction if it has to be. */
    private void leave(OpenTransaction held) {
        held.counted.endRequest();
        String reason = held.leave();
        if (reason != null) {
            held.transaction.rollback();
            forget(held, reason);
        }
    }

    /** @param reason as in {@link EndRecord}; null if the ledger says how the transaction has ended */
    private void forget(OpenTransaction held, @Nullable String reason) {
        if (reason != null) {
            ended.put(held.id, new EndRecord(held.author, reason));
        }
        if (open.remove(held.id, held)) {
            held.counted.close();
            held.end.complete(null);
        }
    }

    /** Aborts all transactions, because the server stops. */
    @Override
    public void close() {
        for (OpenTransaction each : open.values()) {
            boolean unused = tryAbort(each, "the server was stopped");
        }
        threads.shutdown();
    }
}
