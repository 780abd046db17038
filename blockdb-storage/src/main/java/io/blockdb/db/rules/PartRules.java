package io.blockdb.db.rules;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.db.Batch;
import io.blockdb.db.Decision;
import io.blockdb.db.Footprint;
import io.blockdb.db.KeyRange;
import io.blockdb.db.LockedException;
import io.blockdb.db.OpenPart;
import io.blockdb.db.Operation;
import io.blockdb.db.Planned;
import io.blockdb.db.RefusedException;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.format.SystemTables;
import io.blockdb.proof.CommitRecord;
import io.blockdb.proof.DoneRecord;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.MerkleTree;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Validates the steps of two-phase commit in the batches of one proposal. A <i>part</i> is the share of a cross-shard
 * transaction that is prepared in this ledger, and it is <i>open</i> until it is finished or aborted. This class
 * prepares parts, rejects batches that conflict with their locks, and resolves them. LEDGER.md specifies the rules in
 * the section Shards.
 *
 * <p>Threading: confined to the thread that holds the commit lock.
 */
final class PartRules {
    /**
     * The maximum number of cross-shard transactions that are prepared but unresolved in one ledger. It is limited
     * because each batch is checked against all of them.
     */
    private static final int OPEN_MAX = 1024;

    /**
     * The number of bytes that committing or aborting prepared transactions may add to one block. Once it is reached,
     * further ones must wait for a later block.
     */
    private static final long ENDED_BYTES_MAX = 1 << 20;

    private final DecisionView view;
    private final SystemRules systemRules;
    private final List<OpenPart> open;
    private long endedBytes;

    /**
     * Creates the two-phase commit validator for one proposal.
     *
     * @param open the parts that are open before the proposal, in ledger order
     */
    PartRules(DecisionView view, SystemRules systemRules, List<OpenPart> open) {
        this.view = view;
        this.systemRules = systemRules;
        this.open = new ArrayList<>(open);
    }

    /** Returns the parts that are prepared but unresolved after the batches validated so far. */
    List<OpenPart> open() {
        return List.copyOf(open);
    }

    private @Nullable OpenPart openPartOf(String transaction) {
        for (OpenPart part : open) {
            if (part.transaction().equals(transaction)) {
                return part;
            }
        }
        return null;
    }

    /**
     * Begins to validate a batch that ends with a step of two-phase commit, by looking up the step's transaction.
     * Returns the final decision if the step commits or aborts a transaction that is prepared in this shard, or if it
     * repeats an earlier step. Returns null if the batch's conditions and operations must still be validated.
     */
    @Nullable
    Decision begin(Batch batch, Operation.Step step) throws IOException {
        checkShape(batch, step);
        DecisionView.CurrentEntry ended =
                view.current(SystemTables.TRANSACTIONS, TransactionsTable.key(step.transaction()));
        if (step instanceof Operation.EndPart end) {
            return ended == null ? resolve(end) : new Decision.Existing(ended.sequence(), 1);
        }
        if (ended != null) {
            throw refuse(
                    Reason.TRANSACTION_ENDED,
                    "transaction " + step.transaction() + " has already ended: see _tx, sequence " + ended.sequence());
        }
        OpenPart part = openPartOf(step.transaction());
        if (part != null && step instanceof Operation.Decide) {
            throw refuse(
                    Reason.INVALID, "transaction " + step.transaction() + " has its home in ledger " + part.home());
        }
        return part == null ? null : new Decision.Existing(part.sequence() - part.entries(), part.entries() + 1);
    }

    private void checkShape(Batch batch, Operation.Step step) throws IOException {
        if (open.isEmpty() && !ShardsTable.isShard(view)) {
            throw refuse(Reason.LEVEL_CONFLICT, "two-phase commit needs a ledger that is a shard");
        }
        List<Operation> others =
                batch.operations().subList(0, batch.operations().size() - 1);
        boolean wellFormed = step instanceof Operation.EndPart
                ? others.isEmpty() && batch.conditions().isEmpty()
                : others.stream().allMatch(PartRules::isForAllShards);
        if (!wellFormed || (batch.requestId() != null && !(step instanceof Operation.Decide))) {
            throw refuse(
                    Reason.INVALID,
                    "the batch has an operation, a condition or a request id that its step does not take");
        }
    }

    private static boolean isForAllShards(Operation operation) {
        return operation instanceof Operation.Put
                || operation instanceof Operation.Delete
                || operation instanceof Operation.CreateTable
                || operation instanceof Operation.AlterTable
                || operation instanceof Operation.SetRetention
                || operation instanceof Operation.PlaceHold
                || operation instanceof Operation.ReleaseHold
                || operation instanceof Operation.CreateIndex
                || operation instanceof Operation.SetProved
                || operation instanceof Operation.SetRule
                || operation instanceof Operation.SetImplicitTables
                || operation instanceof Operation.DeleteIndex;
    }

    /**
     * Checks a batch against the locks of all cross-shard transactions that are prepared but unresolved in this ledger.
     *
     * @throws LockedException if the batch conflicts with any of them; it names the oldest
     */
    void checkUnlocked(Batch batch) throws IOException {
        if (open.isEmpty()) {
            return;
        }
        Footprint keys = footprint(batch);
        addErased(batch, keys);
        OpenPart oldest = null;
        for (OpenPart part : open) {
            if ((keys.conflictsWith(part.keys()) || wouldDestroy(batch, part))
                    && (oldest == null || part.isOlderThan(oldest.age(), oldest.transaction()))) {
                oldest = part;
            }
        }
        if (oldest != null) {
            throw new LockedException(
                    oldest,
                    "transaction " + oldest.transaction() + " has locked a key or a table; nothing was written");
        }
    }

    /**
     * Adds the keys that a batch's erasures read and write to the batch's footprint. An erasure counts as a write of
     * the erased entry's key, because a prepared transaction that has read the value may be about to write a copy. An
     * erasure also counts as a read of the table's retention rule and of all legal holds. It must wait for a prepared
     * transaction that changes those, because other shards may already have applied the change.
     */
    private void addErased(Batch batch, Footprint keys) throws IOException {
        for (Operation operation : batch.operations()) {
            DecisionView.Entry erased =
                    operation instanceof Operation.Erase erase ? view.entryAt(erase.sequence()) : null;
            if (erased != null) {
                keys.addRead(SystemTables.RETENTION, RetentionTable.key(erased.table()))
                        .addRead(SystemTables.HOLDS, KeyRange.all());
                if (!batch.hasFormerRules()) {
                    keys.addWrite(erased.table(), erased.key());
                }
            }
        }
    }

    /**
     * Returns whether a batch erases one of a part's prepared writes, or records an outcome for its transaction outside
     * two-phase commit.
     */
    private static boolean wouldDestroy(Batch batch, OpenPart part) {
        for (Operation operation : batch.operations()) {
            if (operation instanceof Operation.Erase erase
                    && erase.sequence() < part.sequence()
                    && erase.sequence() >= part.sequence() - part.entries()) {
                return true;
            }
            if (operation instanceof Operation.EndTransaction end
                    && end.transaction().equals(part.transaction())) {
                return true;
            }
        }
        return false;
    }

    /**
     * Returns the read and write sets of a batch. Creating or altering a table, or setting its constraint, counts as
     * reading the whole table, because it changes how writes to the table are validated.
     */
    private Footprint footprint(Batch batch) {
        Footprint keys = new Footprint().addReads(batch.conditions());
        if (systemRules.batchLevel() >= RulesTable.LEVEL
                && batch.operations().stream().anyMatch(each -> RulesTable.implicitTable(each, systemRules) != null)) {
            keys.addRead(SystemTables.RULES, RulesTable.IMPLICIT);
        }
        for (Operation operation : batch.operations()) {
            if (operation instanceof Operation.CreateTable create) {
                keys.addRead(create.table(), KeyRange.all());
            } else if (operation instanceof Operation.AlterTable alter) {
                keys.addRead(alter.table(), KeyRange.all());
            } else if (operation instanceof Operation.SetRule set) {
                keys.addRead(set.table(), KeyRange.all());
            } else if (operation instanceof Operation.SetRetention set) {
                keys.addRead(SystemTables.TABLES, RetentionTable.key(set.table()));
            }
            if (!(operation instanceof Operation.Step)) {
                DecisionView.TableKey key = BatchDecider.keyOf(operation);
                keys.addWrite(key.table(), key.key());
            }
        }
        return keys;
    }

    /**
     * Prepares this shard's part of a cross-shard transaction. The given entries are not written to their tables yet.
     * Each is stored in {@code _parts} as an <i>intention</i>, followed by a <i>head</i> entry that describes the
     * transaction and its locks.
     */
    Decision prepare(Batch batch, Operation.Prepare prepare, List<Planned> entries) {
        if (open.size() >= OPEN_MAX) {
            throw new LockedException(
                    open.get(0), OPEN_MAX + " transactions are being committed in this shard; nothing was written");
        }
        List<Planned> added = new ArrayList<>(entries.size() + 1);
        long sequence = view.nextSequence();
        for (Planned entry : entries) {
            added.add(PartsTable.intention(entry, sequence++));
        }
        OpenPart part = new OpenPart(
                prepare.transaction(),
                prepare.home(),
                prepare.age(),
                batch.author(),
                sequence,
                open.isEmpty() ? sequence : open.get(0).sequence(),
                digest(batch, entries),
                footprint(batch));
        added.add(PartsTable.head(part));
        if (added.stream()
                .anyMatch(entry -> entry.key().length + entry.value().length > EntryLeaf.KEY_PLUS_VALUE_MAX)) {
            throw refuse(
                    Reason.INVALID,
                    "a value, or all keys together, are too large for a transaction over several shards");
        }
        view.checkRoom(added.size());
        open.add(part);
        systemRules.begin(); // Discard table changes: they take effect when the part is finished.
        return new Decision.Added(view.accept(batch.authorUtf8(), added), added.size());
    }

    /**
     * Returns the entry of {@code _tx} that commits a cross-shard transaction. It is written in the transaction's home
     * shard, which decides the outcome, directly after {@code entries}, the transaction's writes to that shard.
     */
    static Planned decision(Batch batch, Operation.Decide decide, List<Planned> entries) {
        return outcome(decide, new CommitRecord(entries.size(), digest(batch, entries), decide.parts()).encode());
    }

    private static Hash digest(Batch batch, List<Planned> entries) {
        MerkleTree tree = new MerkleTree();
        for (Planned entry : entries) {
            tree.append(Hash.of(entry.encode(batch.authorUtf8(), true).leafHash()));
        }
        return tree.root();
    }

    /**
     * Resolves this ledger's part of a cross-shard transaction: applies its prepared writes, or aborts it, and records
     * the outcome in {@code _tx}. A part that was never prepared can be aborted too, so that a delayed prepare is
     * rejected.
     */
    private Decision resolve(Operation.EndPart end) throws IOException {
        if (endedBytes >= ENDED_BYTES_MAX) {
            throw new LockedException(null, "the block has no room for another part");
        }
        OpenPart part = openPartOf(end.transaction());
        List<Planned> added;
        if (end.decision() == Operation.EndPart.ABORTED) {
            added = part == null ? new ArrayList<>() : erasures(part);
            added.add(outcome(
                    end,
                    TransactionsTable.value(
                            new Operation.EndTransaction(end.transaction(), false, "its commit was given up"))));
        } else if (part == null) {
            throw refuse(Reason.INVALID, "transaction " + end.transaction() + " has no part in this ledger");
        } else {
            added = intended(part);
            added.add(outcome(
                    end, new DoneRecord(part.home(), end.decision(), part.sequence(), part.entries()).encode()));
        }
        view.checkRoom(added.size());
        open.removeIf(each -> each.transaction().equals(end.transaction()));
        byte[] author = (part == null ? "" : part.author()).getBytes(UTF_8);
        for (Planned entry : added) {
            endedBytes +=
                    EntryLeaf.encodedLength(author.length, entry.table(), entry.key().length) + entry.value().length;
        }
        return new Decision.Added(view.accept(author, added), added.size());
    }

    /**
     * Returns the entries that a committed cross-shard transaction writes in this shard, exactly as they were prepared.
     * Table definitions among them take effect now.
     */
    private List<Planned> intended(OpenPart part) throws IOException {
        List<Planned> entries = new ArrayList<>(part.entries() + 1);
        for (long sequence = part.sequence() - part.entries(); sequence < part.sequence(); sequence++) {
            Planned entry = PartsTable.intended(view.stored(intention(sequence)));
            if (entry.table().equals(SystemTables.TABLES)) {
                systemRules.declare(TablesTable.parse(entry.key(), entry.value()));
            }
            entries.add(entry);
        }
        return entries;
    }

    /**
     * Returns the entries that erase the salted values which an aborted transaction had prepared. A user could not
     * request these erasures later, because the values never appear under their keys.
     */
    private List<Planned> erasures(OpenPart part) throws IOException {
        List<Planned> entries = new ArrayList<>();
        for (long sequence = part.sequence() - part.entries(); sequence < part.sequence(); sequence++) {
            if (intention(sequence).isSalted()) {
                byte[] value = ErasuresTable.value(
                        SystemTables.PARTS, PartsTable.key(sequence), "the transaction was aborted");
                entries.add(Planned.system(SystemTables.ERASURES, SystemTables.erasureKey(sequence), value));
            }
        }
        return entries;
    }

    private DecisionView.CurrentEntry intention(long sequence) throws IOException {
        DecisionView.CurrentEntry intention = view.current(SystemTables.PARTS, PartsTable.key(sequence));
        if (intention == null) {
            throw new CorruptionException(
                    SystemTables.PARTS.toString(), 0, 0, "the intention with sequence " + sequence + " is missing");
        }
        return intention;
    }

    private static Planned outcome(Operation.Step step, byte[] value) {
        return Planned.system(SystemTables.TRANSACTIONS, TransactionsTable.key(step.transaction()), value);
    }

    private static RefusedException refuse(Reason reason, String message) {
        return new RefusedException(reason, List.of(), message);
    }
}
