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
 * The registry of the interactive transactions that clients have begun on this server. It aborts those that time out,
 * and reports the outcome of those that have ended. No thread blocks on a lock or a commit.
 *
 * <p>A transaction's id begins with the node id of the server that owns it.
 *
 * <p>Threading: thread-safe.
 */
public final class OpenTransactions implements AutoCloseable {
    private static final int OPEN_MAX = 10_000;

    /** The number of outcomes remembered in memory for transactions that ended without a ledger entry. */
    private static final int ENDED_MAX = 10_000;

    private static final int LOCKS_MAX = 1_000;
    private static final int RANDOM_BYTES = 16;
    private static final Pattern ID = Pattern.compile("([!-~]{1,95})~[0-9a-f]{32}");

    /** The abort reason that marks an in-doubt transaction, whose commit may have succeeded. */
    private static final String IN_DOUBT = "it is not known whether it was committed";

    private static final int THREADS_MIN = 4;

    /** The minimum pool size in a sharded database, where reads block on other members. */
    private static final int THREADS_FOR_SHARDS = 128;

    private static final int IDLE_SECONDS = 10;

    private final Node node;
    private final ServerConfig config;
    private final MemoryBudget memory;
    private final ThreadPoolExecutor threads;
    private final SecureRandom random = new SecureRandom();
    private final Map<String, OpenTransaction> open = new ConcurrentHashMap<>();

    /** The outcomes of recently ended transactions that the ledger does not record, by transaction id. */
    private final Map<String, EndRecord> ended = Collections.synchronizedMap(new LinkedHashMap<>() {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<String, EndRecord> eldest) {
            return size() > ENDED_MAX;
        }
    });

    /**
     * The in-memory outcome of a transaction.
     *
     * @param author the id of the principal that began the transaction
     * @param reason why the transaction was aborted, which may name a key; empty if it committed without writing
     */
    private record EndRecord(String author, String reason) {}

    /**
     * The work of one request inside an open transaction.
     *
     * @param <T> the type of its result
     */
    @FunctionalInterface
    public interface Work<T> {
        /**
         * Starts the work. The transaction becomes available to the next request when the returned future completes.
         */
        CompletableFuture<T> in(MeteredTx transaction) throws IOException;
    }

    /** Creates an empty registry with its own thread pool. */
    public OpenTransactions(Node node, ServerConfig config, MemoryBudget memory) {
        this.node = node;
        this.config = config;
        this.memory = memory;
        int poolSize = Math.max(
                node.shards() == null ? THREADS_MIN : THREADS_FOR_SHARDS,
                2 * Runtime.getRuntime().availableProcessors());
        this.threads = new ThreadPoolExecutor(
                poolSize,
                poolSize,
                IDLE_SECONDS,
                TimeUnit.SECONDS,
                new LinkedBlockingQueue<>(),
                DaemonThreads.named("blockdb-transactions"));
        threads.allowCoreThreadTimeOut(true);
    }

    /** Returns the executor for transaction work that reads from disk or blocks on other members. */
    public Executor threads() {
        return threads;
    }

    /** Returns the node id of the server that owns a transaction; null if the string is not a transaction id. */
    public static @Nullable String holder(String id) {
        Matcher parts = ID.matcher(id);
        return parts.matches() ? parts.group(1) : null;
    }

    /** Returns the error for a transaction id that does not exist or belongs to another caller. */
    public static StoreException unknown(String id) {
        return new StoreException(ErrorCode.NOT_FOUND, "there is no transaction '" + id + "'");
    }

    /**
     * Begins a transaction, and completes with its id. The transaction is aborted if it is still open after
     * {@code timeout}.
     *
     * @param nonce client-chosen hex digits with which the id ends, or an empty string. They let a client distinguish
     *     its own commit from an earlier one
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
                    boolean unusedResult =
                            tryAbort(added, "it was not ended within " + timeout.toSeconds() + " seconds");
                    return null;
                });
    }

    /** Runs a request inside an open transaction. If the request fails with a deadlock, the transaction is aborted. */
    public <T> CompletableFuture<T> inside(AccessGuard guard, String id, Work<T> work) {
        return Task.later(threads, () -> enter(guard, id, false))
                .thenCompose(held -> Task.start(() -> work.in(held.counted)).whenComplete((result, failure) -> {
                    if (failure != null && ErrorCode.of(failure) == ErrorCode.DEADLOCK) {
                        abort(held, String.valueOf(Task.cause(failure).getMessage()));
                    }
                    leave(held);
                }));
    }

    /** Claims an open transaction exclusively for the current request. Throws if it has ended or is in use. */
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

    /**
     * Returns a transaction that is open on this server, after checking that the caller owns it or is an admin. Returns
     * null if it is not open. A transaction that began before the database was reopened is aborted here, and also
     * yields null.
     */
    private @Nullable OpenTransaction open(AccessGuard guard, String id) throws IOException {
        BlockDb unused = node.database(); // Throws if no database is open.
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

    /**
     * Completes with a transaction's outcome, or empty while the transaction is open on this server. If a commit may
     * still be in flight, and the caller may write, this settles the outcome by recording an abort, unless the commit
     * got there first.
     */
    public CompletableFuture<Optional<TransactionEnd>> state(AccessGuard guard, String id) {
        return Task.later(threads, () -> open(guard, id) == null ? Optional.of(end(guard, id)) : Optional.empty());
    }

    /**
     * Completes with the outcome of a transaction whose server does not respond. An uncertain outcome is settled as in
     * {@link #state}.
     */
    public CompletableFuture<TransactionEnd> lost(AccessGuard guard, String id) {
        return Task.later(threads, () -> end(guard, id));
    }

    private TransactionEnd end(AccessGuard guard, String id) throws IOException {
        EndRecord remembered = ended.get(id);
        if (remembered != null) {
            checkOwner(guard, remembered.author, id);
        }
        if (remembered != null && !remembered.reason.equals(IN_DOUBT)) {
            return TransactionEnd.without(remembered.reason);
        }
        GuardedStore store = guard.store();
        boolean unknownOnStandalone = remembered == null && node.shards() == null && node.clusterRole() == null;
        String reason = unknownOnStandalone
                ? "its id is unknown to this server: the server was restarted, or the id is wrong"
                : remembered == null ? "the server that had it was restarted or does not answer" : remembered.reason;
        // Just look up the outcome, without recording an abort, where no commit can be in flight: on a standalone
        // server that does not know the id, or for a caller without write permission. Such a caller must not add
        // entries to the ledger anyway.
        if (unknownOnStandalone
                || !Task.await(guard.confirm(Consistency.LINEARIZABLE, 0)).mayWriteAny()) {
            HostedStore.EndedTransaction known = store.outcome(id);
            return known == null ? TransactionEnd.without(reason) : TransactionEnd.of(known);
        }
        return TransactionEnd.of(store.abort(id, reason));
    }

    /** Commits a transaction. This is idempotent: a repeated commit gets the same result. */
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
            // The commit was not attempted, so keep the transaction open for the client to retry.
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

    /** Rolls back a transaction. This is idempotent, but fails if the transaction has committed or is committing. */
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

    /** Returns the locks that this server's transactions hold or wait for. Requires the admin role. */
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
     * Aborts a transaction immediately, or once the request in progress has finished. Returns false if that request is
     * a commit, which may still succeed.
     */
    private boolean tryAbort(OpenTransaction held, String reason) {
        if (held.requestAbort(reason)) {
            held.transaction.rollback();
            forget(held, reason);
        }
        return !held.isCommitting();
    }

    /** Releases a transaction after a request, and performs any abort that was requested in the meantime. */
    private void leave(OpenTransaction held) {
        held.counted.endRequest();
        String reason = held.leave();
        if (reason != null) {
            held.transaction.rollback();
            forget(held, reason);
        }
    }

    /**
     * Removes an ended transaction from the registry, and releases its memory.
     *
     * @param reason the outcome to remember, as in {@link EndRecord}; null if the ledger records the outcome
     */
    private void forget(OpenTransaction held, @Nullable String reason) {
        if (reason != null) {
            ended.put(held.id, new EndRecord(held.author, reason));
        }
        if (open.remove(held.id, held)) {
            held.counted.close();
            held.end.complete(null);
        }
    }

    /** Aborts all open transactions, and shuts down the thread pool. Called when the server stops. */
    @Override
    public void close() {
        for (OpenTransaction each : open.values()) {
            boolean unused = tryAbort(each, "the server was stopped");
        }
        threads.shutdown();
    }
}
