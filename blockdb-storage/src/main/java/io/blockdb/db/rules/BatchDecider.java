package io.blockdb.db.rules;

import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.db.Batch;
import io.blockdb.db.Decider;
import io.blockdb.db.Decider.Finding;
import io.blockdb.db.Decision;
import io.blockdb.db.DuplicateKeyException;
import io.blockdb.db.OpenPart;
import io.blockdb.db.Operation;
import io.blockdb.db.Planned;
import io.blockdb.db.RefusedException;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.TableInfo;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.format.SystemTables;
import io.blockdb.proof.EntryLeaf;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Validates the batches of one proposal in order, and accepts or rejects each. The ledger's feature version selects the
 * rules. Validation is deterministic: it depends only on the ledger and the proposal, and reads no clock, settings or
 * random numbers.
 *
 * <p>Each batch goes through these checks. A rejected batch changes nothing.
 * <ol>
 *   <li>Idempotency. If {@code _requests} has an unexpired entry for the batch's request id, an identical batch gets
 *       the earlier result, and a different one is rejected.
 *   <li>Locks. The batch must not conflict with a prepared cross-shard transaction ({@link PartRules}).
 *   <li>Conditions. All must hold at the time of the proposal ({@link ConditionRules}).
 *   <li>Tables. If implicit tables are disabled, each table that is written must have been created
 *       ({@link RulesTable}).
 *   <li>Operations. Each one adds an entry, repeats an existing entry, or causes the batch to be rejected.
 *   <li>Repeats. A batch in which every operation repeats an entry succeeds without adding any, provided that it has a
 *       single operation or repeats one whole earlier batch. Any other batch with a repeat is rejected.
 *   <li>Constraints. The proposer must have checked the values against the tables' latest constraints, and found no
 *       violation.
 *   <li>If the batch adds entries and has a request id, one more entry is added for the id.
 *   <li>Uniqueness. The entries must not violate a unique index ({@link UniqueRule}).
 * </ol>
 *
 * <p>Threading: confined to the thread that holds the commit lock. Each instance validates one proposal.
 */
public final class BatchDecider implements Decider {
    /**
     * The minimum number of operations for which it is faster to look up all keys of a batch together than one by one.
     */
    private static final int LARGE_BATCH = 8;

    private final DecisionView view;
    private final SystemRules systemRules;
    private final ConditionRules conditions;
    private final PartRules parts;
    private final UniqueIndexes indexes;
    private final long timestamp;
    private final long now;

    /**
     * Checks batches against unique indexes. It is created on first use, and stays null while the ledger's feature
     * version does not support unique indexes.
     */
    private @Nullable UniqueRule unique;

    /**
     * Creates the validator for one proposal.
     *
     * @param open the prepared, unresolved parts of cross-shard transactions before the proposal, in ledger order
     * @param level the ledger's feature version before the proposal
     * @param ledgerId the id of the ledger, even if this proposal only creates it
     * @param timestamp the timestamp of the new block, in microseconds since the epoch
     * @param now the time of the proposal in the same unit, which determines what has expired. It is earlier than
     *     {@code timestamp} if the previous block has a later time
     */
    public BatchDecider(
            DecisionView view,
            TableCatalog catalog,
            UniqueIndexes indexes,
            List<OpenPart> open,
            int level,
            @Nullable LedgerId ledgerId,
            long timestamp,
            long now) {
        this.view = view;
        this.systemRules = new SystemRules(view, catalog, level, ledgerId, timestamp, now);
        this.conditions = new ConditionRules(view, now);
        this.parts = new PartRules(view, systemRules, open);
        this.timestamp = timestamp;
        this.now = now;
        this.indexes = indexes;
    }

    @Override
    public List<TableInfo> tablesChanged() {
        return systemRules.tablesChanged();
    }

    /**
     * Returns the parts of cross-shard transactions that are prepared but unresolved after the batches validated so
     * far.
     */
    public List<OpenPart> openParts() {
        return parts.open();
    }

    @Override
    public int level() {
        return systemRules.level();
    }

    @Override
    public Decision decide(Batch batch) throws IOException {
        try {
            batch.prepare();
        } catch (IllegalArgumentException e) {
            return new Decision.Refused(
                    new RefusedException(Reason.INVALID, List.of(), String.valueOf(e.getMessage())));
        }
        systemRules.begin();
        boolean accepted = false;
        try {
            Operation.Step step =
                    batch.operations().get(batch.operations().size() - 1) instanceof Operation.Step last ? last : null;
            Decision decision = step == null ? null : parts.begin(batch, step);
            if (decision == null) {
                decision = decideRequest(batch);
            }
            if (decision == null) {
                parts.checkUnlocked(batch);
                conditions.check(batch);
                decision = decideOperations(batch, step);
            }
            accepted = decision instanceof Decision.Added;
            return decision;
        } catch (RefusedException e) {
            return new Decision.Refused(e);
        } finally {
            systemRules.end(accepted);
        }
    }

    /**
     * Returns the earlier result if the batch is a retry with the same request id, or null if it has no id that is
     * still on record.
     *
     * @throws RefusedException if the id was used for a different batch
     */
    private @Nullable Decision decideRequest(Batch batch) throws IOException {
        byte[] requestId = batch.requestId();
        if (requestId == null) {
            return null;
        }
        DecisionView.CurrentEntry request =
                view.current(SystemTables.REQUESTS, SystemTables.requestKey(batch.author(), requestId));
        if (request == null || request.hides(now)) {
            return null;
        }
        DecisionView.StoredBatch stored = view.batchOf(request.sequence());
        List<DecisionView.Entry> entries =
                stored.entries().subList(0, stored.entries().size() - 1);
        if (!isSame(batch, entries)) {
            throw new RefusedException(
                    Reason.REQUEST_CONFLICT,
                    List.of(),
                    "this request id was used before, at sequence " + request.sequence()
                            + ", for another batch; use another request id");
        }
        return new Decision.Existing(stored.firstSequence(), entries.size());
    }

    private boolean isSame(Batch batch, List<DecisionView.Entry> stored) throws IOException {
        List<Operation> operations = batch.operations();
        if (operations.size() != stored.size()) {
            return false;
        }
        for (int i = 0; i < operations.size(); i++) {
            if (!matchesEntry(operations.get(i), stored.get(i))) {
                return false;
            }
        }
        return true;
    }

    private boolean matchesEntry(Operation operation, DecisionView.Entry entry) throws IOException {
        if (operation instanceof Operation.Put put) {
            return entry.matches(EntryLeaf.KIND_PUT, put.table(), put.key(), put.value());
        }
        if (operation instanceof Operation.Delete delete) {
            return entry.matches(EntryLeaf.KIND_DELETE, delete.table(), delete.key(), new byte[0]);
        }
        Planned planned = systemRules.entryOf(operation);
        return planned != null && entry.matches(planned.kind(), planned.table(), planned.key(), planned.value());
    }

    private Decision decideOperations(Batch batch, Operation.@Nullable Step step) throws IOException {
        List<Operation> operations = batch.operations();
        List<Planned> added = new ArrayList<>(operations.size() + 1);
        List<Integer> repeatedOperations = new ArrayList<>(0);
        List<Long> sequences = new ArrayList<>(0);
        List<Integer> duplicates = new ArrayList<>(0);
        checkKeysDistinct(operations);
        RulesTable.checkTables(batch, systemRules);
        BitSet notIndexed = notIndexed(operations);
        for (int i = 0; i < operations.size() - (step == null ? 0 : 1); i++) {
            Finding finding = validateOperation(batch, i, added, notIndexed.get(i));
            if (finding == null) {
                duplicates.add(i);
            } else if (finding instanceof Finding.Adds adds) {
                added.add(adds.entry());
            } else if (finding instanceof Finding.Stands stands) {
                repeatedOperations.add(i);
                sequences.add(stands.sequence());
            }
        }
        if (!duplicates.isEmpty()) {
            throw new DuplicateKeyException(duplicates, duplicateMessage(operations, duplicates));
        }
        if (added.isEmpty() && step == null) {
            return alreadyStored(repeatedOperations, sequences);
        }
        if (!repeatedOperations.isEmpty()) {
            throw partlyStored(repeatedOperations);
        }
        RulesTable.checkValues(batch, systemRules);
        if (step instanceof Operation.Prepare prepare) {
            return parts.prepare(batch, prepare, added);
        }
        if (step instanceof Operation.Decide decide) {
            added.add(PartRules.decision(batch, decide, added));
        }
        int entries = added.size();
        addRequest(batch, added);
        view.checkRoom(added.size());
        checkUnique(added);
        return new Decision.Added(view.accept(batch.authorUtf8(), added), entries);
    }

    /**
     * Finds, with one bulk look-up, the puts whose keys are certainly not in the LSM index, and returns their positions
     * in {@code operations}. The look-up is done only if the batch is large and begins with a put to a write-once
     * table. It covers only the puts to that table. For any other batch the result is empty.
     */
    private BitSet notIndexed(List<Operation> operations) {
        return operations.size() >= LARGE_BATCH
                        && operations.get(0) instanceof Operation.Put put
                        && systemRules.table(put.table()).policy() == TablePolicy.WRITE_ONCE
                ? view.notIndexed(put.table(), operations)
                : new BitSet(0);
    }

    private void checkUnique(List<Planned> added) throws IOException {
        if (systemRules.batchLevel() >= IndexesTable.UNIQUE_LEVEL) {
            if (unique == null) {
                unique = new UniqueRule(view, indexes, now);
            }
            unique.accept(added);
        }
    }

    private void addRequest(Batch batch, List<Planned> added) {
        byte[] requestId = batch.requestId();
        if (requestId == null) {
            return;
        }
        if (timestamp > EntryLeaf.NUMBER_MAX - SystemTables.REQUEST_LIFETIME_MICROS) {
            throw new RefusedException(
                    Reason.INVALID,
                    List.of(),
                    "the block's time " + timestamp + " leaves no room for the 24 hours that a request id lives");
        }
        added.add(Planned.request(
                SystemTables.requestKey(batch.author(), requestId), timestamp + SystemTables.REQUEST_LIFETIME_MICROS));
    }

    private static void checkKeysDistinct(List<Operation> operations) {
        if (operations.size() == 1) {
            return;
        }
        Map<DecisionView.TableKey, Integer> keys = new HashMap<>(2 * operations.size());
        for (int i = 0; i < operations.size(); i++) {
            DecisionView.TableKey key = keyOf(operations.get(i));
            Integer earlier = keys.put(key, i);
            if (earlier != null) {
                throw new RefusedException(
                        Reason.KEY_TWICE,
                        List.of(i),
                        "the key of table '" + key.table() + "' is also written by operation " + earlier
                                + " (counted from 0); a batch may write a key once");
            }
        }
    }

    static DecisionView.TableKey keyOf(Operation operation) {
        if (operation instanceof Operation.Put put) {
            return new DecisionView.TableKey(put.table(), put.key());
        }
        return operation instanceof Operation.Delete delete
                ? new DecisionView.TableKey(delete.table(), delete.key())
                : SystemRules.keyOf(operation);
    }

    /**
     * Validates one operation of a batch. Returns null if it is a put to a write-once key that already has another
     * value.
     *
     * @param number the operation's index in the batch
     * @param added the entries that earlier operations of the batch add
     * @param notIndexed true if the operation's key is known to be absent from the LSM index
     */
    private @Nullable Finding validateOperation(Batch batch, int number, List<Planned> added, boolean notIndexed)
            throws IOException {
        Operation operation = batch.operations().get(number);
        if (operation instanceof Operation.Put put) {
            return validatePut(batch, number, put, notIndexed);
        }
        if (operation instanceof Operation.Delete delete) {
            return validateDelete(batch, number, delete);
        }
        return systemRules.find(operation, number, batch.salt(number), added);
    }

    private @Nullable Finding validatePut(Batch batch, int number, Operation.Put put, boolean notIndexed)
            throws IOException {
        TableInfo table = clientTable(put.table(), number);
        byte[] salt = batch.salt(number);
        if (table.erasable() && salt.length == 0) {
            throw new RefusedException(
                    Reason.TABLE_CHANGED,
                    List.of(number),
                    "table '" + put.table() + "' has become erasable; the put must be proposed again with a salt");
        }
        if (table.policy() == TablePolicy.VERSIONED) {
            if (put.expiresAt() != 0 && put.expiresAt() <= now) {
                throw new RefusedException(
                        Reason.EXPIRED,
                        List.of(number),
                        "the entry would already have expired: it expires at " + put.expiresAt() + ", the time is "
                                + now);
            }
            return new Finding.Adds(Planned.of(put, salt, batch.prepared(number)));
        }
        if (put.expiresAt() != 0) {
            throw new RefusedException(
                    Reason.NOT_VERSIONED,
                    List.of(number),
                    "table '" + put.table()
                            + "' is write-once: its entries cannot expire (only those of a versioned table)");
        }
        DecisionView.CurrentEntry current =
                notIndexed ? view.currentPlanned(put.table(), put.key()) : view.current(put.table(), put.key());
        if (current == null) {
            return new Finding.Adds(Planned.of(put, salt, batch.prepared(number)));
        }
        long erasedBy = view.erasedBy(current);
        if (erasedBy >= 0) {
            throw new RefusedException(
                    Reason.ERASED,
                    List.of(number),
                    "the value of this key was erased (see _erasures, sequence " + erasedBy
                            + "); the key accepts no other");
        }
        return view.valueEquals(current, put.value()) ? new Finding.Stands(current.sequence()) : null;
    }

    private Finding validateDelete(Batch batch, int number, Operation.Delete delete) throws IOException {
        if (clientTable(delete.table(), number).policy() != TablePolicy.VERSIONED) {
            throw new RefusedException(
                    Reason.NOT_VERSIONED,
                    List.of(number),
                    "table '" + delete.table()
                            + "' is write-once: nothing can be deleted from it (only from a versioned table)");
        }
        DecisionView.CurrentEntry current = view.current(delete.table(), delete.key());
        if (current == null || current.hides(now)) {
            throw new RefusedException(
                    Reason.KEY_ABSENT,
                    List.of(number),
                    "table '" + delete.table() + "' does not hold the key that should be deleted");
        }
        return new Finding.Adds(Planned.of(delete, batch.prepared(number)));
    }

    private TableInfo clientTable(TableName table, int number) {
        if (table.isSystem()) {
            throw new RefusedException(
                    Reason.INVALID,
                    List.of(number),
                    "table '" + table + "' is BlockDB's own: names that begin with _ are reserved");
        }
        return systemRules.table(table);
    }

    private Decision alreadyStored(List<Integer> numbers, List<Long> sequences) throws IOException {
        long first = sequences.get(0);
        if (sequences.size() > 1 && !isWholeBatch(view.batchOf(first), sequences)) {
            throw partlyStored(numbers);
        }
        return new Decision.Existing(first, sequences.size());
    }

    /**
     * Returns whether the sequences, in the given order, make up a whole stored batch: either all its entries in user
     * tables, or all its entries except the one for its request id.
     */
    private static boolean isWholeBatch(DecisionView.StoredBatch stored, List<Long> sequences) {
        List<Long> clientEntries = new ArrayList<>();
        List<Long> entries = new ArrayList<>();
        for (int i = 0; i < stored.entries().size(); i++) {
            TableName table = stored.entries().get(i).table();
            if (!table.equals(SystemTables.REQUESTS)) {
                entries.add(stored.firstSequence() + i);
            }
            if (!table.isSystem()) {
                clientEntries.add(stored.firstSequence() + i);
            }
        }
        return sequences.equals(clientEntries) || sequences.equals(entries);
    }

    private static RefusedException partlyStored(List<Integer> numbers) {
        return new RefusedException(
                Reason.PARTLY_STORED,
                numbers,
                "operations " + numbers
                        + " (counted from 0) repeat write-once records that a different batch already stored."
                        + " Remove those operations and send any remaining ones again; nothing was written");
    }

    private static String duplicateMessage(List<Operation> operations, List<Integer> duplicates) {
        return operations.size() == 1
                ? "the key already exists with another value"
                : "the keys of operations " + duplicates + " already exist with other values; nothing was written";
    }
}
