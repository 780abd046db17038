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
 * The rules of two-phase commit for the batches of one proposal: opens parts, keeps other batches away from their keys,
 * and ends them. LEDGER.md has the rules in the section Shards.
 *
 * <p>Threading: the committer only.
 */
final class PartRules {
    /** The most parts that are open at a time. Each batch is compared with all of them. */
    private static final int OPEN_MAX = 1024;

    /** Once ended parts have added this much to a block, further ones wait for the next block. */
    private static final long ENDED_BYTES_MAX = 1 << 20;

    private final DecisionView view;
    private final SystemRules systemRules;
    private final List<OpenPart> open;
    private long endedBytes;

    /** @param open the parts that are open before the proposal, in the order of the ledger */
    PartRules(DecisionView view, SystemRules systemRules, List<OpenPart> open) {
        this.view = view;
        this.systemRules = systemRules;
        this.open = new ArrayList<>(open);
    }

    /** The parts that are open after the batches so far. */
    List<OpenPart> open() {
        return List.copyOf(open);
    }

    private @Nullable OpenPart of(String transaction) {
        for (OpenPart part : open) {
            if (part.transaction().equals(transaction)) {
                return part;
            }
        }
        return null;
    }

    /**
     * Looks up the transaction of a step. Returns the decision if that settles the batch, and null if its conditions
     * and operations must be decided.
     */
    @Nullable
    Decision begin(Batch batch, Operation.Step step) throws IOException {
        checkShape(batch, step);
        DecisionView.CurrentEntry ended =
                view.current(SystemTables.TRANSACTIONS, TransactionsTable.key(step.transaction()));
        if (step instanceof Operation.EndPart end) {
            return ended == null ? end(end) : new Decision.Existing(ended.sequence(), 1);
        }
        if (ended != null) {
            throw refuse(
                    Reason.TRANSACTION_ENDED,
                    "transaction " + step.transaction() + " has already ended: see _tx, sequence " + ended.sequence());
        }
        OpenPart part = of(step.transaction());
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
        boolean fits = step instanceof Operation.EndPart
                ? others.isEmpty() && batch.conditions().isEmpty()
                : others.stream().allMatch(PartRules::isForAllShards);
        if (!fits || (batch.requestId() != null && !(step instanceof Operation.Decide))) {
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

    /** @throws LockedException if a batch touches what an open part holds */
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
     * An erasure counts as a write of its key, because a part that has read the value may be about to write a copy. It
     * also reads the rule and the holds, so it waits for one that other shards may have already.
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

    /** Creating or altering a table counts as reading all of it, because it changes how writes to it are decided. */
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

    /** Opens a part for the entries that the operations of a batch would add. */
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
        systemRules.begin(); // A table changes only when the part ends.
        return new Decision.Added(view.accept(batch.authorUtf8(), added), added.size());
    }

    /** The entry that commits a transaction, after the entries that the operations of its batch add. */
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

    /** A part that was never prepared can be aborted too. Then a prepare that comes late is refused. */
    private Decision end(Operation.EndPart end) throws IOException {
        if (endedBytes >= ENDED_BYTES_MAX) {
            throw new LockedException(null, "the block has no room for another part");
        }
        OpenPart part = of(end.transaction());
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

    /** The entries of a part, exactly as they were prepared. */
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

    /** Erases the erasable values of an aborted part. Nobody could ask for that later, because no key has them. */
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
