package io.blockdb.client;

import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.client.trust.WriteCheck;
import io.blockdb.client.wire.ApiCall;
import io.blockdb.client.wire.ResponseFields;
import io.blockdb.client.wire.TxCalls;
import io.blockdb.client.wire.Write;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.ErrorCode;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes that take effect together or not at all. Its reads see the database as it was at its begin, and its
 * own writes. Its commit succeeds only if nothing that it has read has changed.
 *
 * <p>The server aborts a transaction that is not ended in time, usually within 30 seconds. If a read or a write gets no
 * answer, the transaction is rolled back, and the call throws an {@link UnreachableException}. After a write has
 * failed, the commit throws the same exception, so that the other writes do not take effect without it.
 *
 * <p>Threading: one thread at a time.
 */
public final class Transaction implements AutoCloseable {
    private final ClientCallExecutor runner;
    private final TxCalls calls;
    private final Function<Commit, CompletableFuture<Commit>> check;
    private boolean open = true;

    /** False if it only reads, and once a commit was sent. Then a failed write changes nothing of its outcome. */
    private boolean takesWrites = true;

    /** Null unless the commit is verified. */
    private final @Nullable WriteCheck verified;

    private @Nullable ProvedCommit proved;

    /** The last failure after which a new transaction may succeed, or null. */
    private @Nullable BlockDbClientException setback;

    /** Why a write has failed, or null. */
    private @Nullable RuntimeException failedWrite;

    /** @param check fails if a commit belongs to another database */
    Transaction(
            ClientCallExecutor runner,
            boolean readOnly,
            Author onBehalfOf,
            Function<Commit, CompletableFuture<Commit>> check) {
        this.runner = runner;
        this.calls = runner.call(TxCalls.begin(readOnly, null, onBehalfOf));
        this.check = check;
        this.takesWrites = !readOnly;
        this.verified = null;
    }

    /** A transaction whose commit is verified. */
    Transaction(ClientCallExecutor runner, Author onBehalfOf, WriteCheck verified) {
        String nonce = WriteCheck.newNonce();
        this.runner = runner;
        this.calls = runner.call(verified.withKeys(TxCalls.begin(false, nonce, onBehalfOf)));
        this.check = CompletableFuture::completedFuture;
        this.verified = verified;
        WriteCheck.requireFresh(calls.id(), nonce);
    }

    /** Runs work in a transaction and commits it. After a setback it does so again, until the time is over. */
    static <T extends @Nullable Object> T repeat(
            ClientCallExecutor runner, Supplier<Transaction> begin, Function<Transaction, T> work) {
        ClientBackoff backoff = runner.transport().retryPolicy();
        while (true) {
            Transaction transaction = begin.get();
            Duration pause;
            try (transaction) {
                T result = work.apply(transaction);
                if (result instanceof Future<?> later && (!later.isDone() || hasFailed(later))) {
                    throw new IllegalArgumentException("the work of a transaction has returned a future that has not"
                            + " succeeded, so nothing was written: wait for it inside the work");
                }
                Optional<Commit> unused = transaction.commit();
                return result;
            } catch (BlockDbClientException e) {
                pause = e.equals(transaction.setback) ? backoff.next(null) : null;
                if (pause == null) {
                    throw e;
                }
            }
            runner.pause(pause);
        }
    }

    private static boolean hasFailed(Future<?> done) {
        return done.isCancelled() || (done instanceof CompletableFuture<?> known && known.isCompletedExceptionally());
    }

    /** Its id, with which {@link BlockDbClient#bundle} proves it after the commit. */
    public String id() {
        return calls.id();
    }

    /**
     * The newest value of a key; empty if it is absent. The sequence is -1 if this transaction has written it.
     *
     * @throws RefusedException if the value was erased, or the transaction has been aborted
     */
    public Optional<Row> get(Key key) {
        return get(key, false);
    }

    /** Like {@link #get}, but locks the key until the end, and reads its present value. Other writers wait. */
    public Optional<Row> getForUpdate(Key key) {
        return get(key, true);
    }

    private Optional<Row> get(Key key, boolean lock) {
        return call(calls.get(key.tableName(), key.bytes(), EntryDetail.VALUE, lock)
                .map(ResultConverter::row)
                .orEmpty(ErrorCode.NOT_FOUND));
    }

    /**
     * The keys of a range, in pages of 100. The commit depends on the pages that were fetched.
     *
     * @throws IllegalArgumentException if the scan is reversed, or asks for an earlier state
     */
    public Iterable<Row> scan(Scan scan) {
        if (scan.reverse() || scan.moment() != null) {
            throw new IllegalArgumentException("a transaction scans only its own state, and only forwards");
        }
        TableName table = TableName.of(scan.table());
        return () -> new PagingIterator<>(cursor ->
                call(calls.scan(table, scan.range(), EntryDetail.VALUE, cursor).map(ResultConverter::rows)));
    }

    /** Puts a key at the commit. */
    public void put(Key key, byte[] value) {
        write(() -> new Batch().put(key, value));
    }

    /** Like {@link #put(Key, byte[])}; the value is the text in UTF-8. */
    public void put(Key key, String value) {
        write(() -> new Batch().put(key, value));
    }

    /** Like {@link #put(Key, byte[])}, with a lifetime as in {@link Batch#put(Key, byte[], Duration)}. */
    public void put(Key key, byte[] value, Duration timeToLive) {
        write(() -> new Batch().put(key, value, timeToLive));
    }

    /** Deletes a key of a versioned table at the commit. */
    public void delete(Key key) {
        write(() -> new Batch().delete(key));
    }

    private void write(Supplier<Batch> one) {
        checkOpen();
        try {
            Write write = one.get().writes().get(0);
            ResponseFields unused = call(calls.write(write));
            if (verified != null) {
                verified.sent(write);
            }
        } catch (RuntimeException e) {
            failedWrite = takesWrites ? e : null;
            throw e;
        }
    }

    private <T> T call(ApiCall<T> call) {
        checkOpen();
        try {
            return runner.call(call);
        } catch (RefusedException e) {
            throw noted(e);
        } catch (UnreachableException | OutcomeUnknownException e) {
            open = false;
            if (!runner.isClosed()) {
                CompletableFuture<?> unused = runner.start(operation -> operation.send(calls.rollback()));
            }
            Throwable cause = e instanceof UnreachableException ? e : Objects.requireNonNull(e.getCause());
            setback = new UnreachableException(cause.getMessage() + "; the transaction has written nothing", e);
            throw setback;
        }
    }

    private RefusedException noted(RefusedException refusal) {
        if (refusal.isTransactionConflict()) {
            setback = refusal;
        }
        return refusal;
    }

    /**
     * Commits, and returns when that is durable. If the answer is lost, the client asks how the transaction has ended.
     *
     * @return the entry of {@code _tx} that records the commit; empty if the transaction has written nothing
     * @throws RefusedException if nothing was written; see {@link RefusedException#isTransactionConflict}
     * @throws OutcomeUnknownException if no server says how it has ended, or if a verified commit is not proved.
     *     Call this method again to ask again
     */
    public Optional<Commit> commit() {
        if (failedWrite != null) {
            close();
            throw failedWrite;
        }
        checkOpen();
        takesWrites = false;
        try {
            Optional<Commit> commit = runner.await(operation -> calls.commit(operation, ResultConverter::commit)
                    .thenCompose(written -> written.isEmpty()
                            ? CompletableFuture.completedFuture(Optional.<Commit>empty())
                            : check.apply(written.get()).thenApply(Optional::of)));
            if (verified != null) {
                proved = verified.transaction(id()).orElse(null);
            }
            open = false;
            return commit;
        } catch (RefusedException e) {
            throw noted(e);
        }
    }

    /**
     * The proved places of the writes, after the commit of a transaction of {@link VerifiedCalls#begin}. Empty if it
     * has sent no write.
     *
     * @throws IllegalStateException if it is not verified, or still open
     */
    public Optional<ProvedCommit> proved() {
        if (verified == null || open) {
            throw new IllegalStateException("only the commit of a transaction from verified().begin() is proved");
        }
        return Optional.ofNullable(proved);
    }

    /**
     * Ends the transaction without writing. Does nothing if it has ended.
     *
     * @throws RefusedException if a commit whose answer was lost has succeeded
     */
    public void rollback() {
        if (open) {
            open = false;
            ResponseFields unused = runner.call(calls.rollback());
        }
    }

    /** Like {@link #rollback}, but it does not fail, because the server aborts the transaction in any case. */
    @Override
    public void close() {
        try {
            if (!runner.isClosed()) {
                rollback();
            }
        } catch (BlockDbClientException unanswered) {
            // The transaction's timeout frees its locks.
        }
    }

    private void checkOpen() {
        if (!open) {
            throw new IllegalStateException("the transaction has ended: begin a new one");
        }
    }
}
