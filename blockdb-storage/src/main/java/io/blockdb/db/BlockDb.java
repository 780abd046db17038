package io.blockdb.db;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.base.Internal;
import io.blockdb.base.TableName;
import io.blockdb.db.erasure.RetentionSweeper;
import io.blockdb.db.erasure.RevisionEraser;
import io.blockdb.db.export.ProofExport;
import io.blockdb.db.find.execution.FieldIndexVerifier;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.db.open.Components;
import io.blockdb.db.open.DatabaseOpener;
import io.blockdb.db.results.ErasurePage;
import io.blockdb.db.state.ReadView;
import io.blockdb.db.totals.TotalsChecker;
import io.blockdb.db.totals.TotalsRecorder;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.CheckpointVerifier.KeyEnd;
import io.blockdb.proof.ConsistencyProof;
import io.blockdb.proof.Receipt;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * An embedded key-value database that keeps every write in a hash-chained ledger.
 * <pre>{@code
 * try (BlockDb db = BlockDb.open(Path.of("data"), Options.defaults())) {
 *     Commit commit = db.put("invoice-17".getBytes(UTF_8), "paid".getBytes(UTF_8));
 *     byte[] value = db.get("invoice-17".getBytes(UTF_8));
 * }
 * }</pre>
 *
 * <p><b>Ledger.</b> Each put or delete is an <i>entry</i>, numbered by a gapless <i>sequence</i>. Entries are stored in
 * timestamped <i>blocks</i>, numbered by <i>height</i>. Both numbers start at 0. The entries of one key are its
 * <i>revisions</i>.
 *
 * <p><b>Tables.</b> Every key belongs to a table. A table is write-once unless it was created as versioned. In a
 * write-once table, a key keeps its first value permanently; putting the same value again succeeds and writes nothing.
 * In a versioned table, a put adds a revision and a delete hides the key; {@link #history} returns every revision. A
 * key has 1 to 64,000 bytes, and a key and its value together have at most 8 MiB. A read or write with an invalid key
 * throws {@link IllegalArgumentException}.
 *
 * <p><b>Durability.</b> A write is synced to disk (fsync) before it returns, unless
 * {@link Options#walSyncIntervalMillis} is set. Concurrent writes share one sync (group commit).
 *
 * <p><b>Authors.</b> An {@code author} argument is stored permanently in the entries that the call writes. It has at
 * most 255 bytes of UTF-8 without control characters, and may be empty.
 *
 * <p><b>Proofs.</b> A {@link #receipt} is an inclusion proof for an entry, which anyone with the ledger's public keys
 * ({@link #keys}) can check. It is based on a signed {@link #checkpoint}. The database signs checkpoints periodically
 * while there are new writes, and when it is closed.
 *
 * <p><b>Failures.</b> If writing or syncing the ledger fails, the write throws {@link OutcomeUnknownException}. The
 * database then rejects all writes with {@link ReadOnlyException} until it is closed and reopened; reads keep working.
 * Failed background tasks, such as a memtable flush, are retried. When the disk is nearly full, writes throw
 * {@link io.blockdb.ledger.DiskFullException} and change nothing.
 *
 * <p>Threading: thread-safe. Only one process at a time can open a directory for writing. Other processes can open it
 * read-only at the same time, and call {@link #refresh} to see new writes.
 */
public final class BlockDb implements AutoCloseable {
    private final Components components;
    private final Engine engine;
    private final TotalsChecker totals;
    private final Transactions transactions;
    private final ShardLedger shard;
    private final RetentionSweeper sweeper;
    private final AtomicBoolean closed = new AtomicBoolean();

    private BlockDb(Components components) {
        this.components = components;
        this.totals = new TotalsChecker(components.state, TotalsRecorder.STEPS_PER_CALL);
        this.engine = new Engine(
                components.state,
                components.appender,
                components.copy,
                components.totals,
                components.packer,
                () -> ifOpen().signing);
        this.transactions = new Transactions(
                this::currentSnapshot, components.state.catalog(), components.writePath, components.state.timings());
        this.shard = new ShardLedger(components.state, components.views, components.writePath, components.fieldIndexes);
        this.sweeper = components.startSweeper(shard::sweep);
    }

    /**
     * Opens the database in a directory, and recovers it after a crash. If there is no database, this creates one,
     * unless the options forbid that. If the directory belongs to a cluster member, every write throws
     * {@link ReadOnlyException}. The caller must close the result.
     *
     * @throws NoDatabaseException if there is no database and the options forbid creating one
     * @throws NotADatabaseException if the directory contains unrelated files; nothing was changed
     * @throws DatabaseInUseException if this process or another one has the database open for writing, and
     *     {@link Options#readOnly} is not set
     * @throws io.blockdb.base.UnsupportedFormatException if a newer release wrote the database; nothing was changed
     * @throws CorruptionException if the ledger is corrupt and is opened for writing. A read-only open succeeds and
     *     serves the blocks before the corruption; a read then throws if its result could depend on a later block
     * @throws IOException if a file cannot be read or written
     */
    public static BlockDb open(Path directory, Options options) throws IOException {
        return new BlockDb(Components.openAlone(directory, options, BlockDb::recover));
    }

    /**
     * Opens the database of a cluster member. Applications that embed a database use {@link #open} instead.
     * {@code replication} commits all writes, and decides whether a checkpoint may be signed. If the directory contains
     * no database, this creates an empty one, which has no block and no ledger id until a proposal creates the ledger
     * or block 0 is appended.
     *
     * <p>Close the database before the replication. {@link #close} waits, without a timeout, for every future that
     * {@link Replication#replicate} has returned. A replication that stops first must therefore complete those futures
     * itself, exceptionally if necessary.
     *
     * @param replication applies committed proposals to this database's {@link #engine}
     * @throws IOException in the same cases as {@link #open}
     */
    public static BlockDb openMember(Path directory, Options options, Replication replication) throws IOException {
        return new BlockDb(Components.open(directory, options, BlockDb::recoverMember, appender -> replication));
    }

    /**
     * Opens a cluster member's database without a replication. It can be written only through its {@link #engine}, and
     * signs no checkpoints. Otherwise it behaves like the result of {@link #openMember(Path, Options, Replication)}.
     *
     * @throws IOException in the same cases as {@link #open}
     */
    public static BlockDb openMember(Path directory, Options options) throws IOException {
        return new BlockDb(Components.open(directory, options, BlockDb::recoverMember, appender -> null));
    }

    private static DatabaseOpener.OpenResult recover(DataDirectory directory, Options options) throws IOException {
        return opener(directory, options).open();
    }

    private static DatabaseOpener.OpenResult recoverMember(DataDirectory directory, Options options)
            throws IOException {
        return opener(directory, options).openMember();
    }

    private static DatabaseOpener opener(DataDirectory directory, Options options) {
        Resources resources = options.resources();
        return new DatabaseOpener(
                directory,
                options,
                resources == null ? null : resources.shared(),
                () -> OpeningCancelledException.throwIf(options.openingCancelled()));
    }

    // ---- Writing

    /**
     * Writes a value under a key in the write-once table {@code default}. {@link #write} describes the result, the
     * durability and the exceptions.
     */
    public Commit put(byte[] key, byte[] value) throws IOException {
        return put(TableName.DEFAULT, key, value);
    }

    /**
     * Writes a value under a key. {@link #write} describes the result, the durability and the exceptions.
     *
     * @throws DuplicateKeyException if the table is write-once and the key has a different value
     */
    public Commit put(TableName table, byte[] key, byte[] value) throws IOException {
        checkOpen();
        transactions.awaitUnlocked(List.of(new Operation.Put(table, key, value, 0)));
        return components.writePath.put(table, key, value);
    }

    /**
     * Deletes a key from a versioned table. The key then reads as absent, but its history remains. {@link #write}
     * describes the result, the durability and the other exceptions.
     *
     * @throws RefusedException if the table is write-once, or the key is absent
     */
    public Commit delete(TableName table, byte[] key) throws IOException {
        return write(new WriteBatch().delete(table, key));
    }

    /**
     * Writes a batch atomically, and returns once it is durable, unless {@link Options#walSyncIntervalMillis} defers
     * the sync. If a transaction has locked one of the batch's keys, the write first waits for up to 10 seconds, and
     * then proceeds regardless.
     *
     * @return the batch's location in the ledger. If the batch repeats an earlier write, the result describes that
     *     write, and {@link Commit#existing} is true
     * @throws IllegalArgumentException if the batch is empty, exceeds a limit, or writes to a system table; nothing was
     *     written
     * @throws ConflictException if a condition of the batch does not hold; nothing was written
     * @throws DuplicateKeyException if a key of a write-once table has a different value; nothing was written
     * @throws RefusedException if the batch is rejected for another {@linkplain RefusedException#reason reason};
     *     nothing was written
     * @throws IllegalStateException if this is called inside {@link #transact}, and that transaction has locked one of
     *     the keys; nothing was written
     * @throws ReadOnlyException if the database accepts no writes; nothing was written
     * @throws io.blockdb.ledger.DiskFullException if the disk is nearly full; nothing was written
     * @throws OutcomeUnknownException if writing failed, and the batch may or may not be in the ledger
     * @throws IOException if the data needed to validate the batch could not be read; nothing was written
     */
    public Commit write(WriteBatch batch) throws IOException {
        checkOpen();
        transactions.awaitUnlocked(batch.operations());
        return components.writePath.write(batch);
    }

    /**
     * Begins a serializable transaction, which the caller must commit or close. Unlike {@link #transact}, this does not
     * retry after a conflict.
     */
    public Transaction begin() {
        checkOpen();
        return transactions.begin();
    }

    /**
     * Returns the transaction manager. It begins read-only transactions and those whose outcome can be looked up after
     * a lost response, and it reports locks and statistics.
     */
    public Transactions transactions() {
        checkOpen();
        return transactions;
    }

    /**
     * Returns the interface through which a cluster uses this database as a shard. Applications that embed a database
     * do not need it.
     */
    public ShardLedger shard() {
        checkOpen();
        return shard;
    }

    /**
     * Runs a function in a transaction, and commits the transaction. After a conflict or a deadlock, the function is
     * run again in a new transaction, for up to 100 attempts. It must therefore have no side effects that are unsafe to
     * repeat.
     *
     * @return the function's result in the attempt that committed
     * @throws ConflictException if the last attempt also ended in a conflict; nothing was written
     * @throws io.blockdb.locks.DeadlockException if the last attempt ended in a deadlock; nothing was written
     * @throws LockTimeoutException if a lock was not granted within 10 seconds; nothing was written, and there is no
     *     retry
     * @throws E if the function throws it; nothing was written
     * @throws IOException if a read or the commit fails. The commit can throw any exception of {@link #write}
     */
    public <T extends @Nullable Object, E extends Exception> T transact(TransactionBody<T, E> body)
            throws IOException, E {
        checkOpen();
        return transactions.run(body);
    }

    /**
     * Converts a time to live (TTL) to an expiry time, in microseconds since the Unix epoch, for an entry that is
     * written now. The lifetime starts at the current time or at the newest block's timestamp, whichever is later.
     */
    public long expiryAfter(Duration lifetime) {
        return Math.max(
                        components.options.environment().clock().micros(),
                        components.state.published().timestamp())
                + lifetime.toNanos() / 1_000;
    }

    /**
     * Writes a batch without waiting for the commit. The future completes with what {@link #write} would return or
     * throw. Unless a key is locked, this method checks the batch's limits in the calling thread. It blocks only while
     * too many writes are in progress.
     *
     * <p>A later batch can overtake this one, if this one waits for a lock or its table is altered in the meantime. If
     * the order matters, wait for the future before the next write.
     *
     * <p>The future completes in {@link ForkJoinPool#commonPool}, so a dependent action may write again.
     */
    public CompletableFuture<Commit> writeAsync(WriteBatch batch) throws IOException {
        return writeAsync(batch, ForkJoinPool.commonPool());
    }

    /**
     * Writes a batch without waiting for the commit, like {@link #writeAsync(WriteBatch)}.
     *
     * @param answers the executor in which the future completes
     */
    public CompletableFuture<Commit> writeAsync(WriteBatch batch, Executor answers) throws IOException {
        checkOpen();
        return transactions.writeAsync(batch, answers);
    }

    /**
     * Creates a table. This is idempotent: creating it again with the same properties writes nothing.
     *
     * @param erasable whether values are stored with a salt, which {@link #erase} requires
     * @throws RefusedException if the table exists with different properties, if its name begins with an underscore, or
     *     if the policy is versioned and the table is {@code default} or already has entries
     */
    public Commit createTable(TableName table, TablePolicy policy, boolean erasable) throws IOException {
        return createTable(table, policy, erasable, "");
    }

    /**
     * Creates a table like {@link #createTable(TableName, TablePolicy, boolean)}, and records the author of the change.
     */
    public Commit createTable(TableName table, TablePolicy policy, boolean erasable, String author) throws IOException {
        return ifOpen().writePath.system(List.of(new Operation.CreateTable(table, policy, erasable)), author);
    }

    /**
     * Sets whether a table's future values are erasable, that is, stored with the salt that {@link #erase} requires.
     * Existing values are not affected.
     *
     * @throws RefusedException if the table does not exist, or if {@code erasable} is false and the table has a
     *     {@link Retention#eraseAfter} period
     */
    public Commit alterTable(TableName table, boolean erasable) throws IOException {
        return alterTable(table, erasable, "");
    }

    /** Alters a table like {@link #alterTable(TableName, boolean)}, and records the author of the change. */
    public Commit alterTable(TableName table, boolean erasable, String author) throws IOException {
        return ifOpen().writePath.system(List.of(new Operation.AlterTable(table, erasable)), author);
    }

    /**
     * Sets the constraint (rule) that a table's future values must satisfy. A write that violates it is rejected with
     * {@link RefusedException.Reason#RULE_VIOLATED}. Existing values are not checked. Setting the same constraint again
     * writes nothing.
     *
     * @param condition a condition in the syntax of {@link Query#where}, such as {@code amount >= 0}; empty to remove
     *     the constraint. A comparison must hold for every element of an array, and fails if its field is missing
     * @throws IllegalArgumentException if the condition cannot be parsed
     * @throws RefusedException if the table does not exist
     */
    public Commit setRule(TableName table, String condition, String author) throws IOException {
        return ifOpen().writePath.define(List.of(new Operation.SetRule(table, condition)), author);
    }

    /**
     * Sets whether tables accept writes without a prior {@link #createTable}, which a new database allows. If they do
     * not, such writes are rejected with {@link RefusedException.Reason#NO_SUCH_TABLE}, even if the table already has
     * entries. The table {@code default} always accepts writes.
     */
    public Commit setImplicitTables(boolean allowed, String author) throws IOException {
        return ifOpen().writePath.define(List.of(new Operation.SetImplicitTables(allowed)), author);
    }

    /**
     * Creates a secondary index, which speeds up queries on the given JSON fields. The index is built in the
     * background, and {@link #buildIndexes} waits for that. Creating it again with the same fields writes nothing.
     *
     * @param name 1 to 64 ASCII letters, digits, hyphens and underscores
     * @param fields 1 to 8 comma-separated fields, such as {@code customer.id, date:desc}
     * @throws IllegalArgumentException if the name or the fields are invalid
     * @throws RefusedException if the index exists with a different definition, or the table does not exist
     */
    public Commit createIndex(TableName table, String name, String fields, String author) throws IOException {
        return ifOpen().writePath.define(List.of(new Operation.CreateIndex(table, name, fields, false)), author);
    }

    /**
     * Creates a unique secondary index, with the same arguments as {@link #createIndex}. A later write is rejected with
     * {@link RefusedException.Reason#DUPLICATE_VALUE} if another key has the same values in these fields.
     *
     * @throws RefusedException in the same cases as {@link #createIndex}, and if the table has ever been written to
     */
    public Commit createUniqueIndex(TableName table, String name, String fields, String author) throws IOException {
        return ifOpen().writePath.define(List.of(new Operation.CreateIndex(table, name, fields, true)), author);
    }

    /**
     * Drops a secondary index and deletes its files. The table's entries are not affected.
     *
     * @throws RefusedException if the index does not exist
     */
    public Commit deleteIndex(TableName table, String name, String author) throws IOException {
        return ifOpen().writePath.system(List.of(new Operation.DeleteIndex(table, name)), author);
    }

    /** Returns all secondary indexes with their build progress, sorted by table and name. */
    public List<IndexInfo> indexes() throws IOException {
        return ifOpen().fieldIndexes.list();
    }

    /**
     * Blocks until every secondary index covers all entries that were written before this call.
     *
     * @param progress receives the number of ledger entries that the slowest index has processed, and the total number
     */
    public void buildIndexes(CopyProgress progress) throws IOException {
        ifOpen().fieldIndexes.build(progress);
    }

    /**
     * Returns the interface for managing principals (users and service accounts) and their credentials. They control
     * access through a server.
     */
    public Principals principals() {
        return new Principals(this::view, components.state, components.writePath, components.options.environment());
    }

    // ---- Erasing

    /**
     * Returns the interface for managing retention rules and legal holds, which determine when values may be erased.
     */
    public Retention retention() {
        checkOpen();
        return new Retention(this::view, components.writePath, sweeper);
    }

    /**
     * Erases the value of one entry, and keeps the entry itself, so all proofs stay valid. Afterwards every read of the
     * value throws {@link ErasedException}, even in older snapshots, and a write-once key accepts no other value.
     *
     * <p>When this method returns, the erasure is recorded durably. The value and its salt are overwritten on disk
     * shortly afterwards, which {@link #awaitErased} waits for. {@link #copiesOf} lists where copies may remain.
     *
     * <p>Erasing a value again writes nothing, even with a different reason. In the tables of the Redis protocol, the
     * revisions that only changed the value's expiry are erased with it.
     *
     * @param sequence the entry's sequence, as returned by {@link #history}
     * @param reason why the value is erased, at most 4,096 bytes of UTF-8. The reason stays in the ledger permanently,
     *     and a reader of the table can confirm a guess of it. So give a ticket number, and no sensitive details
     * @param author who erases the value, or an empty string
     * @throws RefusedException if the entry does not exist, belongs to another key, or was written while the table was
     *     not erasable, or if a {@link #retention} rule or a legal hold protects it
     */
    public Commit erase(TableName table, byte[] key, long sequence, String reason, String author) throws IOException {
        return ifOpen().erasures
                .erase(this::view, table, key, sequence, sequences -> shard.erase(sequences, reason, author));
    }

    /**
     * Erases the values of all revisions of a key, or of all but the newest, and returns once they are overwritten on
     * disk. Each value gets its own erasure entry, as with {@link #erase}. Memory use does not grow with the number of
     * revisions.
     *
     * <p>The call covers the revisions that exist when it begins. Later ones are kept, and counted in
     * {@link ErasedRevisions#remaining}. If one of the values cannot be erased, none is. Only a crash, or a legal hold
     * or retention rule that is added during the call, can stop it halfway. In that case, repeat the call: it erases
     * the remaining values, including those written since.
     *
     * @param reason why the values are erased; see {@link #erase} for the limit and for what to avoid
     * @param author who erases the values, or an empty string
     * @throws RefusedException if the key has no revision, if a value was written while the table was not erasable, or
     *     if a {@link #retention} rule or a legal hold protects a value
     * @throws IOException if a value could not be overwritten yet; see {@link #awaitErased}
     */
    public ErasedRevisions eraseRevisions(
            TableName table, byte[] key, RevisionScope scope, String reason, String author) throws IOException {
        return new RevisionEraser(engine.state(), this::view, ifOpen().erasures, shard::firstCopyOf, table, key)
                .erase(Objects.requireNonNull(scope, "scope"), sequences -> shard.erase(sequences, reason, author));
    }

    /**
     * Blocks until an erased value has been overwritten on disk.
     *
     * @param erasure the result of {@link #erase}
     * @throws IOException if the value could not be overwritten yet. The database retries, at the latest when it is
     *     next opened
     */
    public void awaitErased(Commit erasure) throws IOException {
        ifOpen().erasures.await(erasure);
    }

    /**
     * Passes each recorded erasure to a visitor, ordered by the sequence of the erased entry.
     *
     * @param pendingOnly whether to list only the erasures whose value may still be on disk
     */
    public void erasures(boolean pendingOnly, Erasure.Visitor visitor) throws IOException {
        components.erasures.list(view(), pendingOnly, visitor);
    }

    /**
     * Returns one page of the list that {@link #erasures} visits. The page ends early once its keys and reasons reach
     * about 1 MiB.
     *
     * @param pendingFrom entries of {@code _erasures} with this sequence or a higher one count as pending, even if
     *     their value is overwritten
     * @param from the lowest sequence of an erased entry to list: 0 for the first page, and then
     *     {@link ErasurePage#next}
     * @param countMax the maximum number of erasures in the page, at least 1
     * @hidden
     */
    @Internal
    public ErasurePage erasurePage(boolean pendingOnly, long pendingFrom, long from, int countMax) throws IOException {
        ReadView view = view();
        view.checkComplete();
        return components.erasures.page(view, pendingOnly, pendingFrom, from, countMax);
    }

    /**
     * Returns the locations, such as backups, where copies of an entry's value may remain after it is erased. The entry
     * must exist.
     */
    public ErasureCopies copiesOf(long sequence) throws IOException {
        return ifOpen().erasures.copiesOf(view(), sequence, shard.firstCopyOf(sequence));
    }

    /**
     * Permanently deletes the quarantined ledger files that {@link ErasureCopies#quarantined} lists, and returns their
     * paths. Backups are not affected.
     */
    public List<Path> purgeQuarantine() throws IOException {
        return ifOpen().erasures.purgeQuarantine();
    }

    // ---- Reading

    /**
     * Returns the value of a key in the table {@code default}, or null if the key is absent.
     * {@link #get(TableName, byte[])} describes the exceptions.
     */
    public byte @Nullable [] get(byte[] key) throws IOException {
        return view().get(TableName.DEFAULT, key);
    }

    /**
     * Returns the value of a key, or null if the key is absent: never written, deleted or expired.
     *
     * @throws ErasedException if the value was erased
     * @throws WithheldException if the table is a system table whose values are never returned
     * @throws IndexBehindException if the database is open read-only, and its index is too far behind the ledger
     * @throws CorruptionException if the data that is read is corrupt
     */
    public byte @Nullable [] get(TableName table, byte[] key) throws IOException {
        return view().get(table, key);
    }

    /**
     * Returns the newest revision of a key, or null if the key was never written, is deleted or has expired. Unlike
     * {@link #get(TableName, byte[])}, this does not throw for an erased value, but returns a revision in the state
     * {@link Revision.State#ERASED}.
     */
    public @Nullable Revision find(TableName table, byte[] key) throws IOException {
        return view().find(table, key);
    }

    /**
     * Returns a cursor (iterator) over a range of a table's keys, without deleted and expired keys. It does not see
     * later writes. The caller must close it.
     */
    public Cursor cursor(TableName table, KeyRange range) throws IOException {
        return new Cursor(view().cursor(table, range));
    }

    /**
     * Returns all revisions of a key, newest first, including deletes and expired entries. The list is empty if the key
     * was never written. {@link Snapshot#reversedHistory} reads a long history in pages.
     */
    public List<Revision> history(TableName table, byte[] key) throws IOException {
        return view().history(table, key);
    }

    /**
     * Brings a read-only database up to date. Later reads see every write that was acknowledged before this call, by
     * any process. Existing snapshots and cursors are not affected. On a database that is open for writing, this does
     * nothing.
     *
     * @return whether new entries became visible
     * @throws IndexBehindException if the writer's unflushed entries do not fit into this process's memory. Reads keep
     *     working, and the next call tries again
     * @throws CorruptionException if the ledger is corrupt after the newest block that this process has read
     */
    public boolean refresh() throws IOException {
        return ifOpen().state.refresh();
    }

    /**
     * Describes the process that has this database open for writing, such as {@code process 12 on host a}. Returns null
     * if there is none, if it is unknown, or if this instance is itself open for writing.
     */
    public @Nullable String writer() {
        return components.options.readOnly() ? components.directory.writer() : null;
    }

    /** Returns a snapshot of the current state. It holds no resources, and need not be closed. */
    public Snapshot snapshot() {
        checkOpen();
        return currentSnapshot();
    }

    /**
     * Returns a snapshot of the state just after the block with the given height. Entries that have expired by now are
     * hidden, unless you call {@link Snapshot#withSinceExpired}.
     *
     * @throws IllegalArgumentException if there is no such block
     */
    public Snapshot snapshotAt(long height) throws IOException {
        return new Snapshot(ifOpen().views.at(height), components.fieldIndexes);
    }

    /**
     * Returns a snapshot of the state at a point in time: just after the last block whose timestamp is at or before it.
     * Entries that have expired by now are hidden, unless you call {@link Snapshot#withSinceExpired}.
     *
     * @param micros the point in time, in microseconds since the Unix epoch
     * @throws IllegalArgumentException if the time is in the future, or before the first block
     */
    public Snapshot snapshotAtTime(long micros) throws IOException {
        return new Snapshot(ifOpen().views.atTime(micros), components.fieldIndexes);
    }

    /**
     * Returns a snapshot that contains only the entries with a sequence below {@code entries}. Entries that have
     * expired by now are hidden, unless you call {@link Snapshot#withSinceExpired}.
     *
     * @throws IllegalArgumentException if {@code entries} is negative, or the ledger has fewer entries
     */
    public Snapshot snapshotAtSequence(long entries) throws IOException {
        return new Snapshot(ifOpen().views.atSequence(entries), components.fieldIndexes);
    }

    private Snapshot currentSnapshot() {
        return new Snapshot(components.views.present(), components.fieldIndexes);
    }

    private ReadView view() {
        return ifOpen().views.now();
    }

    /**
     * Returns the header data of the block with the given height.
     *
     * @throws IllegalArgumentException if there is no such block
     */
    public BlockInfo block(long height) throws IOException {
        return ifOpen().blocks.at(height);
    }

    /**
     * Returns the header data of the block that contains the entry with the given sequence.
     *
     * @throws IllegalArgumentException if there is no such entry
     */
    public BlockInfo blockOf(long sequence) throws IOException {
        return ifOpen().blocks.of(sequence);
    }

    /**
     * Returns the author of an entry as set by {@link WriteBatch#author}, or an empty string if it has none. A server
     * records the id of a {@linkplain #principals principal}. {@link io.blockdb.base.Author#parse} extracts the end
     * user.
     *
     * @throws IllegalArgumentException if there is no such entry
     */
    public String authorOf(long sequence) throws IOException {
        return ifOpen().blocks.author(sequence);
    }

    /** Returns all user tables that were created or have entries, and always {@code default}, sorted by name. */
    public List<TableInfo> tables() throws IOException {
        return view().tables();
    }

    /**
     * Returns an iterator over the ledger's entries in sequence order, starting at 0. It reads the ledger directly,
     * without the index. The caller must close it.
     *
     * @param end the sequence at which to stop, exclusive; {@link Long#MAX_VALUE} for all entries. If the ledger is
     *     corrupt before {@code end}, {@link LedgerEntries#next} throws on reaching the corruption
     */
    public LedgerEntries ledgerEntries(long end) throws IOException {
        checkOpen();
        return LedgerEntries.of(
                components.state, end, components.options.environment().clock());
    }

    /**
     * Returns the deterministic state machine, for a replication layer that applies its own proposals. Applications
     * that embed a database do not need it.
     */
    public Engine engine() {
        return engine;
    }

    /** Returns statistics on the ledger, the index and the disk. This reads at most a few MB of the ledger. */
    public Stats stats() throws IOException {
        return ifOpen().stats();
    }

    /**
     * Compresses (packs) all sealed ledger segments now, in the calling thread, regardless of {@link Options#packing}.
     * Reads and writes continue in the meantime. Release 0.4.0 and older ones cannot open the database afterwards.
     *
     * @throws ReadOnlyException if the database is open read-only
     */
    public void pack() throws IOException {
        ifOpen().packer.packAll();
    }

    /**
     * Returns the status of each background task (duty), such as compaction. In a read-only database no task runs, and
     * the result shows the pending work.
     */
    public List<DutyStatus> duties() {
        return ifOpen().state.duties().status();
    }

    /**
     * Returns one sentence for each problem that recovery found or fixed when the database was opened. The list is
     * empty after a clean shutdown.
     */
    public List<String> recoveryNotes() {
        return components.recoveryNotes;
    }

    // ---- Signing and proving

    /**
     * Returns a signed checkpoint that covers every write completed before this call. It signs a new one unless the
     * newest checkpoint already covers them. Unsigned blocks are first read back from disk and verified, so the call
     * can be slow after a large import.
     *
     * <p>If the database is open read-only, this returns the newest existing checkpoint, which may not cover all
     * writes.
     *
     * @throws CannotSignException if no checkpoint can be signed; the message gives the reason
     * @throws CorruptionException if a block to be signed is corrupt
     */
    public Checkpoint checkpoint() throws IOException {
        return ifOpen().signing.checkpoint();
    }

    /**
     * Returns the most recently signed checkpoint, or null if none was signed. This never signs a new one.
     *
     * @throws CannotSignException if the newest checkpoint cannot be determined, or belongs to a history that diverges
     *     from this ledger
     */
    public @Nullable Checkpoint newestCheckpoint() throws IOException {
        return ifOpen().signing.newest();
    }

    /**
     * Returns a receipt (inclusion proof) for the newest entry of a key in the table {@code default}, or null if the
     * key was never written. See {@link #receipt(TableName, byte[])}.
     */
    public @Nullable Receipt receipt(byte[] key) throws IOException {
        return receipt(TableName.DEFAULT, key);
    }

    /**
     * Returns a receipt (inclusion proof) for a key's newest entry, even if that entry is a delete or has expired.
     * Returns null if the key was never written. {@link #receipt(long)} describes signing and the exceptions.
     */
    public @Nullable Receipt receipt(TableName table, byte[] key) throws IOException {
        long sequence = view().newestSequence(table, key);
        return sequence < 0 ? null : components.signing.receipt(table, key, sequence, null);
    }

    /**
     * Returns a receipt (inclusion proof) for an entry, which anyone with the ledger's public keys can check. If no
     * signed checkpoint covers the entry yet, this signs one. A receipt does not prove that the entry is its key's
     * newest; {@link #provedTables} does.
     *
     * @throws IllegalArgumentException if there is no such entry
     * @throws CheckpointPendingException if many blocks must be read back from disk before a checkpoint can be signed.
     *     That work continues in the background, so retry later
     * @throws CannotSignException if no checkpoint can be signed, for example because the database is open read-only
     */
    public Receipt receipt(long sequence) throws IOException {
        return ifOpen().signing.receipt(sequence);
    }

    /**
     * Returns a receipt (inclusion proof) for an entry under the given checkpoint. This signs nothing.
     *
     * @throws IllegalArgumentException if there is no such entry, or if the checkpoint does not match this ledger or
     *     does not cover the entry
     */
    public Receipt receipt(long sequence, Checkpoint covering) throws IOException {
        return ifOpen().signing.receipt(sequence, covering);
    }

    /**
     * Returns a consistency proof, which shows that the Merkle tree of the first {@code from} blocks is a prefix of the
     * tree of the first {@code to} blocks.
     *
     * @throws IllegalArgumentException unless 0 &lt;= from &lt;= to, and the ledger has at least {@code to} blocks
     */
    public ConsistencyProof consistency(long from, long to) throws IOException {
        return ifOpen().signing.consistency(from, to);
    }

    /**
     * Returns the interface for state proofs, which show that a revision is the newest, that a key is absent, or that a
     * list is complete.
     */
    public ProvedTables provedTables() {
        return new ProvedTables(ifOpen().provers, components.totals, components.writePath);
    }

    /** Returns the public signing keys of this ledger, both active and retired, oldest first. */
    public List<LedgerKey> keys() throws IOException {
        return ifOpen().signing.keys();
    }

    /**
     * Returns the {@link #keys} that were reported as compromised (stolen). The map goes from a key's id to the point
     * in the ledger up to which its signatures are still trusted. A compromised key never signs again, even after a
     * restore.
     */
    public Map<String, KeyEnd> stolenKeys() throws IOException {
        return ifOpen().thefts.ends(keys());
    }

    /**
     * Records that a retired signing key was compromised (stolen). This cannot be undone, but a later report can move
     * the end of the key's validity to an earlier block.
     *
     * @param kept a checkpoint that was saved before the compromise, at which the key's validity ends; null to end it
     *     at the key's retirement
     * @return true if the report is in the ledger; false if it is stored on disk and waits to be appended. It takes
     *     effect in both cases
     * @throws IllegalArgumentException if there is no retired key with this id, or the ledger does not extend the
     *     checkpoint
     */
    public boolean reportStolenKey(String keyId, @Nullable Checkpoint kept, String author) throws IOException {
        return ifOpen().reportStolenKey(keyId, kept, author);
    }

    /** Rotates the signing key like {@link #rotateKey(String)}, without recording an author. */
    public KeyRotation rotateKey() throws IOException {
        return rotateKey("");
    }

    /**
     * Rotates the signing key: adds a new key as {@link #prepareKey} does, unless one is already prepared, and retires
     * the old key. Calling this again therefore completes an interrupted rotation.
     *
     * @throws CannotSignException if the old key cannot sign, or the external signer has no new key; nothing was
     *     changed
     */
    public KeyRotation rotateKey(String author) throws IOException {
        return ifOpen().signing.rotate(author);
    }

    /**
     * Adds the next signing key to the ledger, and has the old key sign a checkpoint that covers the new key's entry.
     * The old key keeps signing until {@link #rotateKey(String)}, so you can distribute the new public key first.
     * Calling this again returns the same key, unless a newer one has been configured since.
     *
     * <p>The new key is the newest key of {@link Options#signer}, if that is set. Otherwise it is the key in
     * {@link Options#signingKey} if the ledger has never used it, or else a generated key.
     *
     * @throws CannotSignException if the old key cannot sign, or the external signer has no new key; nothing was
     *     changed
     */
    public KeyRotation prepareKey(String author) throws IOException {
        return ifOpen().signing.prepare(author);
    }

    /** Replaces a lost signing key like {@link #replaceLostKey(String)}, without recording an author. */
    public KeyRotation replaceLostKey() throws IOException {
        return replaceLostKey("");
    }

    /**
     * Adds a new signing key and retires the old ones, when no existing key can sign. That is the case if all private
     * keys are lost, or if the newest signed checkpoint cannot be determined or belongs to a divergent history. No old
     * key vouches for the new one, so you must give it to verifiers yourself.
     *
     * @throws IllegalArgumentException if a key can still sign; use {@link #rotateKey(String)} instead
     */
    public KeyRotation replaceLostKey(String author) throws IOException {
        return ifOpen().signing.replaceLost(author);
    }

    /**
     * Adds a signing key for this cluster member, unless the member already has a usable one. Verifiers need a chain of
     * trust to the new key. So the new key signs only after {@link #acceptCheckpoint} has received a checkpoint that
     * covers the key's block and is signed by an older key.
     *
     * @return the height of the block that such a checkpoint must cover; -1 if this member can already sign
     * @throws CannotSignException if no other member can sign that checkpoint; the ledger was not changed
     */
    public long addNodeKey() throws IOException {
        return ifOpen().signing.addNodeKey();
    }

    /**
     * Stores a checkpoint that another cluster member has signed. First rereads and verifies those of its blocks that
     * no earlier checkpoint of this member covers, which for a new member is the whole ledger.
     *
     * @throws CannotSignException if the checkpoint does not match this ledger, or covers blocks that this replica does
     *     not have yet
     */
    public void acceptCheckpoint(Checkpoint signed) throws IOException {
        ifOpen().signing.accept(signed);
    }

    /**
     * Cosigns another cluster member's checkpoint, after reading its blocks back from disk. If the checkpoint confirms
     * a state proof, that confirmation is signed too, provided that this replica has computed the same table root.
     *
     * @throws CannotSignException if this replica's blocks differ, or it cannot sign
     */
    public Checkpoint cosign(Checkpoint signed) throws IOException {
        Checkpoint cosigned = ifOpen().provers.cosign(signed);
        // Check the checkpoint's totals only now, because cosigning ensures that this replica has all the blocks.
        totals.requireTrue(signed);
        return cosigned;
    }

    /**
     * Signs the hash of part of an evidence file, as an extension line of the given checkpoint of this ledger.
     *
     * @hidden
     */
    @Internal
    public Checkpoint seal(Checkpoint tree, Hash contents) throws IOException {
        return ifOpen().signing.seal(tree, contents);
    }

    // ---- Verifying

    /**
     * Verifies the whole database from the bytes on disk: every checksum, value digest, entry hash and Merkle root, and
     * the hash chain. It covers the ledger up to its current head, and other threads may write in the meantime.
     * Corruption is reported in the result: check {@link VerifyReport#valid}.
     */
    public VerifyReport verify(VerifyProgress progress) throws IOException {
        return verify(VerifyScope.ALL, progress);
    }

    /**
     * Verifies the part of the database that {@code scope} selects. See {@link #verify(VerifyProgress)}.
     *
     * @throws IllegalArgumentException if the scope begins after the newest block
     */
    public VerifyReport verify(VerifyScope scope, VerifyProgress progress) throws IOException {
        return ifOpen().verify(BlockDb::recover, scope, progress, this::checkOpen);
    }

    /**
     * Verifies a database that is not open in this process. This modifies no file, and works even if the database is
     * too corrupt to be opened. Corruption is reported in the result: check {@link VerifyReport#valid}.
     */
    public static VerifyReport verify(Path directory, Options options, VerifyProgress progress) throws IOException {
        return verify(directory, options, VerifyScope.ALL, progress);
    }

    /**
     * Verifies the part that {@code scope} selects of a database that is not open in this process. See
     * {@link #verify(Path, Options, VerifyProgress)}.
     *
     * @throws IllegalArgumentException if the scope begins after the newest block
     */
    public static VerifyReport verify(Path directory, Options options, VerifyScope scope, VerifyProgress progress)
            throws IOException {
        Components.Recovery recovery = BlockDb::recover;
        return FieldIndexVerifier.verifyClosed(directory, options, recovery::readOnly, scope, progress);
    }

    // ---- Backup and export

    /**
     * Creates a snapshot backup in a directory, or incrementally updates an earlier one. The backup contains the state
     * at some point during the call, and other threads and processes may write in the meantime. Everything that is
     * written is read back and verified: every block, the hash chain and the value digests. A read-only database signs
     * no new checkpoint, and does not add the backup to its list of known backups.
     *
     * @param directory a directory that is empty, does not exist yet, or contains an earlier backup of this database
     * @param progress receives the number of bytes processed, and the total number
     * @throws BackupRefusedException if the directory contains anything else; nothing was changed
     * @throws CorruptionException if the database is corrupt, or the copy fails verification
     * @throws io.blockdb.ledger.DiskFullException if there is too little disk space; the next call resumes the backup
     * @throws IOException if a file cannot be read or written; the next call resumes the backup
     */
    public BackupReport backup(Path directory, BackupOptions how, CopyProgress progress) throws IOException {
        return ifOpen().backup(BlockDb::recover, directory, how, progress);
    }

    /**
     * Returns the interface through which a cluster member takes part in backups of all shards. Applications that embed
     * a database do not need it.
     */
    public ShardBackups shardBackups() {
        return new ShardBackups(ifOpen().directory.root(), components.options, components.state, components.signing);
    }

    /**
     * Exports the blocks that a checkpoint covers, in a format that anyone with a public key can check offline with
     * {@link io.blockdb.proof.ProofExportChecker}. The export contains the block headers, entries, values, public keys
     * and the checkpoint.
     *
     * @param checkpoint a checkpoint of this database
     * @param out the destination, which is neither flushed nor closed
     * @param progress receives the number of blocks written, and the total number
     * @return the number of entries written
     * @throws CannotSignException if a value was erased after the checkpoint was signed; export a newer checkpoint
     *     instead
     */
    public long exportProofs(Checkpoint checkpoint, OutputStream out, CopyProgress progress) throws IOException {
        return new ProofExport(ifOpen().state, out, progress).run(checkpoint, keys());
    }

    // ---- Closing

    /** Returns the database's components, or throws {@link IllegalStateException} if it is closed. */
    private Components ifOpen() {
        checkOpen();
        return components;
    }

    private void checkOpen() {
        if (closed.get()) {
            throw new IllegalStateException("the database is closed");
        }
    }

    /**
     * Completes the writes in progress, syncs the ledger, and releases the directory. Closing again has no effect, but
     * no other method may be called afterwards.
     *
     * @throws IOException if the final sync failed, or a file could not be closed
     */
    @Override
    public void close() throws IOException {
        if (closed.compareAndSet(false, true)) {
            sweeper.warnAtClose();
            components.close();
        }
    }
}
