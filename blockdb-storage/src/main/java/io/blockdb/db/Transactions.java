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
 * The transactions of a database: begins them, holds their locks, and repeats those that met a conflict.
 *
 * <p>Locks only let others wait instead of fail. Whether a transaction can be committed is decided by its conditions
 * alone, so a lost lock costs a repetition and never a wrong result.
 *
 * <p><b>Clusters.</b> A transaction with an id spans several requests, so a key that it reads for update is locked on
 * every member ({@link DistributedLocks}). All other locks last only for one command or commit, and stay on this
 * member. Every write and every lock request waits for both kinds.
 *
 * <p><b>Ids.</b> A caller that loses the answer to a commit does not know what became of it. If the transaction was
 * begun with an id, {@link #outcome} tells. Each such transaction adds one entry to the ledger.
 *
 * <p>Threading: any thread.
 */
public final class Transactions {
    private static final int ATTEMPTS_MAX = 100;
    private static final int LOCKS_MAX = 1_000_000;

    /** The transaction that {@link #run} runs on this thread, in whatever database. */
    private static final ThreadLocal<@Nullable Transaction> RUNNING = new ThreadLocal<>();

    /** How long a transaction waits for a lock, and how long a write waits before it goes ahead regardless. */
    private static final Duration WAIT_MAX = Duration.ofSeconds(10);

    private final Supplier<Snapshot> snapshots;
    private final TableCatalog catalog;
    private final WritePath writePath;
    private final Timings timings;
    private final LockTable locks;

    /** Null unless this database holds the locks of a cluster's member. */
    private final @Nullable DistributedLocks cluster;

    private final LongAdder open = new LongAdder();
    private final LongAdder committed = new LongAdder();
    private final LongAdder rolledBack = new LongAdder();
    private final LongAdder conflicts = new LongAdder();
    private final LongAdder lockTimeouts = new LongAdder();

    /** Whether the rules are known to have reached the level that records outcomes. */
    private volatile boolean recordsOutcomes;

    /** @param snapshots returns a snapshot of the database as it is now */
    Transactions(Supplier<Snapshot> snapshots, TableCatalog catalog, WritePath writePath, Timings timings) {
        this.snapshots = snapshots;
        this.catalog = catalog;
        this.writePath = writePath;
        this.timings = timings;
        this.cluster = writePath.distributedLocks();
        this.locks = cluster == null ? newLockTable() : cluster.table();
    }

    /**
     * Creates a lock table with the limits of a database.
     *
     * @hidden
     */
    @Internal
    public static LockTable newLockTable() {
        return new LockTable(Batch.OPERATIONS_MAX + Batch.CONDITIONS_MAX, LOCKS_MAX);
    }

    /** As {@link BlockDb#begin}. */
    public Transaction begin() {
        long age = locks.nextAge();
        return begin(age, "transaction " + age, null);
    }

    /**
     * Begins a transaction whose outcome is recorded in the ledger: see {@link #outcome}.
     *
     * @param id 1 to 128 printable ASCII characters without spaces, never used before. If it was, the commit is refused
     */
    public Transaction begin(String id) throws IOException {
        Operation.EndTransaction commit = new Operation.EndTransaction(id, true, "");
        recordOutcomes();
        return begin(locks.nextAge(), id, commit);
    }

    /** Begins a transaction that can only read, but any amount. All its reads see one moment. */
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
     * How a transaction that was begun with an id has ended. Null if it has not, or if it wrote nothing. Its commit may
     * still be under way: {@link #abort} makes sure.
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
     * Aborts a transaction that was begun with an id, unless it has ended. Works from any process, also if the one that
     * began it is gone. A later commit is refused.
     *
     * @param reason why it is aborted, at most 4,096 bytes of UTF-8
     * @return how the transaction has ended, which may be committed
     */
    public TransactionOutcome abort(String id, String reason) throws IOException {
        recordOutcomes();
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

    /** Raises the level of the rules if this is the first transaction with an id in this ledger. */
    private void recordOutcomes() throws IOException {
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
                    // An index has raised the level further meanwhile.
                }
            }
            recordsOutcomes = true;
        }
    }

    /** What is locked, and who waits for it. If there is more than {@code max}, what others wait for comes first. */
    public List<LockInfo> locks(int max) {
        return locks.list(max);
    }

    /** What transactions did since the database was opened. */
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

    /** As {@link BlockDb#transact}. */
    <T extends @Nullable Object, E extends Exception> T run(TransactionBody<T, E> body) throws IOException, E {
        Transaction outer = RUNNING.get();
        long age = locks.nextAge();
        Map<LockTarget, LockMode> used = Map.of();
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
            boolean prepared = false;
            try {
                // After a conflict, the others wait, so that this transaction cannot lose forever.
                transaction.lock(used);
                prepared = true;
                T result = body.run(transaction);
                transaction.commit(attempt < ATTEMPTS_MAX);
                return result;
            } catch (ConflictException | DeadlockException e) {
                if (attempt == ATTEMPTS_MAX) {
                    throw e;
                }
                used = prepared ? transaction.used() : used;
                failed = transaction;
            } finally {
                transaction.close();
                RUNNING.set(outer);
            }
        }
    }

    /** Blocks until a lock from {@link #lockAsync} or a method like it is granted. Returns whether it had to wait. */
    static boolean await(@Nullable CompletableFuture<Void> granted) {
        if (granted != null) {
            join(granted);
        }
        return granted != null;
    }

    /**
     * Locks a key or a range in this database's lock table.
     *
     * @return null if the lock was granted at once. Otherwise a future, which may fail with a {@link DeadlockException}
     *     or a {@link LockTimeoutException}
     */
    @Nullable
    CompletableFuture<Void> lockAsync(LockOwner owner, LockTarget target, LockMode mode) {
        LockWait wait = locks.lock(owner, target, mode);
        return wait.isImmediate() ? null : orLockTimeout(inTime(wait), owner, target);
    }

    /** Locks a key exclusively on every member of the cluster, if there is one. Returns as {@link #lockAsync} does. */
    @Nullable
    CompletableFuture<Void> lockEverywhere(LockOwner owner, LockTarget key) {
        if (cluster == null) {
            return lockAsync(owner, key, LockMode.EXCLUSIVE);
        }
        long begin = timings.now();
        CompletableFuture<Boolean> granted = cluster.lock(owner, key)
                .completeOnTimeout(false, WAIT_MAX.toMillis(), TimeUnit.MILLISECONDS)
                .whenComplete((inTime, failure) -> timings.record(Timings.Stage.LOCK, begin));
        return orLockTimeout(granted, owner, key);
    }

    /** Locks a key exclusively in this database's lock table, unless that would mean waiting. */
    boolean tryLock(LockOwner owner, LockTarget key) {
        return locks.tryLock(owner, key);
    }

    private CompletableFuture<Void> orLockTimeout(
            CompletableFuture<Boolean> inTime, LockOwner owner, LockTarget target) {
        return inTime.thenAccept(granted -> {
            if (!granted) {
                lockTimeouts.increment();
                throw new LockTimeoutException(owner.name(), target.toString(), holders(target), WAIT_MAX);
            }
        });
    }

    /** Completes when a lock is granted, with true, or when it took too long, with false. */
    private CompletableFuture<Boolean> inTime(LockWait wait) {
        long begin = timings.now();
        return wait.future()
                .thenApply(granted -> true)
                .completeOnTimeout(false, WAIT_MAX.toMillis(), TimeUnit.MILLISECONDS)
                // If it is too late to cancel, the answer is there.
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

    /** Ends a transaction that was not committed. */
    void rolledBack(LockOwner owner) {
        rolledBack.increment();
        end(owner);
    }

    /**
     * Ends a transaction after its commit.
     *
     * @param owner owns the locks to release; null: they are kept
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

    /** Writes the batch of a transaction, which has all locks that it needs. */
    Commit commit(WriteBatch batch) throws IOException {
        return writePath.write(batch);
    }

    /**
     * Called before a write without a transaction. Waits until no transaction has locked one of its keys, but no longer
     * than a transaction would.
     *
     * @throws IllegalStateException if the transaction that runs on this thread has locked one of them
     */
    void awaitUnlocked(List<Operation> operations) {
        if (locks.isIdle()) {
            return;
        }
        List<LockTarget> targets = targets(operations);
        Transaction own = RUNNING.get();
        if (own != null && own.belongsTo(this) && own.hasLocked(targets)) {
            throw new IllegalStateException("this write would wait for the transaction that it is called from;"
                    + " write with the transaction instead");
        }
        LockWait wait = locks.awaitUnlocked(targets);
        if (!wait.isImmediate()) {
            boolean unused = join(inTime(wait));
        }
    }

    /** As {@link BlockDb#writeAsync}. Waits for locks as {@link #awaitUnlocked} does, but blocks no thread. */
    CompletableFuture<Commit> writeAsync(WriteBatch batch, Executor answers) throws IOException {
        return whenUnlocked(batch, answers, waited -> writePath.writeAsync(batch, answers));
    }

    /**
     * Starts a write outside of transactions once none of its keys is locked, or after 10 seconds. If none is locked
     * now, it starts in the calling thread, and its exceptions are thrown.
     *
     * @param answers starts the write after a wait
     * @throws LockedException if the write would have to wait, and is {@linkplain WriteBatch#withoutRetry not to be
     *     overtaken}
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

    /** Queues a write behind the locks on its keys. Returns null if there are none. */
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

    private <T> CompletableFuture<T> startAfter(@Nullable LockWait wait, Executor answers, DeferredWrite<T> write)
            throws IOException {
        if (wait == null) {
            return write.start(false);
        }
        // Not on the thread that released the lock: it has its own work to do.
        return inTime(wait).thenComposeAsync(unlocked -> resume(write), answers);
    }

    private static <T> CompletableFuture<T> resume(DeferredWrite<T> write) {
        try {
            return write.start(true);
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** Writes the batch of a transaction, which has all locks that it needs. */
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
