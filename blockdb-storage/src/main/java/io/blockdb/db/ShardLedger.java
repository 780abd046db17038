package io.blockdb.db;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.Internal;
import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.db.commit.DefinitionCommitter;
import io.blockdb.db.commit.ReadRanges;
import io.blockdb.db.commit.TableCreationPlan;
import io.blockdb.db.commit.WritePath;
import io.blockdb.db.copies.BreakList;
import io.blockdb.db.find.execution.FieldIndexes;
import io.blockdb.db.format.Break;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.index.LastBlockCache;
import io.blockdb.db.results.TableCreation;
import io.blockdb.db.rules.FeatureVersionTable;
import io.blockdb.db.rules.RulesTable;
import io.blockdb.db.rules.ShardsTable;
import io.blockdb.db.rules.TransactionsTable;
import io.blockdb.db.state.Breaks;
import io.blockdb.db.state.KeyCursor;
import io.blockdb.db.state.LedgerState;
import io.blockdb.db.state.ReadViewFactory;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.proof.BlockHeader;
import io.blockdb.proof.CommitRecord;
import io.blockdb.proof.DoneRecord;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.ShardLayout;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The operations that two-phase commit and cross-shard reads need from a single shard's ledger. The cluster's
 * coordinator calls them, and this class accesses no other ledger.
 *
 * <p>A <i>part</i> is one shard's share of a cross-shard transaction, and locks its keys while it is prepared. Only an
 * erasure waits for those locks; other conflicting writes fail with {@link LockedException}.
 *
 * <p>Threading: thread-safe.
 *
 * @hidden
 */
@Internal
public final class ShardLedger {
    /** The highest feature version that this release supports. */
    public static final int HIGHEST_LEVEL = FeatureVersionTable.LEVEL;

    /**
     * The number of attempts at an erasure while a prepared transaction locks its key. With the pauses between them,
     * the attempts last longer than a transaction stays in doubt after its coordinator fails.
     */
    private static final int ERASE_ATTEMPTS = 500;

    private static final long ERASE_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private final LedgerState state;
    private final ReadViewFactory views;
    private final WritePath writePath;
    private final FieldIndexes fieldIndexes;
    private final LastBlockCache blocks;

    /**
     * Caches the last result of {@link #batchEnd}. Age-based erasure looks up each entry of a batch in turn, and would
     * otherwise scan to the end of the batch every time.
     */
    private volatile BatchEnd lastBatchEnd = new BatchEnd(0, -1, null);

    /**
     * A cached result of {@link #batchEnd}.
     *
     * @param from the sequence of the entry that was looked up
     * @param last the sequence of the last entry in the same batch
     * @param transaction the id of the transaction whose outcome that batch records, or null
     */
    private record BatchEnd(long from, long last, @Nullable String transaction) {}

    /**
     * States that a block may be part of a cross-shard snapshot only if a given entry of another ledger is too.
     *
     * @param height the height of the dependent block
     * @param firstSequence the sequence of that block's first entry
     * @param ledger the other ledger
     * @param sequence the sequence of the required entry in the other ledger: a prepared part or a commit record
     */
    public record Dependency(long height, long firstSequence, LedgerId ledger, long sequence) {}

    ShardLedger(LedgerState state, ReadViewFactory views, WritePath writePath, FieldIndexes fieldIndexes) {
        this.state = state;
        this.views = views;
        this.writePath = writePath;
        this.fieldIndexes = fieldIndexes;
        this.blocks = LastBlockCache.ofErased(state.ledger());
    }

    /** Returns the layout of the sharded cluster that this ledger belongs to, or null if the ledger is not a shard. */
    public @Nullable ShardLayout layout() throws IOException {
        byte[] value =
                state.level() < ShardsTable.LEVEL ? null : views.now().get(SystemTables.SHARDS, ShardsTable.key());
        return value == null ? null : ShardsTable.parse(value);
    }

    /**
     * Makes this ledger a shard of the given layout. The ledger must have no user entries. Repeating the call writes
     * nothing.
     */
    public void declare(ShardLayout layout) throws IOException {
        Commit unused = writePath.define(List.of(new Operation.DeclareShards(layout)), "");
    }

    /**
     * Returns the feature version upgrade that every shard must commit before the given schema changes (definitions),
     * or null if a new shard's version is sufficient.
     */
    public static Operation.@Nullable RaiseLevel raiseFor(List<Operation> definitions) {
        int level = FeatureVersionTable.neededBy(definitions);
        return level > ShardsTable.LEVEL ? new Operation.RaiseLevel(level, FeatureVersionTable.WRITER) : null;
    }

    /** Returns this ledger's current feature version (level). */
    public int level() {
        return state.level();
    }

    /**
     * Returns a warning if an earlier release can no longer open this ledger, because its feature version was raised or
     * a segment was compressed since it was opened, or must now rebuild the index. Each warning is returned only once.
     * This may be called after the database is closed, which can convert the index.
     */
    public Optional<String> takeDowngradeWarning() {
        return state.downgradeWarning().take();
    }

    /** Returns this ledger's recording gaps (breaks), both those in the ledger and those that wait to be written. */
    public Breaks breaks() {
        return writePath.breaks();
    }

    /**
     * Tells this ledger whether its standalone server authenticates writers. From then on, a change of that setting is
     * recorded as a recording gap.
     */
    public void reportAuthentication(boolean isOn) {
        breaks().watch(() -> breaks().accessOf(isOn));
    }

    /**
     * Stores a recording gap durably, and appends its entry to the ledger. This is idempotent. The entry is deferred to
     * a later write if a member lacks the required feature version, if the disk is full or unresponsive, or if a write
     * could fork a cluster's ledger.
     */
    public void record(Break added) throws IOException {
        writePath.record(added);
    }

    /**
     * Filters a list of schema changes (definitions): drops each change that would disable state proofs for a table
     * that never had them. Such a no-op must not raise the feature version.
     */
    public List<Operation> needed(List<Operation> definitions) throws IOException {
        return writePath.needed(definitions);
    }

    /**
     * Applies schema changes (definitions), such as creating a table, an index or a legal hold, atomically to this
     * ledger only. Changes that are already in effect are not written again.
     */
    public Commit define(List<Operation> definitions, String author) throws IOException {
        return definitions.get(0) instanceof Operation.CreateTable
                ? createTable(definitions, author).commit()
                : writePath.define(definitions, author);
    }

    /**
     * Creates a table in this ledger only, or reconciles an existing table with the definitions as
     * {@code Store.createTable} describes. In a cluster, this replica must be up to date.
     */
    public TableCreation createTable(List<Operation> definitions, String author) throws IOException {
        return createTable(definitions, planned -> writePath.define(planned, author));
    }

    /**
     * Creates a table in the whole database, or reconciles an existing table as {@code Store.createTable} describes.
     * This ledger must be the database's first. The changes are planned from this ledger, and committed through
     * {@code committer}. In a cluster, this replica must be up to date.
     */
    public TableCreation createTable(List<Operation> definitions, DefinitionCommitter committer) throws IOException {
        List<Operation> requested = needed(definitions);
        TableCreationPlan plan = new TableCreationPlan(requested, views.now());
        for (; ; ) {
            List<Operation> proposed = plan.operations();
            try {
                return plan.answer(committer.commit(proposed));
            } catch (RefusedException e) {
                // The table may have been created or altered concurrently. Plan again, and retry if the plan differs.
                plan = new TableCreationPlan(requested, views.now());
                if (plan.operations().equals(proposed)) {
                    throw e;
                }
            }
        }
    }

    /** Returns a table's properties, or the default properties if it was never created. */
    public TableInfo table(TableName name) {
        return state.catalog().of(name);
    }

    /** Returns the constraint (rule) on a table's values, or an empty string if it has none. */
    public String rule(TableName table) throws IOException {
        return RulesTable.condition(
                state.level() < RulesTable.LEVEL ? null : views.now().get(SystemTables.RULES, RulesTable.key(table)));
    }

    /** Returns whether a table has a unique index. Cheap enough to call for every write. */
    public boolean hasUniqueIndex(TableName table) throws IOException {
        return fieldIndexes.hasUnique(table);
    }

    /**
     * Commits a batch of arbitrary operations, including the phases of two-phase commit, and waits for the result. It
     * throws the exceptions of {@link BlockDb#write}, but does not wait for transaction locks.
     *
     * @throws LockedException if the batch conflicts with a prepared part
     */
    public Commit write(
            String author, List<Operation> operations, List<Condition> conditions, byte @Nullable [] requestId)
            throws IOException {
        return writePath.write(operations, author, requestId, ReadRanges.joined(conditions));
    }

    /**
     * Commits a batch asynchronously, without waiting for transaction locks. The future completes in {@code answers},
     * and fails with a {@link LockedException} if the batch conflicts with a prepared part.
     */
    public CompletableFuture<Commit> writeAsync(WriteBatch batch, Executor answers) {
        try {
            return writePath.writeAsync(batch, answers);
        } catch (IOException | RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /**
     * Returns a future that completes when the write throttle admits a write of the given size. The phases of two-phase
     * commit are never throttled, so a transaction waits here before its first phase. Dependent actions must not block.
     */
    public CompletableFuture<Void> admit(long bytes) throws IOException {
        return writePath.admit(bytes);
    }

    /**
     * Resolves a prepared part by piggybacking on the next write's block, or in a block of its own if no write arrives
     * within {@code patience}. The future completes in the committing thread, so dependent actions must not block.
     */
    public CompletableFuture<Commit> endWithNext(Operation.EndPart step, Duration patience) throws IOException {
        return propose("", List.of(step), List.of(), null, patience);
    }

    /**
     * Submits a batch of arbitrary operations without waiting for the result. Unlike {@link #write}, this does not
     * retry if a table's definition has changed. The future completes in the committing thread, so dependent actions
     * must not block.
     *
     * @param patience how long the batch may linger in order to share the next write's block; zero to submit it at once
     */
    public CompletableFuture<Commit> propose(
            String author,
            List<Operation> operations,
            List<Condition> conditions,
            byte @Nullable [] requestId,
            Duration patience)
            throws IOException {
        return writePath.propose(operations, author, requestId, ReadRanges.joined(conditions), patience);
    }

    /**
     * Checks the conditions on an author's permissions against this ledger, and ignores all others.
     *
     * @throws ConflictException if the permissions have changed
     */
    public void checkPermissions(List<? extends Condition> conditions) throws IOException {
        for (Condition condition : conditions) {
            if (condition.isOnRights() && condition instanceof Condition.Unchanged expected) {
                long found = views.now().newestSequence(expected.table(), expected.key());
                if (found != expected.sequence()) {
                    throw new ConflictException(expected, expected.key(), found);
                }
            }
        }
    }

    /** Returns the prepared parts that are unresolved (open) in a snapshot, in ledger order. */
    public List<OpenPart> open(Snapshot snapshot) throws IOException {
        return state.openParts().at(snapshot.sequence());
    }

    /** Returns the part that was prepared by the entry with the given sequence, even if it has since been resolved. */
    public OpenPart prepared(long sequence) throws IOException {
        return state.openParts().prepared(sequence);
    }

    /** Returns the entry in {@code _tx} that records a transaction's outcome, or null if there is none. */
    public @Nullable Revision outcome(String transaction) throws IOException {
        return views.now().find(SystemTables.TRANSACTIONS, TransactionsTable.key(transaction));
    }

    /**
     * Returns the sequence of the entry that stores an author's request id, or -1 if there is none or it has expired.
     */
    public long request(String author, byte[] requestId) throws IOException {
        Revision request = views.now().find(SystemTables.REQUESTS, SystemTables.requestKey(author, requestId));
        return request == null ? -1 : request.sequence();
    }

    /**
     * Returns the id of the transaction whose outcome is recorded in the same batch as the given entry, or null if that
     * batch records none.
     */
    public @Nullable String transactionOf(long sequence) throws IOException {
        BatchEnd known = lastBatchEnd;
        if (sequence < known.from || sequence > known.last) {
            known = batchEnd(sequence);
            lastBatchEnd = known;
        }
        return known.transaction;
    }

    private BatchEnd batchEnd(long sequence) throws IOException {
        LedgerBlock block = blocks.of(sequence);
        int last = (int) (sequence - block.header().firstSequence());
        while (block.leaf(last).joined()) {
            last++;
        }
        EntryLeaf leaf = block.leaf(block.leaf(last).isOf(SystemTables.REQUESTS) ? last - 1 : last);
        return new BatchEnd(
                sequence,
                block.header().firstSequence() + last,
                leaf.isOf(SystemTables.TRANSACTIONS) ? new String(leaf.key(), UTF_8) : null);
    }

    /**
     * Returns whether the consecutive entries starting at sequence {@code first} match the given puts and deletes. An
     * erased value matches any value.
     *
     * @param first the sequence of the first entry. Its batch must have an entry for each operation from there on
     */
    public boolean holds(long first, List<Operation> operations) throws IOException {
        LedgerBlock block = blocks.of(first);
        for (int i = 0; i < operations.size(); i++) {
            int number = (int) (first + i - block.header().firstSequence());
            EntryLeaf leaf = block.leaf(number);
            boolean same = operations.get(i) instanceof Operation.Put put
                    ? is(leaf, EntryLeaf.KIND_PUT, put.table(), put.key())
                            && (state.erasedBy(first + i, Long.MAX_VALUE) >= 0
                                    || Arrays.equals(blocks.value(block, number).value(), put.value()))
                    : operations.get(i) instanceof Operation.Delete delete
                            && is(leaf, EntryLeaf.KIND_DELETE, delete.table(), delete.key());
            if (!same) {
                return false;
            }
        }
        return true;
    }

    private static boolean is(EntryLeaf leaf, int kind, TableName table, byte[] key) {
        return leaf.kind() == kind && leaf.isOf(table) && Arrays.equals(leaf.key(), key);
    }

    /**
     * Erases values of one key, together with their prepared copies (intentions) in {@code _parts}. Values that are
     * already erased are skipped. This retries while a prepared part reads or writes the key.
     *
     * @throws LockedException if such a part is not resolved in time
     */
    Commit erase(List<Long> sequences, String reason, String author) throws IOException {
        List<Operation> all = erasures(sequences, reason);
        for (int attempt = 1; ; attempt++) {
            try {
                return eraseRemaining(all, author);
            } catch (LockedException e) {
                if (attempt == ERASE_ATTEMPTS || Thread.currentThread().isInterrupted()) {
                    throw e;
                }
                LockSupport.parkNanos(ERASE_PAUSE_NANOS);
            }
        }
    }

    /**
     * Commits those of the erasures that are not in the ledger yet. The ledger rejects a batch if it already has only
     * some of the batch's erasures, or has them from a larger batch. This method then retries without the existing
     * erasures.
     */
    private Commit eraseRemaining(List<Operation> erasures, String author) throws IOException {
        try {
            return writePath.system(erasures, author);
        } catch (RefusedException e) {
            if (e.reason() != RefusedException.Reason.PARTLY_STORED) {
                throw e;
            }
            List<Operation> rest = IntStream.range(0, erasures.size())
                    .filter(i -> !e.operations().contains(i))
                    .mapToObj(erasures::get)
                    .toList();
            if (!rest.isEmpty()) {
                return eraseRemaining(rest, author);
            }
        }
        Commit first = writePath.system(erasures.subList(0, 1), author);
        // If the value has a prepared copy, the erasure of that copy directly follows the value's, so count both
        // entries.
        long sequence = ((Operation.Erase) erasures.get(0)).sequence();
        int entries = firstCopyOf(sequence) == sequence ? 1 : 2;
        return new Commit(first.sequence(), entries, first.height(), first.blockHash(), first.timestamp(), true);
    }

    /**
     * Commits one batch of age-based erasures, including the values' prepared copies, together with the sweep's
     * progress. Unlike {@link #erase}, this does not wait for prepared parts.
     */
    Commit sweep(List<Long> sequences, String reason, Operation.Sweep progress) throws IOException {
        List<Operation> all = erasures(sequences, reason);
        all.add(progress);
        return writePath.system(all, "");
    }

    private List<Operation> erasures(List<Long> sequences, String reason) throws IOException {
        List<Operation> all = new ArrayList<>();
        for (long sequence : sequences) {
            all.add(new Operation.Erase(sequence, reason));
            long first = firstCopyOf(sequence);
            if (first != sequence) {
                all.add(new Operation.Erase(first, reason));
            }
        }
        return all;
    }

    /**
     * Returns the sequence of the earliest entry that stores the given entry's value. That is the prepared copy
     * (intention) in {@code _parts} if the entry was written by resolving a prepared part, and otherwise the entry
     * itself.
     */
    long firstCopyOf(long sequence) throws IOException {
        String transaction = state.level() < ShardsTable.LEVEL ? null : transactionOf(sequence);
        Revision outcome = transaction == null ? null : outcome(transaction);
        DoneRecord done = outcome == null ? null : DoneRecord.parse(Objects.requireNonNull(outcome.value()));
        return outcome == null || done == null ? sequence : done.prepared() - (outcome.sequence() - sequence);
    }

    /**
     * Returns the entries of other ledgers on which a range of this ledger's blocks depends. The range begins with the
     * block that contains sequence {@code from}, and ends with the snapshot {@code to}. For each block and other
     * ledger, only the newest required entry is listed.
     */
    public List<Dependency> dependencies(long from, Snapshot to) throws IOException {
        List<Dependency> found = new ArrayList<>();
        for (long next = from; next < to.sequence(); ) {
            LedgerBlock block = blocks.of(next);
            BlockHeader header = block.header();
            dependenciesOf(block)
                    .forEach((ledger, sequence) ->
                            found.add(new Dependency(header.height(), header.firstSequence(), ledger, sequence)));
            next = header.firstSequence() + header.entryCount();
        }
        return found;
    }

    /**
     * Returns the ids of the transactions that are committed in this ledger, but depend on an entry that another shard
     * lacks. That happens if a shard has lost its newest blocks.
     *
     * @param entries the number of entries in each shard, in shard order
     */
    public List<String> brokenTransactions(List<Long> entries) throws IOException {
        ShardLayout layout = Objects.requireNonNull(layout(), "this ledger is no shard");
        List<String> broken = new ArrayList<>();
        try (KeyCursor outcomes = views.now().cursor(SystemTables.TRANSACTIONS, KeyRange.all())) {
            while (outcomes.next()) {
                Map<LedgerId, Long> needs = new HashMap<>();
                addDependencies(outcomes.value(), needs);
                if (needs.entrySet().stream()
                        .anyMatch(need -> need.getValue() >= entries.get(layout.shardOf(need.getKey())))) {
                    broken.add(new String(outcomes.key(), UTF_8));
                }
            }
        }
        return broken;
    }

    private Map<LedgerId, Long> dependenciesOf(LedgerBlock block) throws IOException {
        Map<LedgerId, Long> needs = new HashMap<>();
        for (int i = 0; i < block.entryCount(); i++) {
            if (block.leaf(i).isOf(SystemTables.TRANSACTIONS)) {
                addDependencies(blocks.value(block, i).value(), needs);
            }
        }
        return needs;
    }

    /**
     * Adds the entries of other ledgers that a transaction's outcome depends on to {@code dependencies}, which keeps
     * the highest sequence for each ledger.
     *
     * @param outcome a value from {@code _tx}
     */
    private static void addDependencies(byte[] outcome, Map<LedgerId, Long> dependencies) {
        DoneRecord done = DoneRecord.parse(outcome);
        CommitRecord decision = CommitRecord.parse(outcome);
        if (done != null) {
            dependencies.merge(done.home(), done.decision(), Math::max);
        } else if (decision != null) {
            decision.parts().forEach(part -> dependencies.merge(part.ledger(), part.prepared(), Math::max));
        }
    }

    /** Returns this ledger's recording gaps (breaks), as the list for a database that has no other ledger. */
    public BreakList breakList() throws IOException {
        return new BreakList(List.of(breaks().all()));
    }
}
