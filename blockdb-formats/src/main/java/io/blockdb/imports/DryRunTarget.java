package io.blockdb.imports;

import io.blockdb.base.TableName;
import io.blockdb.db.IndexInfo;
import io.blockdb.db.KeyRange;
import io.blockdb.db.RefusedException;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.Revision;
import io.blockdb.db.TableInfo;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.TableRules;
import io.blockdb.db.find.ValueRule;
import io.blockdb.imports.rows.OperationLine;
import io.blockdb.imports.rows.TableLine;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.ScanCursor;
import io.blockdb.service.StoreScan;
import io.blockdb.text.Text;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The {@link ImportTarget} of a dry run, which never writes. It predicts how the database would respond to each batch,
 * from the stored data and from the writes simulated so far. {@code ImportDryRunTest} compares the predictions with the
 * results of the storage engine.
 *
 * <p>Each key is summarised by one number, its <i>state</i>. The state is {@link #ABSENT}, an odd hash of the key's
 * value and expiry time, or an even number that identifies the erasure of the value.
 */
public final class DryRunTarget implements ImportTarget {
    private static final long ABSENT = 2;

    /**
     * The base of the states that stand for erased values. Such a state is this constant plus twice the sequence number
     * of the erasure entry.
     */
    private static final long ERASED = 4;

    private static final Pattern ARRAY = Pattern.compile("\"\\s*:\\s*\\[");

    /**
     * The reason why the storage engine would reject an operation. The message is empty if {@link Importer} composes
     * its own.
     */
    private record Refusal(Reason reason, String message) {
        /**
         * Returns the precedence of this rejection. If several operations of a batch are invalid, the storage engine
         * reports the rejection with the highest rank, and in a tie the earliest.
         */
        int rank() {
            return switch (reason) {
                case RULE_VIOLATED -> 0;
                case PARTLY_STORED -> 1;
                case DUPLICATE_KEY -> 2;
                case NO_SUCH_TABLE -> 4;
                default -> 3;
            };
        }
    }

    private final @Nullable ImportDatabase db;
    private final ImportedRange written;
    private final KeyHashTable keys;
    private final Map<TableName, TableInfo> tables = new HashMap<>();
    private final Map<TableName, ValueRule> rules = new HashMap<>();
    private final DryRunUniqueIndexes uniqueIndexes;
    /** The tables whose stored records have been loaded into the simulated unique indexes. */
    private final Set<TableName> loadedTables = new HashSet<>();

    private final Set<TableName> unreadable = new HashSet<>();
    private final Set<String> gaps = new LinkedHashSet<>();

    /**
     * The tables that existed when the dry run began; null if there is no database, or if the user lacks permission to
     * list its tables.
     */
    private @Nullable Set<TableName> existing;

    /**
     * The tables in which at least one key has been looked up. Even a dry run that predicts only failures looks up one
     * key of each existing table, to find out whether the user may read the table.
     */
    private final Set<TableName> probed = new HashSet<>();

    private final boolean failuresOnly;
    private boolean implicitTables = true;
    private boolean overflowReported;
    private long replacing;

    /**
     * Creates a target that predicts every outcome, and tracks keys only on the heap.
     *
     * @param db null if there is no database yet
     * @param written the entries that the import wrote before it was interrupted; an empty range for a new import
     * @param heapBytesMax the heap budget for tracking keys, in bytes
     */
    public DryRunTarget(@Nullable ImportDatabase db, ImportedRange written, long heapBytesMax) throws IOException {
        this(db, written, heapBytesMax, null, false);
    }

    /**
     * Creates a target that can track keys beyond its heap budget, and can be limited to predicting failures.
     *
     * @param spill stores the keys that exceed the heap budget; if null, those keys are not tracked
     * @param failuresOnly whether to predict only the failures that are certain. If so, lookups that cannot reveal a
     *     failure are skipped, an operation counts as accepted if the user's permissions hide its outcome, and
     *     {@link #replacing()} may be too low
     */
    public DryRunTarget(
            @Nullable ImportDatabase db,
            ImportedRange written,
            long heapBytesMax,
            @Nullable SpillStorage spill,
            boolean failuresOnly)
            throws IOException {
        this.failuresOnly = failuresOnly;
        this.db = db;
        this.written = written;
        this.keys = new KeyHashTable(heapBytesMax, spill);
        List<IndexInfo> indexes = List.of();
        if (db != null) {
            try {
                db.tables().forEach(table -> tables.put(table.name(), table));
                existing = Set.copyOf(tables.keySet());
                TableRules required = db.now().rules();
                required.conditions().forEach((table, condition) -> rules.put(table, new ValueRule(table, condition)));
                implicitTables = required.implicitTables();
                indexes = db.indexes();
            } catch (IOException | RuntimeException e) {
                if (ErrorCode.of(e) != ErrorCode.FORBIDDEN) {
                    throw e;
                }
                gaps.add("the policies and unique indexes of tables, because you may not list them");
            }
        }
        this.uniqueIndexes = new DryRunUniqueIndexes(indexes, keys);
    }

    /** Returns the number of keys already in the database that the import would give a new revision. */
    public long replacing() {
        return replacing;
    }

    /** Returns whether the dry run ran out of space for tracking keys, and so may have missed duplicates. */
    public boolean overflowed() {
        return keys.overflowed();
    }

    /**
     * Returns one message for each check that the dry run could not perform. Each says what was left unchecked, and
     * most say why.
     */
    public List<String> gaps() {
        return List.copyOf(gaps);
    }

    @Override
    public boolean create(TableLine line) {
        TableName name = line.table();
        TableInfo table = tables.get(name);
        if (table != null && table.declared()) {
            if (table.policy() != line.policy()) {
                throw conflict(name, "exists and is " + table.policy() + "; the policy of a table never changes");
            }
            if (table.erasable() != line.erasable()) {
                throw conflict(
                        name,
                        "exists and is " + (table.erasable() ? "" : "not ") + "erasable; alter it to change that");
            }
            return false;
        }
        boolean isDefault = name.equals(TableName.DEFAULT);
        if ((isDefault || table != null) && line.policy() != TablePolicy.WRITE_ONCE) {
            throw conflict(
                    name,
                    (isDefault ? "is" : "was written to before it was created, so it is") + " write-once and stays so");
        }
        tables.put(name, new TableInfo(name, line.policy(), line.erasable(), true));
        return true;
    }

    private static RefusedException conflict(TableName table, String what) {
        return new RefusedException(Reason.TABLE_CONFLICT, List.of(), "table '" + table + "' " + what);
    }

    @Override
    public boolean isVersioned(TableName name) {
        TableInfo table = tables.get(name);
        if (failuresOnly && db != null && existing == null && (table == null || !table.declared())) {
            return !name.equals(TableName.DEFAULT);
        }
        return table != null && table.policy() == TablePolicy.VERSIONED;
    }

    @Override
    public List<Integer> unchanged(List<OperationLine> operations) throws IOException {
        long[] states = states(operations, operation -> true);
        return indexesWhere(
                operations, i -> isVersioned(operations.get(i).table()) && states[i] == stateAfter(operations.get(i)));
    }

    @Override
    public List<Boolean> write(ImportBatch batch) throws IOException {
        List<OperationLine> operations = batch.operations();
        long[] states = states(operations, operation -> !failuresOnly || mayFailOnStoredKey(operation));
        List<@Nullable Refusal> refusals = new ArrayList<>();
        Refusal first = null;
        for (int i = 0; i < states.length; i++) {
            Refusal refusal = refusal(operations.get(i), states[i]);
            refusals.add(refusal);
            if (refusal != null && (first == null || refusal.rank() > first.rank())) {
                first = refusal;
            }
        }
        if (first != null) {
            Refusal named = first;
            throw new RefusedException(
                    named.reason, indexesWhere(operations, i -> named.equals(refusals.get(i))), named.message);
        }
        checkUnique(operations);
        replacing += indexesWhere(
                        operations,
                        i -> states[i] != ABSENT && keys.get(DuplicateLineDetector.hashOfKey(operations.get(i))) == 0)
                .size();
        operations.forEach(this::remember);
        return List.of();
    }

    private boolean mayFailOnStoredKey(OperationLine operation) {
        TableName table = operation.table();
        if (existing != null && !existing.contains(table) && !uniqueIndexes.covers(table)) {
            return false;
        }
        return probed.add(table) || operation.delete() || !isVersioned(table);
    }

    /**
     * Returns whether it is unknown if the operation's key exists: the user may not read the table, and the dry run has
     * not written the key.
     */
    private boolean isHidden(OperationLine operation) {
        return unreadable.contains(operation.table()) && keys.get(DuplicateLineDetector.hashOfKey(operation)) == 0;
    }

    /**
     * Returns why the storage engine would reject the operation, given the state of its key, or null if the engine
     * would add an entry.
     */
    private @Nullable Refusal refusal(OperationLine operation, long state) {
        TableName name = operation.table();
        TableInfo table = tables.get(name);
        if (!implicitTables && !name.equals(TableName.DEFAULT) && (table == null || !table.declared())) {
            return new Refusal(
                    Reason.NO_SUCH_TABLE,
                    String.valueOf(TableRules.notCreated(name, List.of()).getMessage()));
        }
        Refusal ofKey = refusalOfKey(operation, state);
        ValueRule rule = rules.get(name);
        String violation =
                ofKey != null || rule == null || operation.delete() ? null : rule.violation(operation.value());
        return violation == null ? ofKey : new Refusal(Reason.RULE_VIOLATED, violation);
    }

    private @Nullable Refusal refusalOfKey(OperationLine operation, long state) {
        if (isVersioned(operation.table())) {
            return operation.delete() && state == ABSENT && !(failuresOnly && isHidden(operation))
                    ? new Refusal(Reason.KEY_ABSENT, "")
                    : null;
        }
        if (operation.delete() || operation.expiresAt() != 0) {
            return new Refusal(
                    Reason.NOT_VERSIONED,
                    "table '" + operation.table() + "' is write-once: "
                            + (operation.delete()
                                    ? "nothing can be deleted from it (only from a versioned table)"
                                    : "its entries cannot expire (only those of a versioned table)"));
        }
        if (state == ABSENT) {
            return null;
        }
        if (state % 2 == 0) {
            return new Refusal(
                    Reason.ERASED,
                    "the value of this key was erased (see _erasures, sequence " + (state - ERASED) / 2
                            + "); the key accepts no other");
        }
        return new Refusal(state == stateAfter(operation) ? Reason.PARTLY_STORED : Reason.DUPLICATE_KEY, "");
    }

    private void checkUnique(List<OperationLine> operations) throws IOException {
        for (OperationLine operation : operations) {
            if (uniqueIndexes.covers(operation.table())) {
                loadUniqueIndexes(operation.table());
                if (ARRAY.matcher(new String(operation.value(), StandardCharsets.UTF_8))
                        .find()) {
                    gaps.add("arrays in the unique indexes of table '" + operation.table() + "'");
                }
            }
        }
        List<@Nullable IndexInfo> violatedIndexes = uniqueIndexes.check(operations);
        for (int i = 0; i < violatedIndexes.size(); i++) {
            IndexInfo index = violatedIndexes.get(i);
            if (index != null) {
                throw new RefusedException(
                        Reason.DUPLICATE_VALUE,
                        indexesWhere(operations, each -> violatedIndexes.get(each) != null),
                        "key '%s' has the same %s as another key, which unique index '%s' of table '%s' forbids"
                                .formatted(
                                        Text.shown(operations.get(i).key()),
                                        index.fields(),
                                        index.name(),
                                        index.table()));
            }
        }
    }

    private void loadUniqueIndexes(TableName table) throws IOException {
        if (db != null && !unreadable.contains(table) && loadedTables.add(table)) {
            try (ScanCursor entries = db.now().scan(StoreScan.of(table, KeyRange.all(), EntryDetail.VALUE))) {
                while (!keys.overflowed() && entries.next()) {
                    uniqueIndexes.remember(
                            table, entries.key(), entries.entry().revision().value());
                }
            }
        }
    }

    private static List<Integer> indexesWhere(List<OperationLine> operations, IntPredicate wanted) {
        return IntStream.range(0, operations.size()).filter(wanted).boxed().toList();
    }

    private void remember(OperationLine operation) {
        TableName table = operation.table();
        tables.computeIfAbsent(table, name -> new TableInfo(name, TablePolicy.WRITE_ONCE, false, false));
        uniqueIndexes.remember(table, operation.key(), operation.delete() ? null : operation.value());
        keys.put(DuplicateLineDetector.hashOfKey(operation), stateAfter(operation));
        if (keys.overflowed() && !overflowReported) {
            overflowReported = true;
            gaps.add("whether the keys and unique values from line " + operation.line()
                    + " on are repeated, because that needs more memory (BLOCKDB_JAVA_OPTS=-Xmx...)");
        }
    }

    @Override
    public List<Boolean> wrote(List<OperationLine> stored) throws IOException {
        List<Boolean> own =
                new ArrayList<>(db == null ? Collections.nCopies(stored.size(), false) : written.contains(db, stored));
        for (int i = 0; i < stored.size(); i++) {
            own.set(i, own.get(i) || keys.get(DuplicateLineDetector.hashOfKey(stored.get(i))) != 0);
        }
        return own;
    }

    /**
     * Returns, for each operation, the state (absent, value hash or erased) that its key has before the operation. A
     * key that the dry run has not written is read from the database if {@code lookUp} accepts the operation, and
     * otherwise counts as absent.
     */
    private long[] states(List<OperationLine> operations, Predicate<OperationLine> lookUp) throws IOException {
        long[] states = new long[operations.size()];
        Map<TableName, List<Integer>> unknown = new HashMap<>();
        for (int i = 0; i < states.length; i++) {
            states[i] = keys.get(DuplicateLineDetector.hashOfKey(operations.get(i)));
            if (states[i] == 0 && !lookUp.test(operations.get(i))) {
                states[i] = ABSENT;
            } else if (states[i] == 0) {
                unknown.computeIfAbsent(operations.get(i).table(), table -> new ArrayList<>())
                        .add(i);
            }
        }
        for (Map.Entry<TableName, List<Integer>> table : unknown.entrySet()) {
            List<Integer> numbers = table.getValue();
            List<Long> stored = storedStates(
                    table.getKey(), numbers.stream().map(operations::get).toList());
            for (int i = 0; i < numbers.size(); i++) {
                states[numbers.get(i)] = stored.get(i);
            }
        }
        return states;
    }

    private List<Long> storedStates(TableName table, List<OperationLine> operations) throws IOException {
        if (db != null && !unreadable.contains(table)) {
            try {
                return NewestRevisions.of(db.now(), operations, (operation, found) -> state(found));
            } catch (IOException | RuntimeException e) {
                if (ErrorCode.of(e) != ErrorCode.FORBIDDEN) {
                    throw e;
                }
                unreadable.add(table);
                gaps.add("the keys that table '" + table + "' already has, because you may not read it");
            }
        }
        return Collections.nCopies(operations.size(), ABSENT);
    }

    private static long state(@Nullable Revision stored) {
        if (stored == null) {
            return ABSENT;
        }
        byte[] value = stored.value();
        return value == null ? ERASED + 2 * Math.max(0, stored.erasureSequence()) : state(value, stored.expiresAt());
    }

    /** Returns the state (absent or value hash) that the operation leaves its key in. */
    private static long stateAfter(OperationLine operation) {
        return operation.delete() ? ABSENT : state(operation.value(), operation.expiresAt());
    }

    private static long state(byte[] value, long expiresAt) {
        return DuplicateLineDetector.hash(expiresAt, value) << 1 | 1;
    }
}
