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
 * A store as one caller may use it. It is the only way from a face to entries.
 *
 * <p>A read is checked after its moment is fixed. A write carries the entries that give the caller its rights as
 * conditions, so the ledger refuses it if it comes after a revocation. The caller is the author of all that it writes.
 * It may name an end user beside itself, who gives it no right.
 *
 * <p>Threading: any thread.
 */
public final class GuardedStore implements HostedStore {
    private static final Logger LOG = LoggerFactory.getLogger(GuardedStore.class);

    /** How often a write is tried while the rights of its author keep changing. */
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

    /** The same store for a request that names an end user for all its batches. */
    public GuardedStore onBehalfOf(Author endUser) {
        return new GuardedStore(store, guard, endUser);
    }

    private WriteBatch by(Caller caller, WriteBatch batch) {
        batch.author(caller.id());
        return onBehalfOf.hasEndUser() ? batch.onBehalfOf(onBehalfOf) : batch;
    }

    /**
     * Fails if the caller may not read or write a table. A face needs this only for what never
     * reaches a ledger, such as messages and queued commands.
     */
    public void check(TableName table, boolean writes) throws IOException {
        if (writes) {
            guard.now().requireWrite(table);
        } else {
            guard.now().requireRead(table);
        }
    }

    @Override
    public CompletableFuture<WriteResult> write(WriteBatch batch, Executor answers) {
        return write(batch, answers, 1);
    }

    /** As {@link #write}, but refused if the caller's rights change meanwhile. So a later write cannot overtake it. */
    public CompletableFuture<WriteResult> writeOnce(WriteBatch batch, Executor answers) {
        return write(batch, answers, ATTEMPTS_MAX);
    }

    private CompletableFuture<WriteResult> write(WriteBatch batch, Executor answers, int attempt) {
        return guard.current(Consistency.LINEARIZABLE, 0)
                .thenCompose(current -> Task.start(() -> {
                    AccessGuard.Rights rights = guard.rights();
                    boolean reads = check(rights.caller(), batch);
                    if (rights.basis().isEmpty()) {
                        return store.write(by(rights.caller(), batch), answers);
                    }
                    List<Condition> conditions = new ArrayList<>(rights.basis());
                    conditions.addAll(batch.conditions());
                    WriteBatch own = by(rights.caller(), batch.withConditions(conditions));
                    CompletableFuture<WriteResult> written = store.write(own, answers)
                            .exceptionallyCompose(failure -> isOnRights(failure) && attempt < ATTEMPTS_MAX
                                    ? write(batch, answers, attempt + 1)
                                    : CompletableFuture.failedFuture(reads ? failure : hidden(failure)));
                    return reads
                            ? written
                            : written.thenCompose(done -> done.commit().existing()
                                    ? Task.later(guard.threads(), () -> ownRepetition(own, done))
                                    : CompletableFuture.completedFuture(done));
                }));
    }

    /** Fails if the caller may not write a batch. Returns whether it may read all that the batch writes. */
    private static boolean check(Caller caller, WriteBatch batch) {
        boolean reads = true;
        TableName checked = null;
        for (Operation operation : batch.operations()) {
            TableName table =
                    operation instanceof Operation.Put put ? put.table() : ((Operation.Delete) operation).table();
            if (!Objects.equals(table, checked)) {
                caller.requireWrite(table);
                reads &= caller.mayRead(table);
                checked = table;
            }
        }
        batch.conditions().forEach(condition -> caller.requireRead(condition.table()));
        return reads;
    }

    /** Whether a write was refused because the rights of its author have changed since they were checked. */
    static boolean isOnRights(Throwable failure) {
        return Task.cause(failure) instanceof ConflictException conflict
                && conflict.condition().isOnRights();
    }

    /**
     * A writer who may not read must not learn that it has guessed a stored value, unless it has written that itself.
     */
    private WriteResult ownRepetition(WriteBatch batch, WriteResult existing) throws IOException {
        if (!store.knowsRequest(batch)) {
            throw exists();
        }
        return existing;
    }

    /** A refusal for a writer who may not read. It does not say which operation has met what. */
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

    /** What a write-once key has, compared with a value. */
    public enum ValueComparison {
        /** The key is free. */
        NOTHING,
        /** The same value. */
        SAME,
        /** A value that was erased. */
        ERASED,
        /** Another value. */
        OTHER,
        /** A value of another author, which the caller may not read. */
        HIDDEN
    }

    /**
     * Compares puts with what their keys have now. A writer who may not read gets a comparison only for its own
     * entries.
     *
     * @param puts of one table
     * @param lengths as in {@link ReadPoint#announcing}. One value is read at a time
     * @param goingOn called for each put; an exception that it throws ends the comparison
     */
    public CompletableFuture<List<ValueComparison>> compare(
            List<Operation.Put> puts, IntConsumer lengths, Runnable goingOn) {
        return store.read(ReadPoint.NOW.announcing(lengths))
                .thenCompose(moment -> guard.current(Consistency.LINEARIZABLE, 0)
                        .thenCompose(
                                caller -> Task.later(guard.threads(), () -> compare(moment, caller, puts, goingOn))));
    }

    private static List<ValueComparison> compare(
            StoreSnapshot moment, Caller caller, List<Operation.Put> puts, Runnable goingOn) throws IOException {
        List<ValueComparison> stored = new ArrayList<>(puts.size());
        for (Operation.Put put : puts) {
            goingOn.run();
            caller.requireWrite(put.table());
            boolean reads = caller.mayRead(put.table());
            Entry entry = moment.get(put.table(), put.key(), reads ? EntryDetail.VALUE : EntryDetail.AUTHOR);
            if (entry == null) {
                stored.add(ValueComparison.NOTHING);
            } else if (entry.revision().state() == Revision.State.ERASED) {
                stored.add(ValueComparison.ERASED);
            } else if (reads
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
        CompletableFuture<StoreSnapshot> fixed = Task.start(() -> {
            if (keys != null && !guard.caller().mayAudit()) {
                guard.caller().requireRead(keys.table());
            }
            return store.read(at);
        });
        return Task.after(
                fixed,
                guard.threads(),
                () -> guard.current(at.consistency(), at.maxLagMillis())
                        .thenApply(caller -> new GuardedSnapshot(fixed.join(), caller, guard)));
    }

    @Override
    public CompletableFuture<Tx> begin(Tx.Options options) {
        return beginGuarded(options).thenApply(begun -> begun);
    }

    /**
     * As {@link #begin}, for a transaction that outlives this request. A caller who may write nothing gets one that
     * only reads, because any other may leave an entry.
     */
    public CompletableFuture<GuardedTx> beginGuarded(Tx.Options options) {
        // This member may not know yet that the caller has become a writer.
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
            // Many programs do not read the answer.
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

    /** Reasons and prefixes may name people, so only the ledger has them. */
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

    /** Creates a table whose name and rules the server has chosen. The right to write to it is enough. */
    public Commit createForWriter(Operation.CreateTable table) throws IOException {
        Caller caller = Task.await(guard.confirm(Consistency.LINEARIZABLE, 0));
        caller.requireWrite(table.table());
        checkImplicit(table.table());
        return store.define(table, caller.id());
    }

    /** Fails if a write would have to create a table, and implicit tables are off. */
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

    /** The id of a transaction cannot be guessed, and its outcome names no key. */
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
        requireSeen(table, to);
        return store.recording(table, from, to);
    }

    @Override
    public List<String> breakWarnings(
            @Nullable TableName table, @Nullable ReadPoint from, ReadPoint to, Predicate<TableName> shown)
            throws IOException {
        Caller caller = requireSeen(table, to);
        return store.breakWarnings(table, from, to, shown.and(each -> caller.mayAudit() || caller.mayRead(each)));
    }

    /** Finds what to send beside the answer to a read of this store. */
    public ReadNotes.Finder notes() {
        return ReadNotes.Finder.forServer(this, store);
    }

    /** Whoever may list the changes of a table may know its breaks. Null stands for any table. */
    private Caller requireSeen(@Nullable TableName table, ReadPoint at) throws IOException {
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
