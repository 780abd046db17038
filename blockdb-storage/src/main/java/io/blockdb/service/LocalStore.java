package io.blockdb.service;

import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Commit;
import io.blockdb.db.DueCount;
import io.blockdb.db.LedgerFeed;
import io.blockdb.db.Operation;
import io.blockdb.db.RetentionRule;
import io.blockdb.db.Snapshot;
import io.blockdb.db.TableInfo;
import io.blockdb.db.Transaction;
import io.blockdb.db.TransactionOutcome;
import io.blockdb.db.Transactions;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.results.TableCreation;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.proof.EntryLeaf;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ForkJoinPool;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Store} of one ledger in this process, standalone or replicated. An operation stays on the calling thread
 * unless it must wait for the cluster, a lock or the disk.
 *
 * <p>Threading: thread-safe.
 */
public final class LocalStore implements HostedStore {
    private final Replica replica;

    /** Creates a store for a replica. The caller keeps ownership of the replica's database, and closes it. */
    public LocalStore(Replica replica) {
        this.replica = replica;
    }

    /** Returns the id of a database's ledger in hex; empty if the ledger has no id yet. */
    public static String ledgerOf(BlockDb db) {
        LedgerId id = db.engine().ledgerId();
        return id == null ? "" : id.toString();
    }

    @Override
    public CompletableFuture<WriteResult> write(WriteBatch batch, Executor callbackExecutor) {
        return Task.start(() -> {
            BlockDb db = replica.database();
            replica.checkRoom();
            return explained(replica, db, Task.start(() -> db.writeAsync(batch, callbackExecutor)))
                    .thenApply(commit -> new WriteResult(commit, ledgerOf(db), null));
        });
    }

    /**
     * Returns a future that completes like {@code write}, except that a failure is first passed through
     * {@link Replica#failed}.
     */
    static <T extends @Nullable Object> CompletableFuture<T> explained(
            Replica replica, BlockDb db, CompletableFuture<T> write) {
        return write.exceptionallyCompose(
                failure -> CompletableFuture.failedFuture(replica.failed(db, Task.cause(failure))));
    }

    @Override
    public CompletableFuture<StoreSnapshot> read(ReadPoint at) {
        return Task.start(() -> replica.awaitCurrent(at.consistency(), at.maxLagMillis()))
                .thenCompose(current -> Task.now(() -> moment(at)));
    }

    /**
     * Opens a snapshot from the ledger's current local state, without waiting for the cluster. The read point's
     * consistency level is ignored.
     */
    public StoreSnapshot moment(ReadPoint at) throws IOException {
        BlockDb db = replica.database();
        return new LocalSnapshot(replica, db, snapshot(db, at).announcing(at.values()), at.isPresent());
    }

    static Snapshot snapshot(BlockDb db, ReadPoint at) throws IOException {
        Cut cut = at.cut();
        Long micros = at.micros();
        if (cut != null && cut.heights().size() != 1) {
            throw new IllegalArgumentException(
                    "'" + cut + "' is a cross-shard snapshot (cut), but this database has only one ledger; give a"
                            + " height or a date like 2026-06-30");
        }
        try {
            Snapshot snapshot = cut != null
                    ? db.snapshotAt(cut.height(0))
                    : micros != null ? db.snapshotAtTime(micros) : db.snapshot();
            Snapshot dated = micros == null ? snapshot : snapshot.dated(micros);
            return at.sinceExpired() ? dated.withSinceExpired() : dated;
        } catch (IllegalArgumentException e) {
            throw new NoSuchMomentException(e);
        }
    }

    @Override
    public CompletableFuture<Tx> begin(Tx.Options options) {
        String id = options.id();
        CompletableFuture<Void> current = Task.start(() -> replica.awaitCurrent(options.consistency(), 0));
        // Continue in the pool, because beginning the ledger's first transaction with an id waits for a write. The
        // future may be completed by the thread that applies the Raft log, which must never wait for a write.
        return Task.after(current, ForkJoinPool.commonPool(), () -> {
            BlockDb db = replica.database();
            Transactions all = db.transactions();
            Transaction begun = options.readOnly() ? all.beginReadOnly() : id == null ? all.begin() : all.begin(id);
            return CompletableFuture.completedFuture(
                    new LocalTx(replica, db, begun.author(options.author()).verified(options.verified())));
        });
    }

    @Override
    public long expiryAfter(Duration lifetime) throws IOException {
        return replica.database().expiryAfter(lifetime);
    }

    @Override
    public TableCreation createTable(List<Operation> definitions, String author) throws IOException {
        BlockDb db = replica.database();
        replica.checkRoom();
        if (definitions.size() > 1) {
            Task.await(replica.awaitCurrent(Consistency.LINEARIZABLE, 0));
        }
        return Task.await(explained(replica, db, Task.now(() -> db.shard().createTable(definitions, author))));
    }

    @Override
    public Commit define(List<Operation> definitions, String author) throws IOException {
        if (definitions.get(0) instanceof Operation.CreateTable) {
            return createTable(definitions, author).commit();
        }
        BlockDb db = replica.database();
        if (!(definitions.get(0) instanceof Operation.DeleteIndex)) {
            replica.checkRoom();
        }
        return Task.await(explained(replica, db, Task.now(() -> db.shard().define(definitions, author))));
    }

    @Override
    public List<String> ledgers() throws IOException {
        return List.of(ledgerOf(replica.database()));
    }

    @Override
    public int shardOf(TableName table, byte[] key) {
        return 0;
    }

    @Override
    public boolean waitsForMembers() {
        return false;
    }

    @Override
    public TableInfo table(TableName name) throws IOException {
        return replica.database().shard().table(name);
    }

    @Override
    public boolean isProved(TableName name) throws IOException {
        return replica.database().provedTables().isProved(name);
    }

    @Override
    public RetentionRule retention(TableName name) throws IOException {
        return replica.database().retention().rule(name);
    }

    @Override
    public String rule(TableName name) throws IOException {
        return replica.database().shard().rule(name);
    }

    @Override
    public boolean hasUniqueIndex(TableName table) throws IOException {
        return replica.database().shard().hasUniqueIndex(table);
    }

    @Override
    public boolean knowsRequest(WriteBatch batch) throws IOException {
        byte[] id = batch.requestId();
        return id != null && replica.database().shard().request(batch.author(), id) >= 0;
    }

    @Override
    public byte @Nullable [] keyAt(TableName table, int shard, long sequence) throws IOException {
        BlockDb db = replica.database();
        if (shard != 0 || sequence < 0 || sequence >= db.snapshot().sequence()) {
            return null;
        }
        LedgerBlock block = new LedgerFeed(db.engine()).block(sequence);
        EntryLeaf leaf = block.leaf((int) (sequence - block.header().firstSequence()));
        return leaf.isOf(table) ? leaf.key() : null;
    }

    @Override
    public @Nullable EndedTransaction outcome(String transaction) throws IOException {
        BlockDb db = replica.database();
        TransactionOutcome outcome = db.transactions().outcome(transaction);
        return outcome == null
                ? null
                : new EndedTransaction(outcome, ledgerOf(db), BlockRef.of(db.blockOf(outcome.sequence())));
    }

    @Override
    public EndedTransaction abort(String transaction, String reason) throws IOException {
        if (outcome(transaction) == null) {
            TransactionOutcome unused = replica.database().transactions().abort(transaction, reason);
        }
        return Objects.requireNonNull(outcome(transaction));
    }

    @Override
    public DueCount countDue(TableName table, Duration period) throws IOException {
        Task.await(replica.awaitCurrent(Consistency.LINEARIZABLE, 0));
        return replica.database().retention().countDue(table, period);
    }

    @Override
    public Recording recording(TableName table, @Nullable ReadPoint from, ReadPoint to) throws IOException {
        return breakReader(from, to).recording(table);
    }

    @Override
    public List<String> breakWarnings(
            @Nullable TableName table, @Nullable ReadPoint from, ReadPoint to, Predicate<TableName> shown)
            throws IOException {
        return breakReader(from, to).warnings(table, shown);
    }

    private BreakReader breakReader(@Nullable ReadPoint from, ReadPoint to) throws IOException {
        Task.await(replica.awaitCurrent(to.consistency(), to.maxLagMillis()));
        return BreakReader.of(List.of(replica.database()), from, to);
    }
}
