package io.blockdb.db;

import io.blockdb.base.Internal;
import io.blockdb.base.TableName;
import io.blockdb.db.commit.DeferredWrite;
import io.blockdb.db.commit.WritePath;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.rules.FeatureVersionTable;
import io.blockdb.db.rules.TableCatalog;
import io.blockdb.db.rules.TransactionsTable;
import io.blockdb.locks.ActiveWrites;
import io.blockdb.locks.DeadlockException;
import io.blockdb.locks.DistributedLocks;
import io.blockdb.locks.LockInfo;
import io.blockdb.locks.LockMode;
import io.blockdb.locks.LockOwner;
import io.blockdb.locks.LockTable;
import io.blockdb.locks.LockTarget;
import io.blockdb.locks.LockWait;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The transaction manager of a database. It begins transactions, manages their locks, and retries those of
 * {@link BlockDb#transact} after a conflict.
 *
 * <p>Locks only make conflicting transactions wait instead of fail. Correctness depends solely on the conditions that
 * are checked at commit, so a lost lock causes a retry, never a wrong result.
 *
 * <p><b>Clusters.</b> A transaction with an id spans several requests, so a key that it reads for update is locked on
 * every member ({@link DistributedLocks}). All other locks last for only one command or commit, and are local to this
 * member. Every write and every lock request waits for both kinds.
 *
 * <p><b>Ids.</b> If the response to a commit is lost, the caller cannot tell whether the transaction committed. For a
 * transaction that was {@linkplain #begin(String) begun with an id}, {@link #outcome} resolves that. Recording the
 * outcome adds one entry to the ledger.
 *
 * <p>Threading: thread-safe.
 */
public final class Transactions {
    private static final int ATTEMPTS_MAX = 100;
    private static final int LOCKS_MAX = 1_000_000;

    /** The transaction that {@link #run} is executing on this thread, in any database. */
    private static final ThreadLocal<@Nullable Transaction> RUNNING = new ThreadLocal<>();

    /**
     * The lock timeout. After this time a transaction fails, and a write outside a transaction proceeds despite the
     * lock.
     */
    private static final Duration LOCK_TIMEOUT = Duration.ofSeconds(10);

    private final Supplier<Snapshot> snapshots;
    private final TableCatalog catalog;
    private final WritePath writePath;
    private final Timings timings;
    private final LockTable locks;

    /** The cluster-wide lock manager, or null if this database's locks are purely local. */
    private final @Nullable DistributedLocks cluster;

    private final LongAdder open = new LongAdder();
    private final LongAdder committed = new LongAdder();
    private final LongAdder rolledBack = new LongAdder();
    private final LongAdder conflicts = new LongAdder();
    private final LongAdder lockTimeouts = new LongAdder();

    /** Whether the ledger's feature version is known to support recording transaction outcomes. */
    private volatile boolean recordsOutcomes;

    /**
     * Creates the transaction manager.
     *
     * @param snapshots supplies a snapshot of the current state
     */
    Transactions(Supplier<Snapshot> snapshots, TableCatalog catalog, WritePath writePath, Timings timings) {
        this.snapshots = snapshots;
        this.catalog = catalog;
        this.writePath = writePath;
        this.timings = timings;
        this.cluster = writePath.distributedLocks();
        this.locks = cluster == null ? newLockTable() : cluster.table();
    }

    /**
     * Creates a lock table with the same limits as a database's own.
     *
     * @hidden
     */
    @Internal
    public static LockTable newLockTable() {
        return new LockTable(Batch.OPERATIONS_MAX + Batch.CONDITIONS_MAX, LOCKS_MAX);
    }

    /**
     * Begins a serializable transaction, which the caller must commit or close. This is equivalent to
     * {@link BlockDb#begin}.
     */
    public Transaction begin() {
        long age = locks.nextAge();
        return begin(age, "transaction " + age, null);
    }

    /**
     * Begins a transaction whose outcome is recorded in the ledger, so that {@link #outcome} can look it up.
     *
     * @param id 1 to 128 printable ASCII characters without spaces. If the id was used before, the commit is rejected
     * @throws IllegalArgumentException if the id is invalid
     */
    public Transaction begin(String id) throws IOException {
        Operation.EndTransaction commit = new Operation.EndTransaction(id, true, "");
        enableOutcomeRecording();
        return begin(locks.nextAge(), id, commit);
    }

    /**
     * Begins a read-only transaction. All its reads see the same snapshot, and there is no limit on how much it reads.
     * Its write methods throw {@link IllegalStateException}.
     */
    public Transaction beginReadOnly() {
        long age = locks.nextAge();
        open.increment();
        return new Transaction(this, locks.begin(age, "transaction " + age), null, true);
    }

    private Transaction begin(long age, String name, Operation.@Nullable EndTransaction commit) {
        open.increment();
        return new Transaction(this, locks.begin(age, name), commit, false);
    }

    /**
     * Returns the recorded outcome of a transaction that was begun with an id. Returns null if there is none, for
     * example because the transaction wrote nothing or has not ended. After null, the transaction's commit may still be
     * in flight, so call {@link #abort} for a definite result.
     */
    public @Nullable TransactionOutcome outcome(String id) throws IOException {
        Revision revision = snapshots.get().find(SystemTables.TRANSACTIONS, TransactionsTable.key(id));
        byte[] value = revision == null ? null : revision.value();
        if (revision == null || value == null) {
            return null;
        }
        TransactionsTable.Entry entry = TransactionsTable.parse(value);
        return new TransactionOutcome(entry.committed(), entry.reason(), revision.sequence());
    }

    /**
     * Aborts the transaction with the given id, unless it has already committed or aborted. A later commit is then
     * rejected. This works from any process, even if the one that began the transaction has gone.
     *
     * @param reason why the transaction is aborted, at most 4,096 bytes of UTF-8
     * @return the final outcome, which is a commit if that came first
     */
    public TransactionOutcome abort(String id, String reason) throws IOException {
        enableOutcomeRecording();
        try {
            Commit unused = writePath.system(List.of(new Operation.EndTransaction(id, false, reason)), "");
        } catch (RefusedException e) {
            if (e.reason() != RefusedException.Reason.TRANSACTION_ENDED) {
                throw e;
            }
        }
        TransactionOutcome outcome = outcome(id);
        if (outcome == null) {
            throw new IllegalStateException("transaction " + id + " has ended, but its outcome cannot be found");
        }
        return outcome;
    }

    /** Raises the ledger's feature version if it does not yet support recording transaction outcomes. */
    private void enableOutcomeRecording() throws IOException {
        if (!recordsOutcomes) {
            byte[] level = snapshots.get().get(SystemTables.FORMAT, FeatureVersionTable.KEY);
            if (level == null || FeatureVersionTable.parse(level) < TransactionsTable.LEVEL) {
                try {
                    Commit unused = writePath.system(
                            List.of(new Operation.RaiseLevel(TransactionsTable.LEVEL, FeatureVersionTable.WRITER)), "");
                } catch (RefusedException e) {
                    if (e.reason() != RefusedException.Reason.LEVEL_CONFLICT) {
                        throw e;
                    }
                    // A concurrent change, such as a new index, has already raised the version further.
                }
            }
            recordsOutcomes = true;
        }
    }

    /**
     * Returns up to {@code max} of the held and awaited locks. If there are more, the contended ones take precedence.
     */
    public List<LockInfo> locks(int max) {
        return locks.list(max);
    }

    /** Returns the transaction statistics since the database was opened. */
    public TransactionCounts counts() {
        return new TransactionCounts(
                open.sum(),
                committed.sum(),
                rolledBack.sum(),
                conflicts.sum(),
                locks.deadlocks(),
                lockTimeouts.sum(),
                locks.waits());
    }

    /**
     * Runs a function in a transaction and commits it, with retries after a conflict or deadlock. A deadlock aborts the
     * youngest transaction, so every attempt keeps the first attempt's age, to avoid being aborted again and again.
     */
    <T extends @Nullable Object, E extends Exception> T run(TransactionBody<T, E> body) throws IOException, E {
        Transaction outer = RUNNING.get();
        long age = locks.nextAge();
        Map<LockTarget, LockMode> locksOfLastAttempt = Map.of();
        Transaction failed = null;
        for (int attempt = 1; ; attempt++) {
            Transaction transaction;
            if (failed == null || !failed.keepsLocks()) {
                transaction = begin(age, "transaction " + age, null);
            } else {
                open.increment();
                transaction = failed.again();
            }
            RUNNING.set(transaction);
            boolean locksAcquired = false;
            try {
                // On a retry, first lock everything that the failed attempt used, so that this transaction cannot
                // starve.
                transaction.lock(locksOfLastAttempt);
                locksAcquired = true;
                T result = body.run(transaction);
                transaction.commit(attempt < ATTEMPTS_MAX);
                return result;
            } catch (ConflictException | DeadlockException e) {
                if (attempt == ATTEMPTS_MAX) {
                    throw e;
                }
                locksOfLastAttempt = locksAcquired ? transaction.used() : locksOfLastAttempt;
                failed = transaction;
            } finally {
                transaction.close();
                RUNNING.set(outer);
            }
        }
    }

    /**
     * Blocks until a lock requested with {@link #lockAsync} or a similar method is granted. Returns whether it had to
     * wait, which is the case unless {@code granted} is null.
     */
    static boolean await(@Nullable CompletableFuture<Void> granted) {
        if (granted != null) {
            join(granted);
        }
        return granted != null;
    }

    /**
     * Requests a lock on a key or range in this database's lock table.
     *
     * @return null if the lock was granted immediately. Otherwise a future, which may fail with a
     *     {@link DeadlockException} or a {@link LockTimeoutException}
     */
    @Nullable
    CompletableFuture<Void> lockAsync(LockOwner owner, LockTarget target, LockMode mode) {
        LockWait wait = locks.lock(owner, target, mode);
        return wait.isImmediate() ? null : orLockTimeout(withTimeout(wait), owner, target);
    }

    /**
     * Requests an exclusive lock on a key on every cluster member, or locally if there is no cluster. The result has
     * the same meaning as that of {@link #lockAsync}.
     */
    @Nullable
    CompletableFuture<Void> lockEverywhere(LockOwner owner, LockTarget key) {
        if (cluster == null) {
            return lockAsync(owner, key, LockMode.EXCLUSIVE);
        }
        long begin = timings.now();
        CompletableFuture<Boolean> granted = cluster.lock(owner, key)
                .completeOnTimeout(false, LOCK_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                .whenComplete((grantedInTime, failure) -> timings.record(Timings.Stage.LOCK, begin));
        return orLockTimeout(granted, owner, key);
    }

    /**
     * Tries to lock a key exclusively in this database's lock table without waiting, and returns whether that
     * succeeded.
     */
    boolean tryLock(LockOwner owner, LockTarget key) {
        return locks.tryLock(owner, key);
    }

    private CompletableFuture<Void> orLockTimeout(
            CompletableFuture<Boolean> grantedInTime, LockOwner owner, LockTarget target) {
        return grantedInTime.thenAccept(granted -> {
            if (!granted) {
                lockTimeouts.increment();
                throw new LockTimeoutException(owner.name(), target.toString(), holders(target), LOCK_TIMEOUT);
            }
        });
    }

    /**
     * Applies the lock timeout to a wait. The future completes with true if the lock is granted, and with false on
     * timeout.
     */
    private CompletableFuture<Boolean> withTimeout(LockWait wait) {
        long begin = timings.now();
        return wait.future()
                .thenApply(granted -> true)
                .completeOnTimeout(false, LOCK_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
                // If cancelling fails, the request was granted or aborted just now, so use that result.
                .thenCompose(granted -> granted || wait.cancel()
                        ? CompletableFuture.completedFuture(granted)
                        : wait.future().thenApply(late -> true))
                .whenComplete((granted, failure) -> timings.record(Timings.Stage.LOCK, begin));
    }

    private static <T> T join(CompletableFuture<T> future) {
        try {
            return future.join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof DeadlockException || e.getCause() instanceof LockTimeoutException) {
                throw (RuntimeException) e.getCause();
            }
            throw new IllegalStateException("the transaction was ended while it waited for a lock", e);
        }
    }

    private List<String> holders(LockTarget target) {
        return locks.list(LOCKS_MAX).stream()
                .filter(lock -> !lock.waiting() && lock.target().overlaps(target))
                .map(lock -> lock.owner())
                .toList();
    }

    /** Counts a rolled-back transaction, and releases its locks. */
    void rolledBack(LockOwner owner) {
        rolledBack.increment();
        end(owner);
    }

    /**
     * Counts the result of a commit attempt, and ends the transaction.
     *
     * @param owner the owner whose locks to release; null to keep them for a retry
     * @param failure why the commit failed; null if it succeeded
     */
    void ended(@Nullable LockOwner owner, @Nullable Throwable failure) {
        if (failure == null) {
            committed.increment();
        } else if (failure instanceof ConflictException) {
            conflicts.increment();
        }
        end(owner);
    }

    private void end(@Nullable LockOwner owner) {
        open.decrement();
        if (owner != null && cluster != null) {
            cluster.releaseAll(owner);
        } else if (owner != null) {
            locks.releaseAll(owner);
        }
    }

    boolean isIdle() {
        return locks.isIdle();
    }

    Snapshot snapshot() {
        return snapshots.get();
    }

    TablePolicy policy(TableName table) {
        return catalog.of(table).policy();
    }

    /**
     * Writes a transaction's batch without waiting for locks. The transaction must already hold those that it needs.
     */
    Commit commit(WriteBatch batch) throws IOException {
        return writePath.write(batch);
    }

    /**
     * Blocks a write outside a transaction until none of its keys is locked, or until the lock timeout has passed.
     *
     * @throws IllegalStateException if the transaction that {@link #run} is executing on this thread has locked one of
     *     the keys
     */
    void awaitUnlocked(List<Operation> operations) {
        if (locks.isIdle()) {
            return;
        }
        List<LockTarget> targets = targets(operations);
        Transaction current = RUNNING.get();
        if (current != null && current.belongsTo(this) && current.hasLocked(targets)) {
            throw new IllegalStateException("this write would wait for the transaction that it is called from;"
                    + " write with the transaction instead");
        }
        LockWait wait = locks.awaitUnlocked(targets);
        if (!wait.isImmediate()) {
            boolean unused = join(withTimeout(wait));
        }
    }

    /**
     * Writes a batch asynchronously once none of its keys is locked, or the lock timeout has passed. No thread blocks
     * for the locks.
     */
    CompletableFuture<Commit> writeAsync(WriteBatch batch, Executor answers) throws IOException {
        return whenUnlocked(batch, answers, waited -> writePath.writeAsync(batch, answers));
    }

    /**
     * Starts a write outside a transaction once none of its keys is locked, or after 10 seconds. If no key is locked
     * now, the write starts in the calling thread, and its exceptions are thrown directly.
     *
     * @param answers the executor that starts the write after a wait
     * @throws LockedException if the write would have to wait, but
     *     {@linkplain WriteBatch#withoutRetry must not be overtaken}
     * @hidden
     */
    @Internal
    public <T> CompletableFuture<T> whenUnlocked(WriteBatch batch, Executor answers, DeferredWrite<T> write)
            throws IOException {
        if (cluster == null) {
            return startAfter(queueIfLocked(batch), answers, write);
        }
        List<Operation> operations = List.copyOf(batch.operations());
        ActiveWrites.Write active = cluster.writes().begin(() -> targets(operations), () -> queueIfLocked(batch));
        try {
            CompletableFuture<T> written = startAfter(active.lockWait(), answers, write);
            CompletableFuture<?> unused = written.whenComplete((result, failure) -> active.end());
            return written;
        } catch (IOException | RuntimeException | Error e) {
            active.end();
            throw e;
        }
    }

    /** Queues a write behind the locks on its keys. Returns null if none of them is locked. */
    private @Nullable LockWait queueIfLocked(WriteBatch batch) {
        if (locks.isIdle()) {
            return null;
        }
        List<LockTarget> targets = targets(batch.operations());
        if (batch.isRetried()) {
            LockWait wait = locks.awaitUnlocked(targets);
            return wait.isImmediate() ? null : wait;
        }
        if (locks.isLocked(targets)) {
            throw new LockedException(null, "a transaction has locked a key of this batch; nothing was written");
        }
        return null;
    }

    private <T> CompletableFuture<T> startAfter(@Nullable LockWait wait, Executor executor, DeferredWrite<T> write)
            throws IOException {
        if (wait == null) {
            return write.start(false);
        }
        // Resume in the executor, so as not to delay the thread that released the lock.
        return withTimeout(wait).thenComposeAsync(unlocked -> resume(write), executor);
    }

    private static <T> CompletableFuture<T> resume(DeferredWrite<T> write) {
        try {
            return write.start(true);
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /**
     * Writes a transaction's batch asynchronously, without waiting for locks. The transaction must already hold those
     * that it needs.
     */
    CompletableFuture<Commit> commitAsync(WriteBatch batch, boolean verified, Executor answers) {
        try {
            return writePath.writeAsync(batch, verified, answers);
        } catch (IOException | RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private static List<LockTarget> targets(List<Operation> operations) {
        List<LockTarget> targets = new ArrayList<>(operations.size());
        for (Operation operation : operations) {
            if (operation instanceof Operation.Put put) {
                targets.add(LockTarget.key(put.table(), put.key()));
            } else if (operation instanceof Operation.Delete delete) {
                targets.add(LockTarget.key(delete.table(), delete.key()));
            }
        }
        return targets;
    }
}
