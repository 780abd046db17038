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
 * What two-phase commit needs of one ledger. The cluster's coordinator calls it; this class knows no other ledger.
 * Only an erasure waits for a lock.
 *
 * <p>Threading: any thread.
 *
 * @hidden
 */
@Internal
public final class ShardLedger {
    /** The highest level of the rules that this release can apply. */
    public static final int HIGHEST_LEVEL = FeatureVersionTable.LEVEL;

    /** With their pauses, these take longer than a part stays open whose coordinator has failed. */
    private static final int ERASE_ATTEMPTS = 500;

    private static final long ERASE_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private final LedgerState state;
    private final ReadViewFactory views;
    private final WritePath writePath;
    private final LastBlockCache blocks;

    /** Retention asks about each entry of a batch in turn, and must not search the end of the batch each time. */
    private volatile BatchEnd lastBatchEnd = new BatchEnd(0, -1, null);

    /** The entries of a batch from one on, and the transaction whose outcome the batch has. */
    private record BatchEnd(long from, long last, @Nullable String transaction) {}

    /**
     * A block that must not be read without an entry of another ledger.
     *
     * @param height the height of the block
     * @param firstSequence the sequence of its first entry
     * @param ledger the other ledger
     * @param sequence the entry there: a prepared part, or a decision
     */
    public record Dependency(long height, long firstSequence, LedgerId ledger, long sequence) {}

    ShardLedger(LedgerState state, ReadViewFactory views, WritePath writePath) {
        this.state = state;
        this.views = views;
        this.writePath = writePath;
        this.blocks = LastBlockCache.ofErased(state.ledger());
    }

    /** The shards that this ledger is one of, or null if it is no shard. */
    public @Nullable ShardLayout layout() throws IOException {
        byte[] value =
                state.level() < ShardsTable.LEVEL ? null : views.now().get(SystemTables.SHARDS, ShardsTable.key());
        return value == null ? null : ShardsTable.parse(value);
    }

    /** Makes this ledger a shard. It must have no entries of clients. Repeating it writes nothing. */
    public void declare(ShardLayout layout) throws IOException {
        Commit unused = writePath.define(List.of(new Operation.DeclareShards(layout)), "");
    }

    /** What every shard must commit before some definitions, or null if the level of a new shard is enough. */
    public static Operation.@Nullable RaiseLevel raiseFor(List<Operation> definitions) {
        int level = FeatureVersionTable.neededBy(definitions);
        return level > ShardsTable.LEVEL ? new Operation.RaiseLevel(level, FeatureVersionTable.WRITER) : null;
    }

    /** The level of the rules that this ledger has reached. */
    public int level() {
        return state.level();
    }

    /**
     * Says once that an earlier release can no longer open this ledger, because of a new level or of packing since the
     * open.
     */
    public Optional<String> takeDowngradeWarning() {
        return state.downgradeWarning().take();
    }

    /** The breaks of this ledger, written or waiting. */
    public Breaks breaks() {
        return writePath.breaks();
    }

    /** Tells a ledger without a cluster whether its server authenticates writers. A change is a break. */
    public void reportAuthentication(boolean isOn) {
        breaks().watch(() -> breaks().accessOf(isOn));
    }

    /**
     * Stores a break durably, and writes its entry. It only waits for a later write while a member lacks the level, if
     * the disk is full or does not answer, or if a write could fork the ledger of a cluster. Repeating it adds nothing.
     */
    public void record(Break added) throws IOException {
        writePath.record(added);
    }

    /** The definitions without those that ask for nothing. */
    public List<Operation> needed(List<Operation> definitions) throws IOException {
        return writePath.needed(definitions);
    }

    /** As {@code Store.define}, for this ledger alone. */
    public Commit define(List<Operation> definitions, String author) throws IOException {
        return definitions.get(0) instanceof Operation.CreateTable
                ? createTable(definitions, author).commit()
                : writePath.define(definitions, author);
    }

    /** As {@code Store.createTable}, for this ledger alone. A replica must be current. */
    public TableCreation createTable(List<Operation> definitions, String author) throws IOException {
        return createTable(definitions, planned -> writePath.define(planned, author));
    }

    /** As {@code Store.createTable}, for the database whose first ledger this is. A replica must be current. */
    public TableCreation createTable(List<Operation> definitions, DefinitionCommitter committer) throws IOException {
        List<Operation> asked = needed(definitions);
        TableCreationPlan plan = new TableCreationPlan(asked, views.now());
        for (; ; ) {
            List<Operation> proposed = plan.operations();
            try {
                return plan.answer(committer.commit(proposed));
            } catch (RefusedException e) {
                // Somebody else may have created or altered the table meanwhile.
                plan = new TableCreationPlan(asked, views.now());
                if (plan.operations().equals(proposed)) {
                    throw e;
                }
            }
        }
    }

    /** The properties of a table, whether it was created or not. */
    public TableInfo table(TableName name) {
        return state.catalog().of(name);
    }

    /** What a table requires of its values; empty for nothing. */
    public String rule(TableName table) throws IOException {
        return RulesTable.condition(
                state.level() < RulesTable.LEVEL ? null : views.now().get(SystemTables.RULES, RulesTable.key(table)));
    }

    /**
     * As {@link BlockDb#write}, for any operations.
     *
     * @throws LockedException if an open part is in the way
     */
    public Commit write(
            String author, List<Operation> operations, List<Condition> conditions, byte @Nullable [] requestId)
            throws IOException {
        return writePath.write(operations, author, requestId, ReadRanges.joined(conditions));
    }

    /** As {@link BlockDb#writeAsync}. The future fails with a {@link LockedException} if an open part is in the way. */
    public CompletableFuture<Commit> writeAsync(WriteBatch batch, Executor answers) {
        try {
            return writePath.writeAsync(batch, answers);
        } catch (IOException | RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /**
     * Completes when the throttle lets a write of this size pass. The throttle delays no step of two-phase commit, so a
     * transaction waits here before its first step. What depends on the future must not block.
     */
    public CompletableFuture<Void> admit(long bytes) throws IOException {
        return writePath.admit(bytes);
    }

    /**
     * Ends a part in the block of the next write, or alone if none comes in time. The future completes in the
     * committing thread, so what depends on it must not block.
     */
    public CompletableFuture<Commit> endWithNext(Operation.EndPart step, Duration patience) throws IOException {
        return propose("", List.of(step), List.of(), null, patience);
    }

    /**
     * As {@link #write}, but does not wait for the answer, and does not try again if a table has changed. The future
     * completes in the committing thread, so what depends on it must not block.
     *
     * @param patience how long the batch may wait to share the block of the next write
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

    /** The parts that are open in a snapshot, in the order of the ledger. */
    public List<OpenPart> open(Snapshot snapshot) throws IOException {
        return state.openParts().at(snapshot.sequence());
    }

    /** The part that the entry with a sequence has opened, also if it has ended. */
    public OpenPart prepared(long sequence) throws IOException {
        return state.openParts().prepared(sequence);
    }

    /** The entry of a transaction in {@code _tx}, or null. */
    public @Nullable Revision outcome(String transaction) throws IOException {
        return views.now().find(SystemTables.TRANSACTIONS, TransactionsTable.key(transaction));
    }

    /** Sequence of the entry of a request id that has not expired, or -1. */
    public long request(String author, byte[] requestId) throws IOException {
        Revision request = views.now().find(SystemTables.REQUESTS, SystemTables.requestKey(author, requestId));
        return request == null ? -1 : request.sequence();
    }

    /** The id of the transaction whose outcome is in one batch with an entry, or null. */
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
     * Whether the entries from a sequence on are these puts and deletes. An erased value counts as equal.
     *
     * @param first the first of as many entries of one batch as there are operations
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
     * Erases values of one key, and the intention of each that a part has written. Waits for open parts that read or
     * write its key. Leaves out the values that are erased already.
     *
     * @throws LockedException if such a part does not end in time
     */
    Commit erase(List<Long> sequences, String reason, String author) throws IOException {
        List<Operation> all = erasures(sequences, reason);
        for (int attempt = 1; ; attempt++) {
            try {
                return eraseRest(all, author);
            } catch (LockedException e) {
                if (attempt == ERASE_ATTEMPTS || Thread.currentThread().isInterrupted()) {
                    throw e;
                }
                LockSupport.parkNanos(ERASE_PAUSE_NANOS);
            }
        }
    }

    /** The ledger refuses a batch that it has only in part, or within a larger one. */
    private Commit eraseRest(List<Operation> erasures, String author) throws IOException {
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
                return eraseRest(rest, author);
            }
        }
        Commit first = writePath.system(erasures.subList(0, 1), author);
        // The erasure of an intention directly follows that of its value.
        long sequence = ((Operation.Erase) erasures.get(0)).sequence();
        int entries = firstCopyOf(sequence) == sequence ? 1 : 2;
        return new Commit(first.sequence(), entries, first.height(), first.blockHash(), first.timestamp(), true);
    }

    /** As {@link #erase} for a step of the background erasure, which does not wait for open parts. */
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

    /** The first entry that has the value of an entry: its intention if a part has written it, and otherwise itself. */
    long firstCopyOf(long sequence) throws IOException {
        String transaction = state.level() < ShardsTable.LEVEL ? null : transactionOf(sequence);
        Revision outcome = transaction == null ? null : outcome(transaction);
        DoneRecord done = outcome == null ? null : DoneRecord.parse(Objects.requireNonNull(outcome.value()));
        return outcome == null || done == null ? sequence : done.prepared() - (outcome.sequence() - sequence);
    }

    /**
     * What the blocks from a sequence to the end of a snapshot need of other ledgers: for each block and ledger the
     * newest entry.
     */
    public List<Dependency> dependencies(long from, Snapshot to) throws IOException {
        List<Dependency> found = new ArrayList<>();
        for (long next = from; next < to.sequence(); ) {
            LedgerBlock block = blocks.of(next);
            BlockHeader header = block.header();
            needsOf(block)
                    .forEach((ledger, sequence) ->
                            found.add(new Dependency(header.height(), header.firstSequence(), ledger, sequence)));
            next = header.firstSequence() + header.entryCount();
        }
        return found;
    }

    /**
     * The ids of the transactions that are committed here and need an entry that another shard does not have. That
     * happens if a shard has lost its newest blocks.
     *
     * @param entries how many entries each shard has
     */
    public List<String> brokenTransactions(List<Long> entries) throws IOException {
        ShardLayout layout = Objects.requireNonNull(layout(), "this ledger is no shard");
        List<String> broken = new ArrayList<>();
        try (KeyCursor outcomes = views.now().cursor(SystemTables.TRANSACTIONS, KeyRange.all())) {
            while (outcomes.next()) {
                Map<LedgerId, Long> needs = new HashMap<>();
                addNeeds(outcomes.value(), needs);
                if (needs.entrySet().stream()
                        .anyMatch(need -> need.getValue() >= entries.get(layout.shardOf(need.getKey())))) {
                    broken.add(new String(outcomes.key(), UTF_8));
                }
            }
        }
        return broken;
    }

    private Map<LedgerId, Long> needsOf(LedgerBlock block) throws IOException {
        Map<LedgerId, Long> needs = new HashMap<>();
        for (int i = 0; i < block.entryCount(); i++) {
            if (block.leaf(i).isOf(SystemTables.TRANSACTIONS)) {
                addNeeds(blocks.value(block, i).value(), needs);
            }
        }
        return needs;
    }

    /** @param outcome a value of {@code _tx} */
    private static void addNeeds(byte[] outcome, Map<LedgerId, Long> needs) {
        DoneRecord done = DoneRecord.parse(outcome);
        CommitRecord decision = CommitRecord.parse(outcome);
        if (done != null) {
            needs.merge(done.home(), done.decision(), Math::max);
        } else if (decision != null) {
            decision.parts().forEach(part -> needs.merge(part.ledger(), part.prepared(), Math::max));
        }
    }

    /** The {@link #breaks}, as those of a database that has only this ledger. */
    public BreakList breakList() throws IOException {
        return new BreakList(List.of(breaks().all()));
    }
}
