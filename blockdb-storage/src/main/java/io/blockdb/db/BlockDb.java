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
 * An embedded database that keeps every write in a hash-chained ledger.
 *
 * <pre>{@code
 * try (BlockDb db = BlockDb.open(Path.of("data"), Options.defaults())) {
 *     Commit commit = db.put("invoice-17".getBytes(UTF_8), "paid".getBytes(UTF_8));
 *     byte[] value = db.get("invoice-17".getBytes(UTF_8));
 * }
 * }</pre>
 *
 * <p><b>Tables.</b> Every key belongs to a table. A table is write-once unless it was created as versioned. In a
 * write-once table a key keeps its first value for good; putting the same value again is not an error and writes
 * nothing. In a versioned table a put adds a revision and a delete hides the key; {@link #history} returns every
 * revision. A key has 1 to 64,000 bytes. Key and value together have at most 8 MiB.
 *
 * <p><b>Durability.</b> When a write returns, it is on disk, unless {@link Options#walSyncIntervalMillis} is set.
 * Concurrent writes are committed together, with one sync.
 *
 * <p><b>Proofs.</b> A {@link #receipt} proves an entry to anyone who has the ledger's verifier keys ({@link #keys}). It
 * rests on a signed {@link #checkpoint}. The database signs checkpoints at an interval while there are new writes, and
 * when it is closed.
 *
 * <p><b>Failures.</b> If writing or syncing the ledger fails, the write throws {@link OutcomeUnknownException}. The
 * database then accepts no more writes ({@link ReadOnlyException}) until it is closed and opened again; reads keep
 * working. Other failures, such as a failed flush of the index, are retried. When the disk is nearly full, writes throw
 * {@link io.blockdb.ledger.DiskFullException} and change nothing.
 *
 * <p>Threading: all methods may be called from any thread. Only one process at a time can open a directory for writing.
 * Others can open it read-only meanwhile, and follow the writer with {@link #refresh}.
 */
public final class BlockDb implements AutoCloseable {
    private final Components parts;
    private final Engine engine;
    private final TotalsChecker totals;
    private final Transactions transactions;
    private final ShardLedger shard;
    private final RetentionSweeper sweeper;
    private final AtomicBoolean closed = new AtomicBoolean();

    private BlockDb(Components parts) {
        this.parts = parts;
        this.totals = new TotalsChecker(parts.state, TotalsRecorder.STEPS_PER_CALL);
        this.engine = new Engine(parts.state, parts.appender, parts.totals, parts.packer, () -> ifOpen().signing);
        this.transactions =
                new Transactions(this::present, parts.state.catalog(), parts.writePath, parts.state.timings());
        this.shard = new ShardLedger(parts.state, parts.views, parts.writePath);
        this.sweeper = parts.startSweeper(shard::sweep);
    }

    /**
     * Opens the database in a directory. Creates one if there is none, unless the options forbid that. In the
     * directory of a member of a cluster, every write throws a {@link ReadOnlyException}.
     *
     * @throws NoDatabaseException if there is no database and the options forbid creating one
     * @throws NotADatabaseException if the directory holds other files; nothing was changed
     * @throws DatabaseInUseException if this process or another one has the database open for writing, and it is not
     *     opened read-only
     * @throws io.blockdb.base.UnsupportedFormatException if a newer version wrote the database; nothing was changed
     * @throws CorruptionException if the ledger is damaged and is opened for writing. A read-only open succeeds: it
     *     serves the blocks before the damage, and a read throws if its answer may be after the damage
     * @throws IOException if a file cannot be read or written
     */
    public static BlockDb open(Path directory, Options options) throws IOException {
        return new BlockDb(Components.openAlone(directory, options, BlockDb::recover));
    }

    /**
     * Opens the database of a cluster member. The replication commits all writes and decides whether a checkpoint may
     * be signed. If the directory holds no database, this creates an <i>unborn</i> one: it has no block and no ledger
     * id until a proposal founds the ledger or block 0 is appended.
     *
     * <p>Close the database before the replication. {@link #close} waits until the replication has completed every
     * future that {@link Replication#replicate} returned, and there is no time limit. A replication that stops earlier
     * must therefore complete those futures itself, exceptionally if need be; otherwise closing never ends.
     *
     * @param replication applies its proposals to this database's {@link #engine}
     * @throws IOException as {@link #open}
     */
    public static BlockDb openMember(Path directory, Options options, Replication replication) throws IOException {
        return new BlockDb(Components.open(directory, options, BlockDb::recover, appender -> replication));
    }

    /**
     * Opens a database that is written only through its {@link #engine} and that signs no checkpoints. Otherwise as
     * {@link #openMember(Path, Options, Replication)}.
     *
     * @throws IOException as {@link #open}
     */
    public static BlockDb openMember(Path directory, Options options) throws IOException {
        return new BlockDb(Components.open(directory, options, BlockDb::recover, appender -> null));
    }

    private static DatabaseOpener.OpenResult recover(DataDirectory directory, Options options) throws IOException {
        Resources resources = options.resources();
        return new DatabaseOpener(
                        directory,
                        options,
                        resources == null ? null : resources.shared(),
                        () -> OpeningCancelledException.throwIf(options.openingCancelled()))
                .open();
    }

    // ---- Writing

    /** Puts a key into table {@code default}. As {@link #write}. */
    public Commit put(byte[] key, byte[] value) throws IOException {
        return put(TableName.DEFAULT, key, value);
    }

    /** Puts a key. As {@link #write}. */
    public Commit put(TableName table, byte[] key, byte[] value) throws IOException {
        checkOpen();
        transactions.awaitUnlocked(List.of(new Operation.Put(table, key, value, 0)));
        return parts.writePath.put(table, key, value);
    }

    /**
     * Deletes a key of a versioned table. The key then reads as absent; its history remains. As {@link #write}.
     *
     * @throws RefusedException if the table is write-once, or the key is absent
     */
    public Commit delete(TableName table, byte[] key) throws IOException {
        return write(new WriteBatch().delete(table, key));
    }

    /**
     * Writes a batch atomically and returns once it is durable.
     *
     * @return where the batch is in the ledger. If the same write was already there, the result describes that earlier
     *     write
     * @throws IllegalArgumentException if the batch exceeds a limit; nothing was written
     * @throws ConflictException if a condition of the batch does not hold; nothing was written
     * @throws DuplicateKeyException if a key of a write-once table has another value; nothing was written
     * @throws RefusedException if another rule refuses the batch; nothing was written
     * @throws ReadOnlyException if the database accepts no writes; nothing was written
     * @throws io.blockdb.ledger.DiskFullException if the disk is nearly full; nothing was written
     * @throws OutcomeUnknownException if writing failed and the batch may or may not be in the ledger
     * @throws IOException if data needed to decide about the batch could not be read; nothing was written
     */
    public Commit write(WriteBatch batch) throws IOException {
        checkOpen();
        transactions.awaitUnlocked(batch.operations());
        return parts.writePath.write(batch);
    }

    /**
     * Begins a transaction: reads and writes that take effect together or not at all. The caller commits or closes it.
     * {@link #transact} also repeats it after a conflict.
     */
    public Transaction begin() {
        checkOpen();
        return transactions.begin();
    }

    /** The transactions of this database, with those whose outcome must be known after a lost answer. */
    public Transactions transactions() {
        checkOpen();
        return transactions;
    }

    /** This database as a shard of a cluster. Programs that embed a database do not need it. */
    public ShardLedger shard() {
        checkOpen();
        return shard;
    }

    /**
     * Runs a function in a transaction and commits it. If somebody else has changed what the function read, it is run
     * again with a new transaction. So it must not do anything else that cannot be repeated.
     *
     * @return what the function returned
     * @throws ConflictException if there was still a conflict after many attempts; nothing was written
     * @throws E if the function throws it; nothing was written
     * @throws IOException and others, as {@link #write}
     */
    public <T extends @Nullable Object, E extends Exception> T transact(TransactionBody<T, E> body)
            throws IOException, E {
        checkOpen();
        return transactions.run(body);
    }

    /**
     * The expiry time of an entry that is written now and lives for {@code lifetime}, in microseconds since the Unix
     * epoch. The lifetime starts at the clock's time or at the newest block's, whichever is later.
     */
    public long expiryAfter(Duration lifetime) {
        return Math.max(
                        parts.options.environment().clock().micros(),
                        parts.state.published().timestamp())
                + lifetime.toNanos() / 1_000;
    }

    /**
     * Writes a batch without waiting for the commit. The future completes with what {@link #write} would return or
     * throw. This method checks the limits of the batch itself, and blocks only while too many writes are in progress.
     *
     * <p>A later batch can overtake this one, if this one waits for a lock or its table is altered meanwhile. Where the
     * order matters, wait for the future first.
     *
     * <p>The future completes in {@link ForkJoinPool#commonPool}, so a dependent action may write again.
     */
    public CompletableFuture<Commit> writeAsync(WriteBatch batch) throws IOException {
        return writeAsync(batch, ForkJoinPool.commonPool());
    }

    /** As {@link #writeAsync(WriteBatch)}, but the future completes in the given executor. */
    public CompletableFuture<Commit> writeAsync(WriteBatch batch, Executor answers) throws IOException {
        checkOpen();
        return transactions.writeAsync(batch, answers);
    }

    /**
     * Creates a table. Creating it again with the same properties writes nothing.
     *
     * @param erasable whether values get a salt, which makes it possible to erase them later
     * @throws RefusedException if the table exists with other properties, or is to be versioned and already has entries
     */
    public Commit createTable(TableName table, TablePolicy policy, boolean erasable) throws IOException {
        return createTable(table, policy, erasable, "");
    }

    /** As {@link #createTable(TableName, TablePolicy, boolean)}, and records the author. */
    public Commit createTable(TableName table, TablePolicy policy, boolean erasable, String author) throws IOException {
        return ifOpen().writePath.system(List.of(new Operation.CreateTable(table, policy, erasable)), author);
    }

    /**
     * Sets whether values written to a table from now on get a salt, which makes it possible to erase them later.
     *
     * @throws RefusedException if the table does not exist
     */
    public Commit alterTable(TableName table, boolean erasable) throws IOException {
        return alterTable(table, erasable, "");
    }

    /** As {@link #alterTable(TableName, boolean)}, and records the author. */
    public Commit alterTable(TableName table, boolean erasable, String author) throws IOException {
        return ifOpen().writePath.system(List.of(new Operation.AlterTable(table, erasable)), author);
    }

    /**
     * Sets what a table requires of the values that are written from now on. Any other value is refused with
     * {@link RefusedException.Reason#RULE_VIOLATED}. Setting the same rule again writes nothing.
     *
     * @param condition as in {@link Query#where}, such as {@code amount >= 0}; empty for no rule. A comparison must
     *     hold for every element of an array, and fails if its field is missing
     * @throws IllegalArgumentException if the condition cannot be read
     * @throws RefusedException if the table does not exist
     */
    public Commit setRule(TableName table, String condition, String author) throws IOException {
        return ifOpen().writePath.define(List.of(new Operation.SetRule(table, condition)), author);
    }

    /**
     * Sets whether a table that was not created takes writes, as it does at first. If not, they are refused with {@link
     * RefusedException.Reason#NO_SUCH_TABLE}, also if it has entries. The table {@code default} always takes them.
     */
    public Commit setImplicitTables(boolean allowed, String author) throws IOException {
        return ifOpen().writePath.define(List.of(new Operation.SetImplicitTables(allowed)), author);
    }

    /**
     * Declares an index, which makes searches for these fields fast. It is built in the background; {@link
     * #buildIndexes} waits for that. Declaring it again with the same fields writes nothing.
     *
     * @param name 1 to 64 letters, digits, - and _
     * @param fields such as {@code customer.id, date:desc}
     * @throws IllegalArgumentException if the name or the fields are not valid
     * @throws RefusedException if the index exists with other fields, or the table does not exist
     */
    public Commit createIndex(TableName table, String name, String fields, String author) throws IOException {
        return ifOpen().writePath.define(List.of(new Operation.CreateIndex(table, name, fields, false)), author);
    }

    /**
     * As {@link #createIndex}. From now on a write is refused with {@link RefusedException.Reason#DUPLICATE_VALUE} if
     * another key has the same values in these fields.
     *
     * @throws RefusedException also if the table was ever written to
     */
    public Commit createUniqueIndex(TableName table, String name, String fields, String author) throws IOException {
        return ifOpen().writePath.define(List.of(new Operation.CreateIndex(table, name, fields, true)), author);
    }

    /**
     * Deletes an index and its files. The ledger keeps the entries.
     *
     * @throws RefusedException if there is no such index
     */
    public Commit deleteIndex(TableName table, String name, String author) throws IOException {
        return ifOpen().writePath.system(List.of(new Operation.DeleteIndex(table, name)), author);
    }

    /** The declared indexes, sorted by table and name, and how far each is built. */
    public List<IndexInfo> indexes() throws IOException {
        return ifOpen().fieldIndexes.list();
    }

    /**
     * Returns when all indexes have every entry that was written before this call.
     *
     * @param progress receives the number of entries that an index has passed, and how many there are
     */
    public void buildIndexes(CopyProgress progress) throws IOException {
        ifOpen().fieldIndexes.build(progress);
    }

    /** The principals that may use the database over a network, and their credentials. */
    public Principals principals() {
        return new Principals(this::view, parts.state, parts.writePath, parts.options.environment());
    }

    // ---- Erasing

    /** The retention rules and legal holds, which decide what may be erased, and when. */
    public Retention retention() {
        checkOpen();
        return new Retention(this::view, parts.writePath, sweeper);
    }

    /**
     * Erases the value of one entry. From now on every read of the value throws {@link ErasedException}, also in older
     * snapshots, and a write-once key accepts no other value. When this returns, the erasure is recorded and durable.
     * The bytes of the value and its salt are overwritten shortly afterwards ({@link #awaitErased}). All proofs stay
     * valid. Erasing a value again writes nothing, even with another reason. In the tables of the Redis protocol, the
     * revisions that only change the value's expiry are erased with it. {@link #copiesOf} says where the value may
     * remain.
     *
     * @param sequence sequence of the entry, as {@link #history} returns it
     * @param reason why the value is erased, at most 4,096 bytes of UTF-8. It stays in the ledger for good, and a
     *     reader of the table can test a guess at it. So give the number of a ticket, and no facts
     * @param author who erases the value, or an empty string
     * @throws RefusedException if there is no such entry, if it belongs to another key, if its value has no salt, or if
     *     a {@link #retention} rule or a hold protects it
     */
    public Commit erase(TableName table, byte[] key, long sequence, String reason, String author) throws IOException {
        return ifOpen().erasures.erase(this::view, table, key, sequence, some -> shard.erase(some, reason, author));
    }

    /**
     * Erases the values of all revisions of a key, or of all but the newest, and returns when they are overwritten on
     * the disk. Each value gets its own erasure, as with {@link #erase}. The memory does not grow with their number.
     *
     * <p>The call covers the revisions that exist when it begins. Later ones stay, and the result counts them. If one
     * of the values cannot be erased, none is. Only a crash, or a hold or rule that arrives meanwhile, stops the call
     * halfway. Repeat it then: it erases what is left, and what was written since.
     *
     * @param reason as for {@link #erase}
     * @param author who erases the values, or an empty string
     * @throws RefusedException if the key has no revision, if a value has no salt, or if a {@link #retention} rule or a
     *     hold protects one
     * @throws IOException as {@link #awaitErased}
     */
    public ErasedRevisions eraseRevisions(
            TableName table, byte[] key, RevisionScope scope, String reason, String author) throws IOException {
        return new RevisionEraser(engine.state(), this::view, ifOpen().erasures, shard::firstCopyOf, table, key)
                .erase(Objects.requireNonNull(scope, "scope"), some -> shard.erase(some, reason, author));
    }

    /**
     * Waits until an erased value is overwritten on the disk.
     *
     * @param erasure the result of {@link #erase}
     * @throws IOException if the value could not be overwritten yet. The database keeps trying, at the latest when it
     *     is opened again
     */
    public void awaitErased(Commit erasure) throws IOException {
        ifOpen().erasures.await(erasure);
    }

    /**
     * Lists erasures, ordered by the sequence of the erased entry.
     *
     * @param pendingOnly whether to list only erasures whose value may still be on the disk
     */
    public void erasures(boolean pendingOnly, Erasure.Visitor visitor) throws IOException {
        parts.erasures.list(view(), pendingOnly, visitor);
    }

    /**
     * A page of {@link #erasures}. It ends early once its keys and reasons have about 1 MiB.
     *
     * @param pendingFrom the entries of {@code _erasures} from this sequence on count as pending too
     * @param from the lowest erased sequence: 0, or {@link ErasurePage#next}
     * @param countMax at least 1
     * @hidden
     */
    @Internal
    public ErasurePage erasurePage(boolean pendingOnly, long pendingFrom, long from, int countMax) throws IOException {
        ReadView view = view();
        view.checkComplete();
        return parts.erasures.page(view, pendingOnly, pendingFrom, from, countMax);
    }

    /** Where copies of an entry's value may remain after the value is erased. The entry must be in the ledger. */
    public ErasureCopies copiesOf(long sequence) throws IOException {
        return ifOpen().erasures.copiesOf(view(), sequence, shard.firstCopyOf(sequence));
    }

    /**
     * Deletes the files of {@link ErasureCopies#quarantined} for good and returns their paths. Backups are not touched.
     */
    public List<Path> purgeQuarantine() throws IOException {
        return ifOpen().erasures.purgeQuarantine();
    }

    // ---- Reading

    /**
     * The value of a key of table {@code default}, or null if the key is absent. As {@link #get(TableName, byte[])}.
     */
    public byte @Nullable [] get(byte[] key) throws IOException {
        return view().get(TableName.DEFAULT, key);
    }

    /**
     * The value of a key, or null if the key is absent: never written, deleted, or expired.
     *
     * @throws ErasedException if the value was erased
     * @throws IndexBehindException if the database was opened read-only and its index is too far behind the ledger
     * @throws CorruptionException if the data read is damaged
     */
    public byte @Nullable [] get(TableName table, byte[] key) throws IOException {
        return view().get(table, key);
    }

    /** The newest revision of a key, or null if the key is absent. A key whose value was erased is not absent. */
    public @Nullable Revision find(TableName table, byte[] key) throws IOException {
        return view().find(table, key);
    }

    /** A cursor over the present keys of a table. The caller closes it. */
    public Cursor cursor(TableName table, KeyRange range) throws IOException {
        return new Cursor(view().cursor(table, range));
    }

    /** Every revision of a key, newest first, including deletes and expired entries. */
    public List<Revision> history(TableName table, byte[] key) throws IOException {
        return view().history(table, key);
    }

    /**
     * Moves a read-only database to the present. Later reads see every write that was answered before this call, in
     * whatever process. Snapshots and open cursors keep what they see. A database that is open for writing is always at
     * the present, so nothing happens.
     *
     * @return whether there are new entries
     * @throws IndexBehindException if the writer has not flushed more than fits into the memory of this process; reads
     *     keep working, and the next call tries again
     * @throws CorruptionException if the ledger is damaged after the newest block known here
     */
    public boolean refresh() throws IOException {
        return ifOpen().state.refresh();
    }

    /**
     * Another process that has this database open for writing, such as {@code process 12 on host a}. Null if there is
     * none, if it is unknown, or if this database is open for writing itself.
     */
    public @Nullable String writer() {
        return parts.options.readOnly() ? parts.directory.writer() : null;
    }

    /** A snapshot of the database as it is now. */
    public Snapshot snapshot() {
        checkOpen();
        return present();
    }

    /**
     * A snapshot of the database as it was after the block of the given height. Entries that have expired by now are
     * hidden.
     *
     * @throws IllegalArgumentException if there is no such block
     */
    public Snapshot snapshotAt(long height) throws IOException {
        return new Snapshot(ifOpen().views.at(height), parts.fieldIndexes);
    }

    /**
     * A snapshot of the database as it was at a time: after the last block whose timestamp is not later. Entries that
     * have expired by now are hidden.
     *
     * @param micros in microseconds since the Unix epoch
     * @throws IllegalArgumentException if the time is in the future, or before the first block
     */
    public Snapshot snapshotAtTime(long micros) throws IOException {
        return new Snapshot(ifOpen().views.atTime(micros), parts.fieldIndexes);
    }

    /**
     * A snapshot that contains only the entries with a sequence below {@code entries}. Entries that have expired by now
     * are hidden.
     *
     * @throws IllegalArgumentException if the ledger has fewer entries
     */
    public Snapshot snapshotAtSequence(long entries) throws IOException {
        return new Snapshot(ifOpen().views.atSequence(entries), parts.fieldIndexes);
    }

    private Snapshot present() {
        return new Snapshot(parts.views.present(), parts.fieldIndexes);
    }

    private ReadView view() {
        return ifOpen().views.now();
    }

    /**
     * Describes the block of the given height.
     *
     * @throws IllegalArgumentException if there is no such block
     */
    public BlockInfo block(long height) throws IOException {
        return ifOpen().blocks.at(height);
    }

    /**
     * Describes the block that contains an entry.
     *
     * @throws IllegalArgumentException if there is no such entry
     */
    public BlockInfo blockOf(long sequence) throws IOException {
        return ifOpen().blocks.of(sequence);
    }

    /**
     * The author of an entry, as {@link WriteBatch#author} has set it; empty if it has none. A server records the id of
     * a {@link #principals principal}.
     *
     * @throws IllegalArgumentException if there is no such entry
     */
    public String authorOf(long sequence) throws IOException {
        return ifOpen().blocks.author(sequence);
    }

    /** All tables that were created or have entries, and {@code default}, sorted by name. */
    public List<TableInfo> tables() throws IOException {
        return view().tables();
    }

    /**
     * Reads the entries of the ledger with a sequence below {@code end}, in order, without using the index. The caller
     * closes the result.
     *
     * @param end the first sequence to leave out, or 2^63 - 1 for all entries. If the ledger is damaged and {@code end}
     *     is after the damage, the last step throws
     */
    public LedgerEntries ledgerEntries(long end) throws IOException {
        checkOpen();
        return LedgerEntries.of(parts.state, end, parts.options.environment().clock());
    }

    /** The deterministic core, for callers that apply their own proposals. */
    public Engine engine() {
        return engine;
    }

    /** Sizes, counts and heights. Reads at most a few MB of the ledger. */
    public Stats stats() throws IOException {
        return ifOpen().stats();
    }

    /**
     * Packs all full segments of the ledger now, whatever {@link Options#packing} says about the background. Release
     * 0.4.0 and older ones cannot open the database afterwards. Reads and writes go on.
     *
     * @throws ReadOnlyException if the database is open read-only
     */
    public void pack() throws IOException {
        ifOpen().packer.packAll();
    }

    /** How each kind of background work is doing. In a read-only database none runs, and this shows what waits. */
    public List<DutyStatus> duties() {
        return ifOpen().state.duties().status();
    }

    /** What was found and done when the database was opened, one sentence each. Empty after a clean close. */
    public List<String> recoveryNotes() {
        return parts.recoveryNotes;
    }

    // ---- Signing and proving

    /**
     * Returns a signed checkpoint that covers every write completed before this call. Signs a new one unless the newest
     * checkpoint already covers them. Blocks that were not signed yet are first read back from the disk and checked, so
     * this takes long after a large import.
     *
     * <p>If the database is open read-only, this returns the newest checkpoint that was signed.
     *
     * @throws CannotSignException if no checkpoint can be signed; the message says why
     * @throws CorruptionException if a block to be signed is damaged
     */
    public Checkpoint checkpoint() throws IOException {
        return ifOpen().signing.checkpoint();
    }

    /**
     * The newest checkpoint that was signed, or null if there is none. Signs nothing.
     *
     * @throws CannotSignException if the newest checkpoint is unknown, or belongs to another history than this ledger
     */
    public @Nullable Checkpoint newestCheckpoint() throws IOException {
        return ifOpen().signing.newest();
    }

    /** The receipt of a key of table {@code default}. As {@link #receipt(TableName, byte[])}. */
    public @Nullable Receipt receipt(byte[] key) throws IOException {
        return receipt(TableName.DEFAULT, key);
    }

    /**
     * The receipt of a key's newest entry, even if that entry is a delete or has expired. Null if the key was never
     * written. As {@link #receipt(long)}.
     */
    public @Nullable Receipt receipt(TableName table, byte[] key) throws IOException {
        long sequence = view().newestSequence(table, key);
        return sequence < 0 ? null : parts.signing.receipt(table, key, sequence, null);
    }

    /**
     * The receipt of an entry. It proves the entry to anyone who has the ledger's verifier keys. If no signed
     * checkpoint covers the entry, this signs one.
     *
     * @throws IllegalArgumentException if there is no such entry
     * @throws CheckpointPendingException if many blocks must be read back before a checkpoint can be signed. That
     *     continues in the background
     * @throws CannotSignException if no checkpoint can be signed, for example because the database is open read-only
     */
    public Receipt receipt(long sequence) throws IOException {
        return ifOpen().signing.receipt(sequence);
    }

    /** As {@link #receipt(long)}, under a given checkpoint of this ledger that covers the entry. */
    public Receipt receipt(long sequence, Checkpoint covering) throws IOException {
        return ifOpen().signing.receipt(sequence, covering);
    }

    /**
     * Proves that the tree of the first {@code from} blocks is a prefix of the tree of the first {@code to} blocks.
     *
     * @throws IllegalArgumentException unless 0 &lt;= from &lt;= to, and the ledger has at least {@code to} blocks
     */
    public ConsistencyProof consistency(long from, long to) throws IOException {
        return ifOpen().signing.consistency(from, to);
    }

    /** Proofs that a revision is the newest, that a key is absent, or that a list is complete. */
    public ProvedTables provedTables() {
        return new ProvedTables(ifOpen().provers, parts.totals, parts.writePath);
    }

    /** All signing keys of this ledger, active and retired, oldest first. */
    public List<LedgerKey> keys() throws IOException {
        return ifOpen().signing.keys();
    }

    /**
     * Where each stolen one of the {@link #keys} ends, by its id. Such a key never signs again, also after a restore.
     */
    public Map<String, KeyEnd> stolenKeys() throws IOException {
        return ifOpen().thefts.ends(keys());
    }

    /**
     * Records that a retired key was stolen. Nothing undoes that, but another report can give the key an earlier end.
     *
     * @param kept a checkpoint from before the theft, where the key ends; with null it ends at its retirement
     * @return whether the ledger has the entry. If not, it waits on disk and counts already
     * @throws IllegalArgumentException if there is no such retired key, or the ledger does not continue the checkpoint
     */
    public boolean reportStolenKey(String keyId, @Nullable Checkpoint kept, String author) throws IOException {
        return ifOpen().reportStolenKey(keyId, kept, author);
    }

    /** As {@link #rotateKey(String)}, without an author. */
    public KeyRotation rotateKey() throws IOException {
        return rotateKey("");
    }

    /**
     * Replaces the signing key: does what {@link #prepareKey} does, unless a key is prepared, and retires the old key.
     * So it also completes a rotation that was interrupted.
     *
     * @throws CannotSignException if the old key cannot sign, or the signer has no new one; nothing was changed
     */
    public KeyRotation rotateKey(String author) throws IOException {
        return ifOpen().signing.rotate(author);
    }

    /**
     * Adds the next signing key, and has the old key sign its entry. The old key signs until
     * {@link #rotateKey(String)}, so verifiers can get the new one first. That is the newest of {@link Options#signer},
     * or the one in {@link Options#signingKey} if the ledger never had it, or else a generated one. Another call
     * returns the same key.
     *
     * @throws CannotSignException as {@link #rotateKey(String)}
     */
    public KeyRotation prepareKey(String author) throws IOException {
        return ifOpen().signing.prepare(author);
    }

    /** As {@link #replaceLostKey(String)}, without an author. */
    public KeyRotation replaceLostKey() throws IOException {
        return replaceLostKey("");
    }

    /**
     * Adds a new signing key when no existing key can sign: all private keys are lost, or the newest signed checkpoint
     * is unknown or belongs to another history. Verifiers do not trust the new key until somebody gives it to them.
     *
     * @throws IllegalArgumentException if a key can still sign; use {@link #rotateKey(String)}
     */
    public KeyRotation replaceLostKey(String author) throws IOException {
        return ifOpen().signing.replaceLost(author);
    }

    /**
     * Gives a member of a cluster a key of its own, if it has none at hand. The key signs once
     * {@link #acceptCheckpoint} was given a checkpoint that an older key signed and that covers the key's block, so
     * that verifiers can follow.
     *
     * @return height of that block; -1 if this member can sign
     * @throws CannotSignException if no other member can sign that checkpoint; the ledger was not changed
     */
    public long addNodeKey() throws IOException {
        return ifOpen().signing.addNodeKey();
    }

    /**
     * Remembers a checkpoint that another member of the cluster signed.
     *
     * @throws CannotSignException if it is not of this ledger, or covers blocks that this database does not have yet
     */
    public void acceptCheckpoint(Checkpoint signed) throws IOException {
        ifOpen().signing.accept(signed);
    }

    /**
     * Signs the blocks that another member of the cluster has signed, after reading them back. The confirmation of a
     * proof of state is signed too, if this database has computed the same root.
     *
     * @throws CannotSignException if this database has other blocks, or cannot sign
     */
    public Checkpoint cosign(Checkpoint signed) throws IOException {
        Checkpoint own = ifOpen().provers.cosign(signed);
        totals.requireTrue(signed); // Only now is it certain that this member has all the blocks.
        return own;
    }

    /**
     * Signs the hash of a part of an evidence file, as an extension line of a checkpoint of this ledger.
     *
     * @hidden
     */
    @Internal
    public Checkpoint seal(Checkpoint tree, Hash contents) throws IOException {
        return ifOpen().signing.seal(tree, contents);
    }

    // ---- Verifying

    /**
     * Verifies the whole ledger from the bytes on disk: every checksum, the digest of every value, the hash of every
     * entry, every root and the chain. Covers the ledger up to its current head; other threads may write meanwhile.
     */
    public VerifyReport verify(VerifyProgress progress) throws IOException {
        return verify(VerifyScope.ALL, progress);
    }

    /**
     * As {@link #verify(VerifyProgress)}, for a part of the database.
     *
     * @throws IllegalArgumentException if the scope begins after the newest block
     */
    public VerifyReport verify(VerifyScope scope, VerifyProgress progress) throws IOException {
        return ifOpen().verify(BlockDb::recover, scope, progress, this::checkOpen);
    }

    /**
     * Verifies a database that is not open in this process. Changes nothing, and works even if the database is too
     * damaged to be opened.
     */
    public static VerifyReport verify(Path directory, Options options, VerifyProgress progress) throws IOException {
        return verify(directory, options, VerifyScope.ALL, progress);
    }

    /**
     * As {@link #verify(Path, Options, VerifyProgress)}, for a part of the database.
     *
     * @throws IllegalArgumentException if the scope begins after the newest block
     */
    public static VerifyReport verify(Path directory, Options options, VerifyScope scope, VerifyProgress progress)
            throws IOException {
        Components.Recovery recovery = BlockDb::recover;
        return FieldIndexVerifier.verifyClosed(directory, options, recovery::readOnly, scope, progress);
    }

    // ---- Copies

    /**
     * Copies the database into a directory, or updates an earlier backup there. The backup has the state of some moment
     * during the call; other threads and processes may write meanwhile. Everything that is written is read back and
     * checked: every block, the chain, the digests of the values. A read-only database signs and records nothing.
     *
     * @param directory a directory that is empty, does not exist yet, or holds an earlier backup of this database
     * @throws BackupRefusedException if the directory holds anything else; nothing was changed
     * @throws CorruptionException if the database is damaged, or the copy cannot be read back
     * @throws io.blockdb.ledger.DiskFullException if there is too little space; the next call continues
     * @throws IOException if a file cannot be read or written; the next call continues
     */
    public BackupReport backup(Path directory, BackupOptions how, CopyProgress progress) throws IOException {
        return ifOpen().backup(BlockDb::recover, directory, how, progress);
    }

    /** What a member of a cluster with shards needs for a backup of all of them. */
    public ShardBackups shardBackups() {
        return new ShardBackups(ifOpen().directory.root(), parts.options, parts.state, parts.signing);
    }

    /**
     * Writes the part of the ledger that a checkpoint covers to a file that anyone with a verifier key can check
     * offline. It contains headers, entries, values, keys and the checkpoint. {@link
     * io.blockdb.proof.ProofExportChecker} checks it.
     *
     * @param checkpoint a checkpoint of this database
     * @param progress receives the number of blocks written
     * @return the number of entries written
     */
    public long exportProofs(Checkpoint checkpoint, OutputStream out, CopyProgress progress) throws IOException {
        return new ProofExport(ifOpen().state, out, progress).run(checkpoint, keys());
    }

    // ---- Closing

    private Components ifOpen() {
        checkOpen();
        return parts;
    }

    private void checkOpen() {
        if (closed.get()) {
            throw new IllegalStateException("the database is closed");
        }
    }

    /**
     * Completes the writes in progress, syncs, and closes the directory. Afterwards no method but this one may be
     * called.
     *
     * @throws IOException if the last sync failed, or a file could not be closed
     */
    @Override
    public void close() throws IOException {
        if (closed.compareAndSet(false, true)) {
            sweeper.warnAtClose();
            parts.close();
        }
    }
}
