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
 * An interactive transaction, whose writes commit atomically. Its reads see a snapshot taken when it began, plus its
 * own writes. Concurrency control is optimistic: the commit succeeds only if nothing that the transaction has read has
 * changed.
 *
 * <p>The server aborts a transaction that does not end in time, by default within 30 seconds. If a read or write gets
 * no response, the transaction is rolled back, and the call throws an {@link UnreachableException}. Once a write has
 * failed, {@link #commit} rethrows that write's exception, so that the other writes cannot commit without it.
 *
 * <p>Not thread-safe.
 */
public final class Transaction implements AutoCloseable {
    private final ClientCallExecutor runner;
    private final TxCalls calls;
    private final Function<Commit, CompletableFuture<Commit>> check;
    private boolean open = true;

    /**
     * Whether a failed write must prevent the commit. False in a read-only transaction, and once a commit has been
     * sent.
     */
    private boolean acceptsWrites = true;

    /** Checks the proofs of this transaction's writes after the commit; null unless the transaction is verified. */
    private final @Nullable WriteCheck verified;

    private @Nullable ProvedCommit proved;

    /**
     * The last failure that a retry in a new transaction may overcome, such as a conflict or a lost connection; null if
     * there was none.
     */
    private @Nullable BlockDbClientException retryableFailure;

    /** The exception of a failed write, which {@link #commit} rethrows; null if no write has failed. */
    private @Nullable RuntimeException failedWrite;

    /**
     * Begins an unverified transaction on the server.
     *
     * @param check returns a future that fails if the commit's ledger belongs to another database
     */
    Transaction(
            ClientCallExecutor runner,
            boolean readOnly,
            Author onBehalfOf,
            Function<Commit, CompletableFuture<Commit>> check) {
        this.runner = runner;
        this.calls = runner.call(TxCalls.begin(readOnly, null, onBehalfOf));
        this.check = check;
        this.acceptsWrites = !readOnly;
        this.verified = null;
    }

    /**
     * Begins a verified transaction on the server. When it commits, {@code verified} checks the proofs of its writes.
     */
    Transaction(ClientCallExecutor runner, Author onBehalfOf, WriteCheck verified) {
        String nonce = WriteCheck.newNonce();
        this.runner = runner;
        this.calls = runner.call(verified.withKeys(TxCalls.begin(false, nonce, onBehalfOf)));
        this.check = CompletableFuture::completedFuture;
        this.verified = verified;
        WriteCheck.requireFresh(calls.id(), nonce);
    }

    /**
     * Runs a function in a transaction and commits it. After a conflict or a lost connection, retries in a new
     * transaction with exponential backoff, until the retry time limit is reached.
     */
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
                pause = e.equals(transaction.retryableFailure) ? backoff.next(null) : null;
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

    /**
     * Returns the transaction's id. After the commit, pass it to {@link BlockDbClient#bundle} to prove the transaction.
     */
    public String id() {
        return calls.id();
    }

    /**
     * Returns a key's value as this transaction sees it, or empty if the key is absent. The row's sequence number is -1
     * if this transaction has written the key.
     *
     * @throws RefusedException if the value was erased, or the transaction has been aborted
     */
    public Optional<Row> get(Key key) {
        return get(key, false);
    }

    /**
     * Locks a key until the transaction ends, and returns its current value, like SQL's {@code SELECT ... FOR UPDATE}.
     * Other writers of the key wait for the lock. Otherwise like {@link #get}.
     */
    public Optional<Row> getForUpdate(Key key) {
        return get(key, true);
    }

    private Optional<Row> get(Key key, boolean lock) {
        return call(calls.get(key.tableName(), key.bytes(), EntryDetail.VALUE, lock)
                .map(ResultConverter::row)
                .orEmpty(ErrorCode.NOT_FOUND));
    }

    /**
     * Returns the keys of a range and their values, as this transaction sees them. Rows are fetched lazily in pages of
     * 100, whatever the scan's page size. The commit fails if another writer changes the part of the range that was
     * fetched.
     *
     * @throws IllegalArgumentException if the scan is reversed, or has its own point in time
     */
    public Iterable<Row> scan(Scan scan) {
        if (scan.reverse() || scan.moment() != null) {
            throw new IllegalArgumentException("a transaction scans only its own state, and only forwards");
        }
        TableName table = TableName.of(scan.table());
        return () -> new PagingIterator<>(cursor ->
                call(calls.scan(table, scan.range(), EntryDetail.VALUE, cursor).map(ResultConverter::rows)));
    }

    /** Writes a value under a key. Other readers see it only after the commit. */
    public void put(Key key, byte[] value) {
        write(() -> new Batch().put(key, value));
    }

    /** Writes a string, encoded as UTF-8, under a key. Other readers see it only after the commit. */
    public void put(Key key, String value) {
        write(() -> new Batch().put(key, value));
    }

    /**
     * Writes a value that expires, with a time to live as in {@link Batch#put(Key, byte[], Duration)}. Other readers
     * see it only after the commit.
     */
    public void put(Key key, byte[] value, Duration timeToLive) {
        write(() -> new Batch().put(key, value, timeToLive));
    }

    /** Deletes a key of a versioned table. Other readers see the delete only after the commit. */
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
            failedWrite = acceptsWrites ? e : null;
            throw e;
        }
    }

    private <T> T call(ApiCall<T> call) {
        checkOpen();
        try {
            return runner.call(call);
        } catch (RefusedException e) {
            throw recordIfConflict(e);
        } catch (UnreachableException | OutcomeUnknownException e) {
            open = false;
            if (!runner.isClosed()) {
                CompletableFuture<?> unused = runner.start(operation -> operation.send(calls.rollback()));
            }
            Throwable cause = e instanceof UnreachableException ? e : Objects.requireNonNull(e.getCause());
            retryableFailure =
                    new UnreachableException(cause.getMessage() + "; the transaction has written nothing", e);
            throw retryableFailure;
        }
    }

    private RefusedException recordIfConflict(RefusedException rejection) {
        if (rejection.isTransactionConflict()) {
            retryableFailure = rejection;
        }
        return rejection;
    }

    /**
     * Commits the transaction, and waits until the commit is durable. If the response is lost, the client queries the
     * server for the outcome.
     *
     * @return the position of the entry in {@code _tx} that records the commit; empty if the transaction wrote nothing
     * @throws RefusedException if the commit is rejected, so that nothing was written.
     *     {@link RefusedException#isTransactionConflict} tells you whether a retry may succeed
     * @throws OutcomeUnknownException if no server reports the outcome, or if a verified commit is not proved. Call
     *     this method again to find out the outcome
     */
    public Optional<Commit> commit() {
        if (failedWrite != null) {
            close();
            throw failedWrite;
        }
        checkOpen();
        acceptsWrites = false;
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
            throw recordIfConflict(e);
        }
    }

    /**
     * Returns the proved positions of the writes, after a transaction from {@link VerifiedCalls#begin} has committed.
     * Returns empty if the transaction sent no write, or was rolled back.
     *
     * @throws IllegalStateException if the transaction is not verified, or is still open
     */
    public Optional<ProvedCommit> proved() {
        if (verified == null || open) {
            throw new IllegalStateException("only the commit of a transaction from verified().begin() is proved");
        }
        return Optional.ofNullable(proved);
    }

    /**
     * Rolls the transaction back. Does nothing if it has already ended.
     *
     * @throws RefusedException if an earlier commit, whose response was lost, has in fact succeeded
     */
    public void rollback() {
        if (open) {
            open = false;
            ResponseFields unused = runner.call(calls.rollback());
        }
    }

    /**
     * Rolls the transaction back unless it has already ended. Unlike {@link #rollback}, this ignores a failed request,
     * because the server aborts an open transaction after its timeout anyway.
     */
    @Override
    public void close() {
        try {
            if (!runner.isClosed()) {
                rollback();
            }
        } catch (BlockDbClientException unanswered) {
            // The server releases the transaction's locks when it times out.
        }
    }

    private void checkOpen() {
        if (!open) {
            throw new IllegalStateException("the transaction has ended: begin a new one");
        }
    }
}
