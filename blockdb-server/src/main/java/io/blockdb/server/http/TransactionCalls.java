package io.blockdb.server.http;

import io.blockdb.db.BlockDb;
import io.blockdb.db.BlockInfo;
import io.blockdb.db.Commit;
import io.blockdb.db.OutcomeUnknownException;
import io.blockdb.db.RefusedException;
import io.blockdb.db.Transaction;
import io.blockdb.db.TransactionOutcome;
import io.blockdb.locks.DeadlockException;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.http.TransactionCall.Answer;
import io.blockdb.server.http.TransactionEntries.Wanted;
import io.blockdb.server.http.TransactionEntries.Work;
import io.blockdb.server.node.Node;
import io.blockdb.server.node.NodeShards;
import io.blockdb.server.node.UnavailableException;
import io.blockdb.server.security.Caller;
import io.blockdb.service.Consistency;
import io.blockdb.shards.Ending;
import io.blockdb.shards.ShardTransaction;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Carries out what clients ask of the transactions that this server has. No thread waits for a lock or a commit.
 *
 * <p>The id of a transaction begins with the name of the server that has it.
 *
 * <p>Threading: any thread.
 */
final class TransactionCalls {
    private static final int RANDOM_BYTES = 16;
    private static final char AFTER_NODE = '~';

    /** The end of a transaction whose commit may have succeeded. */
    private static final String IN_DOUBT = "it is not known whether it was committed";

    private final Node node;
    private final Duration timeoutMax;
    private final Executor threads;
    private final OpenTransactions transactions;
    private final TransactionEntries entries;
    private final SecureRandom random = new SecureRandom();

    /**
     * @param timeoutMax how long a transaction may be open
     * @param threads runs what reads from the disk
     */
    TransactionCalls(Node node, ServerConfig.Limits limits, Duration timeoutMax, Executor threads) {
        this.node = node;
        this.timeoutMax = timeoutMax;
        this.threads = threads;
        this.transactions = new OpenTransactions(limits);
        this.entries = new TransactionEntries(limits, transactions);
    }

    /** The name of the server that has a transaction. */
    static String holder(String id) {
        int end = id.lastIndexOf(AFTER_NODE);
        if (end < 1 || id.length() != end + 1 + 2 * RANDOM_BYTES) {
            throw unknown(id);
        }
        return id.substring(0, end);
    }

    private static Problem unknown(String id) {
        return new Problem(Problem.Kind.NOT_FOUND, "there is no transaction '" + Shown.text(id) + "'");
    }

    /** Answers a call. The future fails with what {@link Problems} knows. */
    CompletableFuture<Answer> answer(Caller caller, TransactionCall call) {
        return switch (call.action()) {
            case BEGIN -> begin(caller, call.body());
            case STATE -> later(() -> state(caller, call.id()));
            case COMMIT ->
                later(() -> toCommit(caller, call.id()))
                        .thenCompose(held ->
                                held.isPresent() ? commit(held.get()) : later(() -> committedBefore(call.id())));
            case ROLLBACK -> later(() -> rollback(caller, call.id()));
            case LOCKS ->
                later(() -> {
                    caller.requireAdmin();
                    return Answer.of(LockList.of(node));
                });
            case GET -> get(caller, call.id(), entries.wanted(caller, call.body()));
            case SCAN -> inside(caller, call.id(), entries.scan(caller, call.body()));
            case PUT -> inside(caller, call.id(), entries.put(caller, call.body()));
            case DELETE -> inside(caller, call.id(), entries.delete(caller, call.body()));
        };
    }

    void close() {
        transactions.close();
    }

    // ---- Running

    private interface Task<T> {
        T run() throws IOException;
    }

    private <T> CompletableFuture<T> later(Task<T> task) {
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        return task.run();
                    } catch (IOException e) {
                        throw new CompletionException(e);
                    }
                },
                threads);
    }

    private CompletableFuture<Answer> inside(Caller caller, String id, Work work) {
        return later(() -> {
            OpenTransaction held = enter(caller, id, false);
            try {
                return Answer.of(work.in(held));
            } finally {
                transactions.leave(held);
            }
        });
    }

    /** The transaction, for this request alone. */
    private OpenTransaction enter(Caller caller, String id, boolean toCommit) throws IOException {
        OpenTransaction held = open(caller, id);
        if (held == null) {
            throw ended(end(id));
        }
        if (!held.enter(toCommit)) {
            throw busy("another request of this transaction is in progress: send them one after the other");
        }
        return held;
    }

    private static Problem busy(String message) {
        return new Problem(Problem.Kind.CONFLICT, message).with("reason", "TRANSACTION_BUSY");
    }

    /** @throws Problem if the transaction is being committed */
    private void abort(OpenTransaction held, String reason) {
        if (!transactions.abort(held, reason)) {
            throw busy("the transaction is being committed: ask for its state to see how it has ended");
        }
    }

    /** The transaction if it is open, or null. */
    private @Nullable OpenTransaction open(Caller caller, String id) throws UnavailableException {
        OpenTransaction held = transactions.find(id);
        if (held == null) {
            return null;
        }
        if (!held.author().equals(caller.id()) && !caller.isAdmin()) {
            throw unknown(id);
        }
        if (held.database() != node.database()) {
            abort(held, "the database was reopened");
            return null;
        }
        return held;
    }

    private CompletableFuture<Answer> get(Caller caller, String id, Wanted wanted) {
        if (!wanted.forUpdate()) {
            return inside(caller, id, held -> entries.get(held, wanted));
        }
        return later(() -> enter(caller, id, false))
                .thenCompose(held -> lockAndGet(held, wanted).whenComplete((answer, failure) -> {
                    if (failure != null && Problems.cause(failure) instanceof DeadlockException deadlock) {
                        abort(held, String.valueOf(deadlock.getMessage()));
                    }
                    transactions.leave(held);
                }));
    }

    private CompletableFuture<Answer> lockAndGet(OpenTransaction held, Wanted wanted) {
        try {
            TransactionEntries.requireWritable(held);
            return held.transaction()
                    .lock(wanted.table(), wanted.key(), threads)
                    .thenCompose(locked -> later(() -> Answer.of(entries.get(held, wanted))));
        } catch (RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    // ---- Begin and end

    private CompletableFuture<Answer> begin(Caller caller, byte[] body) {
        JsonBody fields = JsonBody.of(body, "timeout_seconds", "read_only");
        long seconds = fields.number("timeout_seconds", timeoutMax.toSeconds());
        if (seconds < 1 || seconds > timeoutMax.toSeconds()) {
            throw Problem.invalid("timeout_seconds must be 1 to " + timeoutMax.toSeconds()
                    + " (cluster.transaction_timeout), is " + seconds);
        }
        boolean readOnly = fields.truth("read_only", false);
        CompletableFuture<Void> current;
        try {
            current = node.awaitCurrent(Consistency.LINEARIZABLE, 0);
        } catch (UnavailableException e) {
            return CompletableFuture.failedFuture(e);
        }
        return current.thenCompose(now -> later(() -> begin(caller, Duration.ofSeconds(seconds), readOnly)));
    }

    private Answer begin(Caller caller, Duration timeout, boolean readOnly) throws IOException {
        byte[] bytes = new byte[RANDOM_BYTES];
        random.nextBytes(bytes);
        String id = node.nodeId() + AFTER_NODE + HexFormat.of().formatHex(bytes);
        BlockDb db = node.database();
        NodeShards shards = node.shards();
        ShardTransaction spread = shards == null ? null : shards.all().begin(id, caller.id(), readOnly);
        Transaction begun =
                readOnly ? db.transactions().beginReadOnly() : db.transactions().begin(id);
        ServedTransaction served = shards == null || spread == null
                ? new LedgerTransaction(node, db, begun.author(caller.id()))
                : new SpreadTransaction(shards, spread, begun);
        transactions.add(new OpenTransaction(id, caller.id(), db, served, readOnly), timeout);
        return new Answer(201, 0, Json.success(json -> {
            json.writeStringField("tx_id", id);
            json.writeStringField("state", "open");
            json.writeNumberField("timeout_seconds", timeout.toSeconds());
        }));
    }

    /** How a transaction has ended. The place in the ledger is null if it wrote nothing. */
    private record End(
            boolean committed, String reason, @Nullable BlockInfo block, long sequence, String ledger) {
        static End without(String fate) {
            return new End(fate.isEmpty(), fate, null, -1, "");
        }
    }

    /** How a transaction that is not open has ended. If that is not certain, it is aborted now. */
    private End end(String id) throws IOException {
        BlockDb db = node.database();
        NodeShards shards = node.shards();
        TransactionOutcome outcome = shards == null ? db.transactions().outcome(id) : null;
        String fate = transactions.ended(id);
        if (outcome == null && fate != null && !fate.equals(IN_DOUBT)) {
            return End.without(fate);
        }
        if (outcome == null && fate == null && shards == null && node.clusterRole() == null) {
            return End.without("this server does not know it: the server was restarted, or the id is wrong");
        }
        String reason = fate == null ? "the server that had it was restarted or does not answer" : fate;
        if (shards == null) {
            return settle(db, id, outcome, reason);
        }
        Ending ending = shards.all().settle(id, reason);
        return new End(
                ending.outcome().committed(),
                ending.outcome().reason(),
                ending.block(),
                ending.outcome().sequence(),
                shards.all().layout().ledger(ending.shard()).toString());
    }

    /** Answers a call for a transaction of another server, which does not answer. */
    CompletableFuture<Answer> answerForLost(TransactionCall call) {
        return later(() -> {
            End end = end(call.id());
            boolean fits = switch (call.action()) {
                case STATE -> true;
                case COMMIT -> end.committed();
                case ROLLBACK -> !end.committed();
                default -> false;
            };
            if (!fits) {
                throw ended(end);
            }
            return Answer.of(shown(call.id(), end));
        });
    }

    private static End settle(BlockDb db, String id, @Nullable TransactionOutcome known, String reason)
            throws IOException {
        TransactionOutcome outcome = known == null ? db.transactions().abort(id, reason) : known;
        return new End(
                outcome.committed(),
                outcome.reason(),
                db.blockOf(outcome.sequence()),
                outcome.sequence(),
                Ledgers.id(db));
    }

    /** The answer to a request for a transaction that has ended. */
    private static Problem ended(End end) {
        return new Problem(
                        Problem.Kind.TRANSACTION_ENDED,
                        end.committed()
                                ? "the transaction was already committed"
                                : "the transaction was aborted: " + end.reason() + "; begin a new one")
                .with("state", end.committed() ? "committed" : "aborted");
    }

    private Answer state(Caller caller, String id) throws IOException {
        OpenTransaction held = open(caller, id);
        if (held == null) {
            return Answer.of(shown(id, end(id)));
        }
        return Answer.of(Json.success(json -> {
            json.writeStringField("tx_id", id);
            json.writeStringField("state", "open");
        }));
    }

    private static byte[] shown(String id, End end) {
        return Json.success(json -> {
            json.writeStringField("tx_id", id);
            json.writeStringField("state", end.committed() ? "committed" : "aborted");
            if (!end.committed()) {
                json.writeStringField("reason", end.reason());
            }
            BlockInfo block = end.block();
            if (block != null) {
                json.writeStringField("ledger_id", end.ledger());
                json.writeNumberField("sequence_number", end.sequence());
                ReadResource.place(json, block);
            }
        });
    }

    /** The transaction, for this request alone; empty if it has ended. */
    private Optional<OpenTransaction> toCommit(Caller caller, String id) throws IOException {
        return open(caller, id) == null ? Optional.empty() : Optional.of(enter(caller, id, true));
    }

    /** Answers a repeated commit. */
    private Answer committedBefore(String id) throws IOException {
        End end = end(id);
        if (!end.committed()) {
            throw ended(end);
        }
        return Answer.of(shown(id, end));
    }

    private CompletableFuture<Answer> commit(OpenTransaction held) {
        CompletableFuture<ServedTransaction.@Nullable Committed> committed;
        try {
            committed = held.transaction().commit(threads);
        } catch (IOException | RuntimeException e) {
            // Nothing was tried, so the client can repeat the request.
            transactions.leave(held);
            return CompletableFuture.failedFuture(e);
        }
        return committed.handle((commit, thrown) -> {
            if (thrown == null) {
                transactions.end(held, commit == null ? "" : null);
                return Answer.of(shown(held.id(), commit));
            }
            Throwable failure = Problems.cause(thrown);
            transactions.end(held, fate(failure));
            throw new CompletionException(failure);
        });
    }

    private static @Nullable String fate(Throwable failure) {
        if (failure instanceof OutcomeUnknownException) {
            return IN_DOUBT;
        }
        boolean recorded = failure instanceof RefusedException refused
                && refused.reason() == RefusedException.Reason.TRANSACTION_ENDED;
        return recorded ? null : "its commit failed: " + failure.getMessage();
    }

    private static byte[] shown(String id, ServedTransaction.@Nullable Committed committed) {
        return Json.success(json -> {
            json.writeStringField("tx_id", id);
            json.writeStringField("state", "committed");
            if (committed != null) {
                Commit commit = committed.commit();
                json.writeStringField("ledger_id", committed.ledger());
                json.writeNumberField("sequence_number", commit.sequence() + commit.entries() - 1);
                WriteResource.place(json, commit);
            }
        });
    }

    private Answer rollback(Caller caller, String id) throws IOException {
        OpenTransaction held = open(caller, id);
        if (held != null) {
            abort(held, "it was rolled back");
        }
        End end = held == null ? end(id) : End.without("it was rolled back");
        if (end.committed()) {
            throw ended(end);
        }
        return Answer.of(shown(id, end));
    }
}
