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
 * Reads and writes that take effect together or not at all. {@link BlockDb#begin} starts a transaction, and
 * {@link BlockDb#transact} runs one and repeats it if somebody else was faster.
 *
 * <p><b>What is guaranteed.</b> Transactions are strictly serializable: the result is as if each committed transaction
 * had run alone, at one moment between its begin and the end of its commit. All reads see the database as it was when
 * the transaction began, and the transaction's own writes. {@link #commit} writes one batch, on the condition that
 * nothing that was read has changed. Otherwise it throws a {@link ConflictException}, and nothing is written.
 *
 * <p><b>What a caller must not do.</b> Do not keep a transaction open while you wait for a person or for another
 * system: others wait for its locks, and a conflict becomes likely. Do not write to the same keys with
 * {@link BlockDb#put} or {@link BlockDb#write} meanwhile: the transaction would meet its own write as a conflict.
 *
 * <p>A transaction has the limits of a {@link WriteBatch}: 10,000 writes, 10,000 keys read, and 8 MiB. It cannot read
 * or write system tables. Keys and values are not copied; do not change their arrays before it has ended.
 *
 * <p>Threading: one thread at a time.
 */
public final class Transaction implements AutoCloseable {
    private static final long ABSENT = -1;

    private final Transactions transactions;
    private final LockOwner owner;
    /** Records the outcome of a transaction with an id; null if it has none. */
    private final Operation.@Nullable EndTransaction commit;
    /** Whether nothing can be written. Reads are not remembered then, because nothing depends on them. */
    private final boolean readOnly;

    private final Map<LockTarget, LockMode> locked = new HashMap<>(0);
    private Snapshot snapshot;

    /** For each key that was read, its {@link #lastChange} at the first read. */
    private final KeyMap<Long> reads = new KeyMap<>();

    private final List<TransactionScan> scans = new ArrayList<>(0);
    private final KeyMap<Written> writes = new KeyMap<>();

    /** For each write, what {@link #writes} had before it. */
    private final List<Undo> undos = new ArrayList<>();

    /** The savepoints that were not undone, oldest first. */
    private final List<Savepoint> savepoints = new ArrayList<>(0);

    private Author author = Author.NONE;
    private List<Condition.Unchanged> rights = List.of();
    private boolean verified;
    private boolean ended;

    /** Whether it has requested a lock on every member of its cluster. */
    private boolean locksEverywhere;

    /** Whether the transaction has ended, and its locks wait for {@link #again}. */
    private boolean keepsLocks;

    /** The last write of a key. The value is null if the key was deleted. */
    record Written(byte @Nullable [] value, long expiresAt) {
        boolean isDelete() {
            return value == null;
        }
    }

    private record Undo(
            TableName table, byte[] key, @Nullable Written before) {}

    /** A point in a transaction to which {@link #rollbackTo} returns. */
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

    /** Sets the author of the entries, as {@link WriteBatch#author}. */
    public Transaction author(String name) {
        this.author = author.through(name);
        return this;
    }

    /** Names the end user of the entries, as {@link WriteBatch#onBehalfOf(String, String)}. */
    public Transaction onBehalfOf(String endUser, @Nullable String reference) {
        this.author = Author.onBehalfOf(endUser, reference).through(author.principal());
        return this;
    }

    /**
     * Says whether the author will verify the commit. The entry before it shows where it begins, so
     * {@link #commitAsync} then lets it follow no entry of another author in its block.
     *
     * @hidden
     */
    @Internal
    public Transaction verified(boolean willBe) {
        this.verified = willBe;
        return this;
    }

    /** Commits only if the author still has its rights: see {@link Principals#basis}. */
    public Transaction expect(List<Condition.Unchanged> basis) {
        this.rights = List.copyOf(basis);
        return this;
    }

    /** Locks keys and ranges before anything is read. The reads then see all earlier writes to them. */
    void lock(Map<LockTarget, LockMode> targets) {
        targets.forEach((target, mode) -> {
            if (!holds(target, mode)) {
                boolean unused =
                        Transactions.await(remember(target, mode, transactions.lockAsync(owner, target, mode)));
            }
        });
        if (!targets.isEmpty()) {
            snapshot = transactions.snapshot();
        }
    }

    private boolean holds(LockTarget target, LockMode mode) {
        LockMode held = locked.get(target);
        return held == LockMode.EXCLUSIVE || held == mode;
    }

    /** Notes a lock once it is granted. Null stands for a lock that was granted at once, here and in the result. */
    private @Nullable CompletableFuture<Void> remember(
            LockTarget target, LockMode mode, @Nullable CompletableFuture<Void> granted) {
        if (granted != null) {
            return granted.thenRun(() -> locked.put(target, mode));
        }
        locked.put(target, mode);
        return null;
    }

    /** Locks a key that is read for update. Returns null if there is nothing to wait for. */
    private @Nullable CompletableFuture<Void> lockForUpdate(LockTarget key) {
        if (holds(key, LockMode.EXCLUSIVE)) {
            return null;
        }
        locksEverywhere = commit != null;
        return remember(
                key,
                LockMode.EXCLUSIVE,
                locksEverywhere
                        ? transactions.lockEverywhere(owner, key)
                        : transactions.lockAsync(owner, key, LockMode.EXCLUSIVE));
    }

    /**
     * Locks a key that is about to be written. Returns null if there is nothing to wait for. A transaction that others
     * may be waiting for on another member must wait there too, or no member would see a deadlock between them.
     */
    private @Nullable CompletableFuture<Void> lockForCommit(LockTarget key) {
        if (holds(key, LockMode.EXCLUSIVE)) {
            return null;
        }
        if (!locksEverywhere) {
            return remember(key, LockMode.EXCLUSIVE, transactions.lockAsync(owner, key, LockMode.EXCLUSIVE));
        }
        boolean free = transactions.tryLock(owner, key);
        return remember(key, LockMode.EXCLUSIVE, free ? null : transactions.lockEverywhere(owner, key));
    }

    boolean belongsTo(Transactions others) {
        return transactions == others;
    }

    boolean hasLocked(List<LockTarget> targets) {
        return locked.keySet().stream().anyMatch(held -> targets.stream().anyMatch(held::overlaps));
    }

    /** The locks that keep others from changing what this transaction has read or written, in order. */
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
     * The value of a key, or null if the key is absent.
     *
     * @throws ErasedException if the value was erased
     */
    public byte @Nullable [] get(TableName table, byte[] key) throws IOException {
        checkOpen(table);
        Written written = writes.get(table, key);
        return written != null ? written.value() : value(read(table, key));
    }

    /**
     * The newest revision of a key, or null if the key is absent. A key that the transaction itself has written has the
     * sequence -1, because its entry does not exist yet.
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
     * As {@link #get}, for a key that the transaction will write. Locks the key until the transaction ends: others who
     * use this method, and other writes to the key, wait.
     *
     * @throws ConflictException if the key has changed since the transaction began, together with something that was
     *     read before
     * @throws io.blockdb.locks.DeadlockException if transactions wait for one another; roll this one back
     * @throws LockTimeoutException if another transaction keeps the key locked
     */
    public byte @Nullable [] getForUpdate(TableName table, byte[] key) throws IOException {
        checkWritable(table);
        ReadView.checkKey(key);
        boolean unused = Transactions.await(lockForUpdate(LockTarget.key(table, key.clone())));
        Snapshot newer = transactions.snapshot();
        if (newer.newestSequence(table, key) != snapshot.newestSequence(table, key)) {
            moveTo(newer, key);
        }
        return get(table, key);
    }

    /**
     * Locks a key as {@link #getForUpdate} does, but blocks no thread. Use the transaction again when the future has
     * completed; then {@link #getForUpdate} does not wait. The future fails with what that method would throw.
     */
    public CompletableFuture<Void> lockAsync(TableName table, byte[] key) {
        checkWritable(table);
        ReadView.checkKey(key);
        CompletableFuture<Void> granted = lockForUpdate(LockTarget.key(table, key.clone()));
        return granted == null ? CompletableFuture.completedFuture(null) : granted;
    }

    /**
     * Reads from a newer snapshot from now on, if it has the same answers to all keys that were read.
     *
     * @param changed the key that has changed since the transaction began
     */
    private void moveTo(Snapshot newer, byte[] changed) throws IOException {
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

    /** The sequence of a revision, or that of its erasure, or {@link #ABSENT}. */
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
        // An erasure shows in every snapshot, so a second read may differ from the first.
        if (!readOnly && reads.get(table, key) == null) {
            reads.set(table, key.clone(), lastChange(revision));
        }
        return revision;
    }

    /** Reads the present keys of a range. The caller closes the scan. */
    public TransactionScan scan(TableName table, KeyRange range) throws IOException {
        checkOpen(table);
        TransactionScan scan = new TransactionScan(writes, table, range, snapshot);
        if (!readOnly) {
            scans.add(scan);
        }
        return scan;
    }

    /**
     * Puts a key. In a write-once table, putting the value that is already there writes nothing.
     *
     * @throws DuplicateKeyException if the key of a write-once table has another value
     */
    public void put(TableName table, byte[] key, byte[] value) throws IOException {
        put(table, key, value, 0);
    }

    /**
     * Puts a key that expires into a versioned table.
     *
     * @param expiresAt when the entry expires, in microseconds since the Unix epoch; 0 if never. {@link
     *     BlockDb#expiryAfter} computes it from a lifetime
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
     * Deletes a key of a versioned table. The key then reads as absent; its history remains.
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
        undos.add(new Undo(table, key, writes.set(table, key, written)));
    }

    /** A point to which {@link #rollbackTo} can return. */
    public Savepoint savepoint() {
        checkOpen();
        Savepoint savepoint = new Savepoint(savepoints.size(), undos.size());
        savepoints.add(savepoint);
        return savepoint;
    }

    /**
     * Undoes the writes and the savepoints since a savepoint, which can be used again. What was read since then still
     * counts for the commit.
     *
     * @throws IllegalArgumentException if the savepoint belongs to another transaction, or was itself undone
     */
    public void rollbackTo(Savepoint savepoint) {
        checkOpen();
        if (savepoint.number >= savepoints.size() || savepoints.get(savepoint.number) != savepoint) {
            throw new IllegalArgumentException("this transaction has no such savepoint: it belongs to another"
                    + " transaction, or a rollback to an earlier savepoint has undone it");
        }
        savepoints.subList(savepoint.number + 1, savepoints.size()).clear();
        while (undos.size() > savepoint.writes) {
            Undo undo = undos.remove(undos.size() - 1);
            writes.set(undo.table(), undo.key(), undo.before());
        }
    }

    /**
     * Commits, and returns once the writes are durable. The transaction has ended afterwards, also if this throws.
     *
     * @return where the writes are in the ledger, or null if there were none
     * @throws ConflictException if something that was read has changed; nothing was written
     * @throws io.blockdb.locks.DeadlockException as {@link #getForUpdate}, for the keys to be written
     * @throws LockTimeoutException as {@link #getForUpdate}, for the keys to be written
     * @throws IOException and others, as {@link BlockDb#write}
     */
    public @Nullable Commit commit() throws IOException {
        return commit(false);
    }

    /**
     * As {@link #commit()}.
     *
     * @param repeated whether {@link #again} follows after a conflict. Then the locks are kept for it
     */
    @Nullable
    Commit commit(boolean repeated) throws IOException {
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
                for (LockTarget target : written()) {
                    waited |= Transactions.await(lockForCommit(target));
                }
                if (waited) {
                    // Others have probably changed what was read. Handing in the batch would take longer to find out.
                    checkReads(transactions.snapshot());
                }
            }
            return transactions.commit(batch);
        } catch (IOException | RuntimeException | Error e) {
            failure = e;
            throw e;
        } finally {
            keepsLocks = repeated && failure instanceof ConflictException;
            transactions.ended(keepsLocks ? null : owner, failure);
        }
    }

    /** A new transaction for another attempt, which takes over the locks that {@link #commit(boolean)} has kept. */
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
     * As {@link #commit}, but blocks no thread. The future fails with what that method would throw.
     *
     * @param answers completes the future
     */
    public CompletableFuture<@Nullable Commit> commitAsync(Executor answers) {
        checkOpen();
        ended = true;
        CompletableFuture<@Nullable Commit> committed;
        try {
            WriteBatch batch = batch();
            committed = batch == null
                    ? CompletableFuture.completedFuture(null)
                    : lockAll(written().iterator())
                            .thenCompose(locks -> transactions.commitAsync(batch, verified, answers));
        } catch (IOException | RuntimeException e) {
            committed = CompletableFuture.failedFuture(e);
        }
        return committed.whenComplete((commit, failure) ->
                transactions.ended(owner, failure instanceof CompletionException ? failure.getCause() : failure));
    }

    /**
     * Locks keys as a commit does, for writes that the caller commits in other ledgers. The future fails as
     * {@link #lockAsync} does.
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

    private List<LockTarget> written() throws IOException {
        List<LockTarget> targets = new ArrayList<>(undos.size());
        writes.forEach((table, key, written) -> targets.add(LockTarget.key(table, key)));
        return targets;
    }

    /** The writes, on the condition that nothing that was read has changed; null if there are none. */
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
            // All reads saw one snapshot, so they need no check.
            return null;
        }
        if (commit != null) {
            batch.add(commit);
        }
        rights.forEach(batch::expect);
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

    /** Ends the transaction. Nothing is written. Does nothing if it has ended already. */
    public void rollback() {
        if (!ended) {
            ended = true;
            transactions.rolledBack(owner);
        }
    }

    /** As {@link #rollback}. */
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
