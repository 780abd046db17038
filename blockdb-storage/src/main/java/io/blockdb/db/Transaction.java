package io.blockdb.db;

import io.blockdb.base.Author;
import io.blockdb.base.Internal;
import io.blockdb.base.TableName;
import io.blockdb.db.commit.KeyMap;
import io.blockdb.db.commit.ReadRanges;
import io.blockdb.db.state.ReadView;
import io.blockdb.locks.LockMode;
import io.blockdb.locks.LockOwner;
import io.blockdb.locks.LockTarget;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * A serializable transaction, whose writes take effect atomically. {@link BlockDb#begin} starts one, and
 * {@link BlockDb#transact} also commits it and retries after a conflict.
 *
 * <p><b>Isolation.</b> Transactions are strictly serializable: each committed transaction appears to have run alone, at
 * one instant between its start and the end of its commit. Reads see a snapshot from the start of the transaction, plus
 * the transaction's own writes. Concurrency control is optimistic. Writes are buffered, and {@link #commit} writes them
 * as one batch, provided that nothing that was read has changed. Otherwise it throws {@link ConflictException}, and
 * writes nothing. {@link #getForUpdate} locks a key to avoid such conflicts.
 *
 * <p><b>What to avoid.</b> Do not keep a transaction open while waiting for a person or another system: others wait for
 * its locks, and a conflict becomes likely. Do not write the same keys with {@link BlockDb#put} or
 * {@link BlockDb#write} while it is open, because the transaction would conflict with that write.
 *
 * <p><b>Limits.</b> A transaction has the limits of a {@link WriteBatch}: 10,000 writes, 10,000 keys read, and 8 MiB.
 * It cannot read or write system tables. Keys and values are not copied, so do not modify their arrays before the
 * transaction has ended. After it has ended, reads, writes and commits throw {@link IllegalStateException}.
 *
 * <p>Threading: not thread-safe. Use a transaction from one thread at a time.
 */
public final class Transaction implements AutoCloseable {
    private static final long ABSENT = -1;

    private final Transactions transactions;
    private final LockOwner owner;
    /** The operation that records the commit of a transaction with an id; null if the transaction has no id. */
    private final Operation.@Nullable EndTransaction commit;
    /** Whether this transaction is read-only. It then keeps no read set, because it has no commit to validate. */
    private final boolean readOnly;

    private final Map<LockTarget, LockMode> locked = new HashMap<>(0);
    private Snapshot snapshot;

    /** The read set: for each key that was read, its {@link #lastChange} at the first read. */
    private final KeyMap<Long> reads = new KeyMap<>();

    private final List<TransactionScan> scans = new ArrayList<>(0);
    private final KeyMap<Written> writes = new KeyMap<>();

    /** The undo log for savepoints: for each write, the key's previous entry in {@link #writes}. */
    private final List<Undo> undoLog = new ArrayList<>();

    /** The savepoints that are still valid, oldest first. */
    private final List<Savepoint> savepoints = new ArrayList<>(0);

    private Author author = Author.NONE;
    private List<Condition.Unchanged> permissionConditions = List.of();
    private boolean verified;
    private boolean ended;

    /** Whether this transaction has requested a cluster-wide lock, which every member holds. */
    private boolean locksEverywhere;

    /**
     * Whether this transaction has ended in a conflict, and keeps its locks for the retry that {@link #again} creates.
     */
    private boolean keepsLocks;

    /** A key's latest buffered write. A null value denotes a delete. */
    record Written(byte @Nullable [] value, long expiresAt) {
        boolean isDelete() {
            return value == null;
        }
    }

    private record Undo(
            TableName table, byte[] key, @Nullable Written before) {}

    /**
     * A marker in a transaction, created by {@link Transaction#savepoint}. {@link Transaction#rollbackTo} undoes the
     * writes made after it.
     */
    public static final class Savepoint {
        private final int number;
        private final int writes;

        private Savepoint(int number, int writes) {
            this.number = number;
            this.writes = writes;
        }
    }

    Transaction(
            Transactions transactions, LockOwner owner, Operation.@Nullable EndTransaction commit, boolean readOnly) {
        this.transactions = transactions;
        this.owner = owner;
        this.commit = commit;
        this.readOnly = readOnly;
        this.snapshot = transactions.snapshot();
    }

    /**
     * Sets the author that is recorded in all of this transaction's entries. {@link WriteBatch#author(String)}
     * describes the limits.
     */
    public Transaction author(String name) {
        this.author = author.through(name);
        return this;
    }

    /**
     * Sets the end user and the optional reference that are recorded in all of this transaction's entries. See
     * {@link WriteBatch#onBehalfOf(String, String)}.
     */
    public Transaction onBehalfOf(String endUser, @Nullable String reference) {
        this.author = Author.onBehalfOf(endUser, reference).through(author.principal());
        return this;
    }

    /**
     * Declares whether the author will verify the commit with receipts. To prove where the batch begins, the author
     * needs the preceding entry of the same block, but may not be allowed to read another author's entry.
     * {@link #commitAsync} therefore ensures that the batch follows no other author's entry in its block.
     *
     * @hidden
     */
    @Internal
    public Transaction verified(boolean willBe) {
        this.verified = willBe;
        return this;
    }

    /**
     * Makes the commit conditional on the author's permissions being unchanged.
     *
     * @param basis the conditions returned by {@link Principals#basis}
     */
    public Transaction expect(List<Condition.Unchanged> basis) {
        this.permissionConditions = List.copyOf(basis);
        return this;
    }

    /**
     * Acquires locks on keys and ranges before the first read. Then takes a new snapshot, so that reads see all earlier
     * writes to the locked keys.
     */
    void lock(Map<LockTarget, LockMode> targets) {
        targets.forEach((target, mode) -> {
            if (!holdsLock(target, mode)) {
                boolean unused = Transactions.await(
                        recordWhenGranted(target, mode, transactions.lockAsync(owner, target, mode)));
            }
        });
        if (!targets.isEmpty()) {
            snapshot = transactions.snapshot();
        }
    }

    private boolean holdsLock(LockTarget target, LockMode mode) {
        LockMode held = locked.get(target);
        return held == LockMode.EXCLUSIVE || held == mode;
    }

    /**
     * Adds a lock to {@link #locked} once it is granted. Both in {@code granted} and in the result, null means that the
     * lock was granted immediately.
     */
    private @Nullable CompletableFuture<Void> recordWhenGranted(
            LockTarget target, LockMode mode, @Nullable CompletableFuture<Void> granted) {
        if (granted != null) {
            return granted.thenRun(() -> locked.put(target, mode));
        }
        locked.put(target, mode);
        return null;
    }

    /**
     * Requests an exclusive lock on a key that is read for update. The lock is cluster-wide if the transaction has an
     * id. Returns null if there is no need to wait.
     */
    private @Nullable CompletableFuture<Void> lockForUpdate(LockTarget key) {
        if (holdsLock(key, LockMode.EXCLUSIVE)) {
            return null;
        }
        locksEverywhere = commit != null;
        return recordWhenGranted(
                key,
                LockMode.EXCLUSIVE,
                locksEverywhere
                        ? transactions.lockEverywhere(owner, key)
                        : transactions.lockAsync(owner, key, LockMode.EXCLUSIVE));
    }

    /**
     * Requests an exclusive lock on a key that is about to be committed. Returns null if there is no need to wait.
     *
     * <p>If this transaction holds cluster-wide locks, other transactions may be waiting for it on another member. This
     * transaction must then wait cluster-wide too, or no member could detect a deadlock that involves it.
     */
    private @Nullable CompletableFuture<Void> lockForCommit(LockTarget key) {
        if (holdsLock(key, LockMode.EXCLUSIVE)) {
            return null;
        }
        if (!locksEverywhere) {
            return recordWhenGranted(key, LockMode.EXCLUSIVE, transactions.lockAsync(owner, key, LockMode.EXCLUSIVE));
        }
        boolean free = transactions.tryLock(owner, key);
        return recordWhenGranted(key, LockMode.EXCLUSIVE, free ? null : transactions.lockEverywhere(owner, key));
    }

    boolean belongsTo(Transactions manager) {
        return transactions == manager;
    }

    boolean hasLocked(List<LockTarget> targets) {
        return locked.keySet().stream().anyMatch(held -> targets.stream().anyMatch(held::overlaps));
    }

    /**
     * Returns the locks, in sorted order, that would protect everything this transaction has read, written or locked. A
     * retry acquires them in advance.
     */
    Map<LockTarget, LockMode> used() throws IOException {
        Map<LockTarget, LockMode> used = new TreeMap<>();
        for (TransactionScan scan : scans) {
            LockTarget read = scan.target();
            if (read != null) {
                used.put(read, LockMode.SHARED);
            }
        }
        reads.forEach((table, key, sequence) -> used.put(LockTarget.key(table, key), LockMode.SHARED));
        writes.forEach((table, key, written) -> used.put(LockTarget.key(table, key), LockMode.EXCLUSIVE));
        locked.forEach(
                (target, mode) -> used.merge(target, mode, (one, other) -> one.compareTo(other) < 0 ? other : one));
        return used;
    }

    /**
     * Returns the value of a key, or null if the key is absent. The result reflects this transaction's own writes.
     *
     * @throws ErasedException if the value was erased
     */
    public byte @Nullable [] get(TableName table, byte[] key) throws IOException {
        checkOpen(table);
        Written written = writes.get(table, key);
        return written != null ? written.value() : value(read(table, key));
    }

    /**
     * Returns the newest revision of a key, or null if the key is absent. A revision that this transaction has written
     * has the sequence -1, because it is not in the ledger yet.
     */
    public @Nullable Revision find(TableName table, byte[] key) throws IOException {
        checkOpen(table);
        Written written = writes.get(table, key);
        if (written == null) {
            return read(table, key);
        }
        return written.isDelete()
                ? null
                : new Revision(table, key, -1, Revision.State.PRESENT, written.value(), written.expiresAt(), -1);
    }

    /**
     * Locks a key exclusively and returns its latest value, or null if it is absent, like SQL's
     * {@code SELECT … FOR UPDATE}. Use this for a key that the transaction will write. Until the transaction ends,
     * other writes to the key and other calls of this method wait, each for up to 10 seconds.
     *
     * @throws ErasedException if the value was erased
     * @throws ConflictException if the key has changed since the transaction's snapshot, and the snapshot cannot be
     *     advanced: the transaction has already read this or another changed key, or has scanned a range
     * @throws io.blockdb.locks.DeadlockException if this transaction was chosen as the victim of a deadlock; roll it
     *     back
     * @throws LockTimeoutException if the lock is not granted within 10 seconds
     */
    public byte @Nullable [] getForUpdate(TableName table, byte[] key) throws IOException {
        checkWritable(table);
        ReadView.checkKey(key);
        boolean unused = Transactions.await(lockForUpdate(LockTarget.key(table, key.clone())));
        Snapshot newer = transactions.snapshot();
        if (newer.newestSequence(table, key) != snapshot.newestSequence(table, key)) {
            advanceSnapshot(newer, key);
        }
        return get(table, key);
    }

    /**
     * Locks a key like {@link #getForUpdate}, but without blocking or reading it. Do not use the transaction until the
     * future has completed. After that, {@link #getForUpdate} does not wait for this key. The future fails with a
     * {@link LockTimeoutException} or a {@link io.blockdb.locks.DeadlockException} if the lock is not granted.
     */
    public CompletableFuture<Void> lockAsync(TableName table, byte[] key) {
        checkWritable(table);
        ReadView.checkKey(key);
        CompletableFuture<Void> granted = lockForUpdate(LockTarget.key(table, key.clone()));
        return granted == null ? CompletableFuture.completedFuture(null) : granted;
    }

    /**
     * Advances the transaction to a newer snapshot. Throws a {@link ConflictException} if a key in the read set differs
     * there, or if a range was scanned.
     *
     * @param changed the key whose change makes the newer snapshot necessary
     */
    private void advanceSnapshot(Snapshot newer, byte[] changed) throws IOException {
        checkReads(newer);
        for (TransactionScan scan : scans) {
            Condition read = scan.condition();
            if (read != null) {
                throw new ConflictException(read, changed, newer.newestSequence(read.table(), changed));
            }
        }
        snapshot = newer;
    }

    private void checkReads(Snapshot newer) throws IOException {
        reads.forEach((table, key, sequence) -> {
            long found = lastChange(newer.find(table, key));
            if (found != sequence) {
                throw new ConflictException(condition(table, key, sequence), key, found);
            }
        });
    }

    /**
     * Returns the sequence of a revision's last change: its own, or that of its erasure. Returns {@link #ABSENT} for
     * null.
     */
    private static long lastChange(@Nullable Revision revision) {
        return revision == null ? ABSENT : Math.max(revision.sequence(), revision.erasureSequence());
    }

    private static Condition condition(TableName table, byte[] key, long sequence) {
        return sequence == ABSENT ? new Condition.Absent(table, key) : new Condition.Unchanged(table, key, sequence);
    }

    private static byte @Nullable [] value(@Nullable Revision revision) {
        if (revision != null && revision.state() == Revision.State.ERASED) {
            throw new ErasedException(revision.erasureSequence());
        }
        return revision == null ? null : revision.value();
    }

    private @Nullable Revision read(TableName table, byte[] key) throws IOException {
        Revision revision = snapshot.find(table, key);
        // Record only the first read. A later read can differ, because an erasure affects existing snapshots too.
        if (!readOnly && reads.get(table, key) == null) {
            reads.set(table, key.clone(), lastChange(revision));
        }
        return revision;
    }

    /**
     * Returns an iterator over a range of keys, which includes this transaction's own writes. The commit fails if
     * another writer changes the part of the range that was read. The caller must close the scan.
     */
    public TransactionScan scan(TableName table, KeyRange range) throws IOException {
        checkOpen(table);
        TransactionScan scan = new TransactionScan(writes, table, range, snapshot);
        if (!readOnly) {
            scans.add(scan);
        }
        return scan;
    }

    /**
     * Buffers a put of a key. In a write-once table, putting the value that the key already has does nothing.
     *
     * @throws DuplicateKeyException if the table is write-once and the key has a different value
     * @throws ErasedException if the table is write-once and the key's value was erased
     */
    public void put(TableName table, byte[] key, byte[] value) throws IOException {
        put(table, key, value, 0);
    }

    /**
     * Buffers a put of a key with an expiry time, which requires a versioned table.
     *
     * @param expiresAt the expiry time, in microseconds since the Unix epoch; 0 for no expiry.
     *     {@link BlockDb#expiryAfter} computes it from a time to live
     */
    public void put(TableName table, byte[] key, byte[] value, long expiresAt) throws IOException {
        checkWritable(table);
        ReadView.checkKey(key);
        if (transactions.policy(table) == TablePolicy.WRITE_ONCE && expiresAt == 0) {
            Written written = writes.get(table, key);
            byte[] present = written != null ? written.value() : value(read(table, key));
            if (present != null && !Arrays.equals(present, value)) {
                throw new DuplicateKeyException(List.of(), "the key already exists with another value");
            }
            if (present != null) {
                return;
            }
        }
        write(table, key, new Written(value, expiresAt));
    }

    /**
     * Buffers a delete of a key in a versioned table. The key then reads as absent, but its history remains.
     *
     * @throws RefusedException if the table is write-once, or the key is absent
     */
    public void delete(TableName table, byte[] key) throws IOException {
        checkWritable(table);
        if (transactions.policy(table) != TablePolicy.VERSIONED) {
            throw new RefusedException(
                    RefusedException.Reason.NOT_VERSIONED,
                    List.of(),
                    "table '" + table
                            + "' is write-once: nothing can be deleted from it (only from a versioned table)");
        }
        Revision stored = read(table, key);
        Written written = writes.get(table, key);
        if (written != null ? written.isDelete() : stored == null) {
            throw new RefusedException(
                    RefusedException.Reason.KEY_ABSENT,
                    List.of(),
                    "table '" + table + "' does not hold the key that should be deleted");
        }
        write(table, key, new Written(null, 0));
    }

    private void write(TableName table, byte[] key, Written written) {
        undoLog.add(new Undo(table, key, writes.set(table, key, written)));
    }

    /** Creates a savepoint, to which {@link #rollbackTo} can return. */
    public Savepoint savepoint() {
        checkOpen();
        Savepoint savepoint = new Savepoint(savepoints.size(), undoLog.size());
        savepoints.add(savepoint);
        return savepoint;
    }

    /**
     * Undoes the writes made after a savepoint, and invalidates all later savepoints. The savepoint itself stays valid.
     * Locks are kept, and keys that were read after the savepoint are still checked for conflicts at commit.
     *
     * @throws IllegalArgumentException if the savepoint belongs to another transaction, or was invalidated by an
     *     earlier rollback
     */
    public void rollbackTo(Savepoint savepoint) {
        checkOpen();
        if (savepoint.number >= savepoints.size() || savepoints.get(savepoint.number) != savepoint) {
            throw new IllegalArgumentException("this transaction has no such savepoint: it belongs to another"
                    + " transaction, or a rollback to an earlier savepoint has undone it");
        }
        savepoints.subList(savepoint.number + 1, savepoints.size()).clear();
        while (undoLog.size() > savepoint.writes) {
            Undo undo = undoLog.remove(undoLog.size() - 1);
            writes.set(undo.table(), undo.key(), undo.before());
        }
    }

    /**
     * Commits the transaction, and returns once its writes are durable. This ends the transaction, even if it throws.
     *
     * @return the location of the writes in the ledger, or null if there was nothing to write
     * @throws ConflictException if something that the transaction read has changed; nothing was written
     * @throws io.blockdb.locks.DeadlockException if locking the written keys caused a deadlock; nothing was written
     * @throws LockTimeoutException if one of the written keys could not be locked within 10 seconds; nothing was
     *     written
     * @throws IOException if the write fails. The commit can throw any exception of {@link BlockDb#write}
     */
    public @Nullable Commit commit() throws IOException {
        return commit(false);
    }

    /**
     * Commits the transaction like {@link #commit()}.
     *
     * @param willRetry whether the caller will retry with {@link #again} after a conflict. The locks are then kept for
     *     that retry
     */
    @Nullable
    Commit commit(boolean willRetry) throws IOException {
        checkOpen();
        ended = true;
        Throwable failure = null;
        try {
            WriteBatch batch = batch();
            if (batch == null) {
                return null;
            }
            if (!transactions.isIdle()) {
                boolean waited = false;
                for (LockTarget target : writtenKeys()) {
                    waited |= Transactions.await(lockForCommit(target));
                }
                if (waited) {
                    // The previous lock holder has probably changed the read set. Checking locally fails faster than
                    // submitting the batch.
                    checkReads(transactions.snapshot());
                }
            }
            return transactions.commit(batch);
        } catch (IOException | RuntimeException | Error e) {
            failure = e;
            throw e;
        } finally {
            keepsLocks = willRetry && failure instanceof ConflictException;
            transactions.ended(keepsLocks ? null : owner, failure);
        }
    }

    /** Creates the transaction for a retry. It inherits the locks that {@link #commit(boolean)} has kept. */
    Transaction again() {
        Transaction next = new Transaction(transactions, owner, null, false);
        next.locked.putAll(locked);
        keepsLocks = false;
        return next;
    }

    boolean keepsLocks() {
        return keepsLocks;
    }

    /**
     * Commits the transaction without waiting for locks or for the write. The future completes with what
     * {@link #commit()} would return or throw.
     *
     * @param answers the executor in which the result of the write is delivered
     */
    public CompletableFuture<@Nullable Commit> commitAsync(Executor answers) {
        checkOpen();
        ended = true;
        CompletableFuture<@Nullable Commit> committed;
        try {
            WriteBatch batch = batch();
            committed = batch == null
                    ? CompletableFuture.completedFuture(null)
                    : lockAll(writtenKeys().iterator())
                            .thenCompose(locks -> transactions.commitAsync(batch, verified, answers));
        } catch (IOException | RuntimeException e) {
            committed = CompletableFuture.failedFuture(e);
        }
        return committed.whenComplete((commit, failure) ->
                transactions.ended(owner, failure instanceof CompletionException ? failure.getCause() : failure));
    }

    /**
     * Locks the keys of the given entries as a commit would, for writes that the caller commits in other ledgers. The
     * future fails on a deadlock or a lock timeout.
     *
     * @hidden
     */
    @Internal
    public CompletableFuture<Void> lockWrites(Collection<Revision> entries) {
        List<LockTarget> keys = new ArrayList<>(entries.size());
        for (Revision entry : entries) {
            checkWritable(entry.table());
            ReadView.checkKey(entry.key());
            keys.add(LockTarget.key(entry.table(), entry.key()));
        }
        return lockAll(keys.iterator());
    }

    private CompletableFuture<Void> lockAll(Iterator<LockTarget> targets) {
        while (targets.hasNext()) {
            CompletableFuture<Void> granted = lockForCommit(targets.next());
            if (granted != null && (!granted.isDone() || granted.isCompletedExceptionally())) {
                return granted.thenCompose(next -> lockAll(targets));
            }
        }
        return CompletableFuture.completedFuture(null);
    }

    private List<LockTarget> writtenKeys() throws IOException {
        List<LockTarget> targets = new ArrayList<>(undoLog.size());
        writes.forEach((table, key, written) -> targets.add(LockTarget.key(table, key)));
        return targets;
    }

    /**
     * Builds the batch to commit: the buffered writes, with a condition for everything that was read. Returns null if
     * there is nothing to write.
     */
    private @Nullable WriteBatch batch() throws IOException {
        WriteBatch batch = new WriteBatch().author(author.toString());
        writes.forEach((table, key, written) -> {
            byte[] value = written.value();
            if (value != null) {
                batch.put(table, key, value, written.expiresAt());
            } else if (!Long.valueOf(ABSENT).equals(reads.get(table, key))) {
                batch.delete(table, key);
            }
        });
        if (batch.size() == 0) {
            // Without writes there is nothing to validate, because all reads are consistent with one snapshot.
            return null;
        }
        if (commit != null) {
            batch.add(commit);
        }
        permissionConditions.forEach(batch::expect);
        reads.forEach((table, key, sequence) -> batch.expect(condition(table, key, sequence)));
        List<Condition> ranges = new ArrayList<>(scans.size());
        for (TransactionScan scan : scans) {
            Condition condition = scan.condition();
            if (condition != null) {
                ranges.add(condition);
            }
        }
        ReadRanges.joined(ranges).forEach(batch::expect);
        return batch;
    }

    /**
     * Aborts the transaction: discards its writes, and releases its locks. This does nothing if the transaction has
     * already ended.
     */
    public void rollback() {
        if (!ended) {
            ended = true;
            transactions.rolledBack(owner);
        }
    }

    /** Rolls the transaction back, unless it has already been committed or rolled back. */
    @Override
    public void close() {
        rollback();
    }

    private void checkWritable(TableName table) {
        checkOpen(table);
        if (readOnly) {
            throw new IllegalStateException("the transaction was begun to read only");
        }
    }

    private void checkOpen(TableName table) {
        checkOpen();
        if (table.isSystem()) {
            throw new IllegalArgumentException(
                    "table '" + table + "' is BlockDB's own: a transaction cannot use it; read it without one");
        }
    }

    private void checkOpen() {
        if (ended) {
            throw new IllegalStateException("the transaction has ended");
        }
    }
}
