package io.blockdb.server.security;

import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.db.Commit;
import io.blockdb.db.Condition;
import io.blockdb.db.ConflictException;
import io.blockdb.db.DueCount;
import io.blockdb.db.DuplicateKeyException;
import io.blockdb.db.Operation;
import io.blockdb.db.RefusedException;
import io.blockdb.db.RetentionRule;
import io.blockdb.db.Revision;
import io.blockdb.db.TableInfo;
import io.blockdb.db.TableRules;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.results.TableCreation;
import io.blockdb.service.Consistency;
import io.blockdb.service.Entry;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.HostedStore;
import io.blockdb.service.ReadNotes;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.Recording;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.service.TableDefinitions;
import io.blockdb.service.Task;
import io.blockdb.service.Tx;
import io.blockdb.service.WriteResult;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.IntConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A store that enforces one caller's permissions. The HTTP, gRPC and Redis interfaces access entries only through it.
 *
 * <p>A read is authorised after its snapshot is opened. A write carries conditions that the entries granting the
 * caller's permissions are unchanged, so the ledger rejects a write that is ordered after a revocation. The caller is
 * recorded as the author of every write. The caller may also name an end user, but gains no permissions by that.
 *
 * <p>Threading: thread-safe.
 */
public final class GuardedStore implements HostedStore {
    private static final Logger LOG = LoggerFactory.getLogger(GuardedStore.class);

    /**
     * The maximum number of attempts for a write that keeps failing because its author's permissions change
     * concurrently.
     */
    private static final int ATTEMPTS_MAX = 20;

    private final HostedStore store;
    private final AccessGuard guard;
    private final Author onBehalfOf;

    GuardedStore(HostedStore store, AccessGuard guard) {
        this(store, guard, Author.NONE);
    }

    private GuardedStore(HostedStore store, AccessGuard guard, Author onBehalfOf) {
        this.store = store;
        this.guard = guard;
        this.onBehalfOf = onBehalfOf;
    }

    /** Returns a copy of this store that records an end user with every batch that it writes. */
    public GuardedStore onBehalfOf(Author endUser) {
        return new GuardedStore(store, guard, endUser);
    }

    private WriteBatch by(Caller caller, WriteBatch batch) {
        batch.author(caller.id());
        return onBehalfOf.hasEndUser() ? batch.onBehalfOf(onBehalfOf) : batch;
    }

    /**
     * Checks that the caller may write a table, or read it if {@code writes} is false. A protocol handler needs this
     * only for operations that never reach a ledger, such as messages and queued commands.
     */
    public void check(TableName table, boolean writes) throws IOException {
        if (writes) {
            guard.now().requireWrite(table);
        } else {
            guard.now().requireRead(table);
        }
    }

    @Override
    public CompletableFuture<WriteResult> write(WriteBatch batch, Executor callbackExecutor) {
        return write(batch, callbackExecutor, 1);
    }

    /**
     * Writes a batch like {@link #write}, but fails instead of retrying if the caller's permissions change
     * concurrently. This preserves the order of writes, because a later write could overtake a retry.
     */
    public CompletableFuture<WriteResult> writeOnce(WriteBatch batch, Executor callbackExecutor) {
        return write(batch, callbackExecutor, ATTEMPTS_MAX);
    }

    private CompletableFuture<WriteResult> write(WriteBatch batch, Executor callbackExecutor, int attempt) {
        return guard.current(Consistency.LINEARIZABLE, 0)
                .thenCompose(current -> Task.start(() -> {
                    AccessGuard.Rights rights = guard.rights();
                    boolean mayReadAll = check(rights.caller(), batch);
                    if (rights.basis().isEmpty()) {
                        return store.write(by(rights.caller(), batch), callbackExecutor);
                    }
                    List<Condition> conditions = new ArrayList<>(rights.basis());
                    conditions.addAll(batch.conditions());
                    WriteBatch own = by(rights.caller(), batch.withConditions(conditions));
                    CompletableFuture<WriteResult> written = store.write(own, callbackExecutor)
                            .exceptionallyCompose(failure -> isOnRights(failure) && attempt < ATTEMPTS_MAX
                                    ? write(batch, callbackExecutor, attempt + 1)
                                    : CompletableFuture.failedFuture(mayReadAll ? failure : hidden(failure)));
                    return mayReadAll
                            ? written
                            : written.thenCompose(done -> done.commit().existing()
                                    ? Task.later(guard.threads(), () -> requireOwnRetry(own, done))
                                    : CompletableFuture.completedFuture(done));
                }));
    }

    /**
     * Checks that the caller may write all of a batch's tables and read those of its conditions. Returns whether the
     * caller may also read every table that the batch writes.
     */
    private static boolean check(Caller caller, WriteBatch batch) {
        boolean mayReadAll = true;
        TableName checked = null;
        for (Operation operation : batch.operations()) {
            TableName table =
                    operation instanceof Operation.Put put ? put.table() : ((Operation.Delete) operation).table();
            if (!Objects.equals(table, checked)) {
                caller.requireWrite(table);
                mayReadAll &= caller.mayRead(table);
                checked = table;
            }
        }
        batch.conditions().forEach(condition -> caller.requireRead(condition.table()));
        return mayReadAll;
    }

    /** Returns whether a write was rejected because its author's permissions changed after they were checked. */
    static boolean isOnRights(Throwable failure) {
        return Task.cause(failure) instanceof ConflictException conflict
                && conflict.condition().isOnRights();
    }

    /**
     * Decides the result of a batch whose values were already stored, for a caller without read permission. The write
     * succeeds only if it is a retry with the caller's own request id. Otherwise it fails as a duplicate key, because
     * success would confirm a guess of the stored value.
     */
    private WriteResult requireOwnRetry(WriteBatch batch, WriteResult existing) throws IOException {
        if (!store.knowsRequest(batch)) {
            throw exists();
        }
        return existing;
    }

    /**
     * Redacts a rejection for a writer without read permission, so that it does not reveal which operation conflicted,
     * or with what. Other failures are returned unchanged.
     */
    static Throwable hidden(Throwable failure) {
        if (!(Task.cause(failure) instanceof RefusedException refused)) {
            return failure;
        }
        return switch (refused.reason()) {
            case DUPLICATE_KEY, PARTLY_STORED -> exists();
            case DUPLICATE_VALUE ->
                new RefusedException(
                        refused.reason(),
                        List.of(),
                        "a unique index already has a value of this write; nothing was written");
            default -> failure;
        };
    }

    /** The result of comparing a value with what a write-once key currently stores. */
    public enum ValueComparison {
        /** The key is absent. */
        NOTHING,
        /** The key has the same value. */
        SAME,
        /** The key's value was erased. */
        ERASED,
        /** The key has a different value. */
        OTHER,
        /** The key has another author's value, which the caller may not read, so it was not compared. */
        HIDDEN
    }

    /**
     * Compares the values of puts with those that their keys currently have. For a writer without read permission, only
     * its own entries are compared.
     *
     * @param puts puts to a single table
     * @param lengths receives the length of each large value before it is read; see {@link ReadPoint#announcing}.
     *     Values are read one at a time
     * @param cancellationCheck called for each put, and can abort the comparison by throwing
     */
    public CompletableFuture<List<ValueComparison>> compare(
            List<Operation.Put> puts, IntConsumer lengths, Runnable cancellationCheck) {
        return store.read(ReadPoint.NOW.announcing(lengths))
                .thenCompose(snapshot -> guard.current(Consistency.LINEARIZABLE, 0)
                        .thenCompose(caller ->
                                Task.later(guard.threads(), () -> compare(snapshot, caller, puts, cancellationCheck))));
    }

    private static List<ValueComparison> compare(
            StoreSnapshot snapshot, Caller caller, List<Operation.Put> puts, Runnable cancellationCheck)
            throws IOException {
        List<ValueComparison> stored = new ArrayList<>(puts.size());
        for (Operation.Put put : puts) {
            cancellationCheck.run();
            caller.requireWrite(put.table());
            boolean mayReadAll = caller.mayRead(put.table());
            Entry entry = snapshot.get(put.table(), put.key(), mayReadAll ? EntryDetail.VALUE : EntryDetail.AUTHOR);
            if (entry == null) {
                stored.add(ValueComparison.NOTHING);
            } else if (entry.revision().state() == Revision.State.ERASED) {
                stored.add(ValueComparison.ERASED);
            } else if (mayReadAll
                    || caller.wrote(Objects.requireNonNull(entry.author()).id())) {
                stored.add(
                        Arrays.equals(entry.revision().value(), put.value())
                                ? ValueComparison.SAME
                                : ValueComparison.OTHER);
            } else {
                stored.add(ValueComparison.HIDDEN);
            }
        }
        return stored;
    }

    static DuplicateKeyException exists() {
        return new DuplicateKeyException(List.of(), "a key of the batch already exists");
    }

    @Override
    public CompletableFuture<StoreSnapshot> read(ReadPoint at) {
        ReadPoint.Keys keys = at.keys();
        CompletableFuture<StoreSnapshot> opened = Task.start(() -> {
            if (keys != null && !guard.caller().mayAudit()) {
                guard.caller().requireRead(keys.table());
            }
            return store.read(at);
        });
        return Task.after(
                opened,
                guard.threads(),
                () -> guard.current(at.consistency(), at.maxLagMillis())
                        .thenApply(caller -> new GuardedSnapshot(opened.join(), caller, guard)));
    }

    @Override
    public CompletableFuture<Tx> begin(Tx.Options options) {
        return beginGuarded(options).thenApply(begun -> begun);
    }

    /**
     * Begins a transaction like {@link #begin}, but returns a {@link GuardedTx}, which later requests can continue. A
     * caller without any write permission gets a read-only transaction, because a read-write transaction may add an
     * outcome entry to the ledger.
     */
    public CompletableFuture<GuardedTx> beginGuarded(Tx.Options options) {
        // Before downgrading to read-only, catch up with the cluster: the caller may just have been granted write
        // permission.
        CompletableFuture<Caller> known = options.readOnly() || guard.caller().mayWriteAny()
                ? CompletableFuture.completedFuture(guard.caller())
                : guard.confirm(options.consistency(), 0);
        return known.thenCompose(caller -> {
            boolean readOnly = options.readOnly() || !caller.mayWriteAny();
            String author = Author.parse(options.author()).through(caller.id()).toString();
            return store.begin(
                            new Tx.Options(options.id(), author, readOnly, options.consistency(), options.verified()))
                    .thenApply(begun -> new GuardedTx(begun, readOnly, store.waitsForMembers(), guard));
        });
    }

    @Override
    public long expiryAfter(Duration lifetime) throws IOException {
        return store.expiryAfter(lifetime);
    }

    @Override
    public TableCreation createTable(List<Operation> definitions, String author) throws IOException {
        TableCreation creation = store.createTable(definitions, guard.confirmAdmin());
        TableName table = ((Operation.CreateTable) definitions.get(0)).table();
        String where =
                " of table " + table + " at sequence " + creation.commit().sequence();
        if (creation.applied().contains("keep") || creation.applied().contains("erase_after")) {
            guard.done("set the retention" + where);
        }
        if (creation.applied().contains("require")) {
            guard.done("set the rule" + where);
        }
        if (!creation.differences().isEmpty()) {
            // Also log that the existing table differs from the request, because many programs ignore the response.
            LOG.warn(
                    "table '{}' exists, so creating it has not changed {}; use 'table alter' for that",
                    table,
                    String.join(", ", creation.differences().keySet()));
        }
        String early = TableDefinitions.earlyErasure(definitions, creation);
        if (early != null) {
            LOG.warn("table '{}': {}", table, early);
        }
        return creation;
    }

    @Override
    public Commit define(List<Operation> definitions, String author) throws IOException {
        if (definitions.get(0) instanceof Operation.CreateTable) {
            return createTable(definitions, author).commit();
        }
        Commit commit = store.define(definitions, guard.confirmAdmin());
        for (Operation definition : definitions) {
            String what = commit.existing() ? null : auditDetail(definition);
            if (what != null) {
                guard.done(what + " at sequence " + commit.sequence());
            }
        }
        return commit;
    }

    /**
     * Describes a schema change for the security log; null if such changes are not logged. Hold reasons and key
     * prefixes are omitted, because they may identify people and so belong only in the ledger.
     */
    private static @Nullable String auditDetail(Operation definition) {
        if (definition instanceof Operation.PlaceHold place) {
            return "placed hold " + place.name();
        }
        if (definition instanceof Operation.ReleaseHold release) {
            return "released hold " + release.name();
        }
        if (definition instanceof Operation.SetRule set) {
            return "set the rule of table " + set.table();
        }
        if (definition instanceof Operation.SetImplicitTables set) {
            return "switched implicit tables " + (set.allowed() ? "on" : "off");
        }
        return definition instanceof Operation.SetRetention set ? "set the retention of table " + set.table() : null;
    }

    /**
     * Creates a table whose name and properties the server has chosen. This requires only write permission for the
     * table, not the admin role.
     */
    public Commit createForWriter(Operation.CreateTable table) throws IOException {
        Caller caller = Task.await(guard.confirm(Consistency.LINEARIZABLE, 0));
        caller.requireWrite(table.table());
        checkImplicit(table.table());
        return store.define(table, caller.id());
    }

    /** Throws if a table has not been created and implicit tables are disabled. */
    public void checkImplicit(TableName table) throws IOException {
        if (!Task.await(store.read(ReadPoint.NOW.onlyDefinitions())).rules().implicitTables()
                && !store.table(table).declared()) {
            throw TableRules.notCreated(table, List.of());
        }
    }

    @Override
    public List<String> ledgers() throws IOException {
        return store.ledgers();
    }

    @Override
    public int shardOf(TableName table, byte[] key) throws IOException {
        return store.shardOf(table, key);
    }

    @Override
    public boolean waitsForMembers() {
        return store.waitsForMembers();
    }

    @Override
    public TableInfo table(TableName name) throws IOException {
        if (!guard.caller().mayRead(name)) {
            guard.caller().requireWrite(name);
        }
        return store.table(name);
    }

    @Override
    public boolean isProved(TableName name) throws IOException {
        return store.isProved(table(name).name());
    }

    @Override
    public RetentionRule retention(TableName name) throws IOException {
        return store.retention(table(name).name());
    }

    @Override
    public String rule(TableName name) throws IOException {
        return store.rule(table(name).name());
    }

    @Override
    public boolean hasUniqueIndex(TableName table) throws IOException {
        return store.hasUniqueIndex(table(table).name());
    }

    @Override
    public boolean knowsRequest(WriteBatch batch) throws IOException {
        return store.knowsRequest(by(guard.caller(), batch));
    }

    @Override
    public byte @Nullable [] keyAt(TableName table, int shard, long sequence) throws IOException {
        byte[] key = store.keyAt(table, shard, sequence);
        Task.await(guard.current(Consistency.LINEARIZABLE, 0)).requireRead(table);
        return key;
    }

    /**
     * Returns a transaction's outcome without a permission check, because its id cannot be guessed and the outcome
     * names no key.
     */
    @Override
    public @Nullable EndedTransaction outcome(String transaction) throws IOException {
        return store.outcome(transaction);
    }

    @Override
    public EndedTransaction abort(String transaction, String reason) throws IOException {
        if (!Task.await(guard.confirm(Consistency.LINEARIZABLE, 0)).mayWriteAny()) {
            throw new ForbiddenException("aborting a transaction writes to the ledger: this requires the role writer");
        }
        return store.abort(transaction, reason);
    }

    @Override
    public DueCount countDue(TableName table, Duration period) throws IOException {
        guard.confirmAdmin();
        return store.countDue(table, period);
    }

    @Override
    public Recording recording(TableName table, @Nullable ReadPoint from, ReadPoint to) throws IOException {
        requireGapAccess(table, to);
        return store.recording(table, from, to);
    }

    @Override
    public List<String> breakWarnings(
            @Nullable TableName table, @Nullable ReadPoint from, ReadPoint to, Predicate<TableName> shown)
            throws IOException {
        Caller caller = requireGapAccess(table, to);
        return store.breakWarnings(table, from, to, shown.and(each -> caller.mayAudit() || caller.mayRead(each)));
    }

    /**
     * Returns a {@link ReadNotes.Finder}, which computes the warnings to send with the response to a historical read of
     * this store.
     */
    public ReadNotes.Finder notes() {
        return ReadNotes.Finder.forServer(this, store);
    }

    /**
     * Checks that the caller may see a table's recording gaps, and returns the caller. That requires the same
     * permission as listing the table's changes.
     *
     * @param table null to require that permission for at least one table
     */
    private Caller requireGapAccess(@Nullable TableName table, ReadPoint at) throws IOException {
        Caller caller = Task.await(guard.current(at.consistency(), at.maxLagMillis()));
        if (caller.mayAudit()) {
            return caller;
        }
        if (table != null) {
            caller.requireRead(table);
        } else if (!caller.receiptRights().readsAll()
                && caller.receiptRights().reads().isEmpty()) {
            throw new ForbiddenException("listing recording gaps requires the role reader, auditor or admin");
        }
        return caller;
    }
}
