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
 * The target of a dry run. It answers as the database would, from what the database holds and from what the import
 * would have written so far. It only reads. {@code ImportDryRunTest} compares its answers with those of the engine.
 *
 * <p>The <i>state</i> of a key is {@link #ABSENT}, an odd hash of its value and expiry, or an even number that tells
 * which entry erased its value.
 */
public final class DryRunTarget implements ImportTarget {
    private static final long ABSENT = 2;

    /** The state of an erased value is this plus twice the sequence of the erasure. */
    private static final long ERASED = 4;

    private static final Pattern ARRAY = Pattern.compile("\"\\s*:\\s*\\[");

    /** Why the engine would refuse an operation. The message is empty if the import words it itself. */
    private record Refusal(Reason reason, String message) {
        /** Of several refusals, the engine names the first one with the highest rank. */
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
    private final DryRunUniqueIndexes claims;
    /** The tables whose stored values are in {@link #claims}. */
    private final Set<TableName> claimsRead = new HashSet<>();

    private final Set<TableName> unreadable = new HashSet<>();
    private final Set<String> gaps = new LinkedHashSet<>();

    /** The tables that existed at the start; null if the user may not list them. */
    private @Nullable Set<TableName> existing;

    /** The tables in which keys were looked up, which shows whether the user may read them. */
    private final Set<TableName> probed = new HashSet<>();

    private final boolean failuresOnly;
    private boolean implicitTables = true;
    private boolean full;
    private long replacing;

    /**
     * @param db null if there is no database yet
     * @param written the entries that this run of the import wrote before it was interrupted
     * @param memory the most bytes for remembering keys
     */
    public DryRunTarget(@Nullable ImportDatabase db, ImportedRange written, long memory) throws IOException {
        this(db, written, memory, null, false);
    }

    /**
     * @param spill takes the keys that do not fit into the memory; null if there is none
     * @param failuresOnly whether only certain failures matter. Then lookups that cannot reveal one are skipped, an
     *     operation is accepted if the user's permissions hide its outcome, and {@link #replacing} is incomplete
     */
    public DryRunTarget(
            @Nullable ImportDatabase db,
            ImportedRange written,
            long memory,
            @Nullable SpillStorage spill,
            boolean failuresOnly)
            throws IOException {
        this.failuresOnly = failuresOnly;
        this.db = db;
        this.written = written;
        this.keys = new KeyHashTable(memory, spill);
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
        this.claims = new DryRunUniqueIndexes(indexes, keys);
    }

    /** How many keys that the database already has would get a new revision. */
    public long replacing() {
        return replacing;
    }

    /** Whether there was no room to remember all keys, so that repeated ones may have been missed. */
    public boolean overflowed() {
        return keys.overflowed();
    }

    /** What could not be checked, and why. */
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
        return numbers(
                operations, i -> isVersioned(operations.get(i).table()) && states[i] == after(operations.get(i)));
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
                    named.reason, numbers(operations, i -> named.equals(refusals.get(i))), named.message);
        }
        checkUnique(operations);
        replacing += numbers(
                        operations,
                        i -> states[i] != ABSENT && keys.get(DuplicateLineDetector.hashOfKey(operations.get(i))) == 0)
                .size();
        operations.forEach(this::remember);
        return List.of();
    }

    private boolean mayFailOnStoredKey(OperationLine operation) {
        TableName table = operation.table();
        if (existing != null && !existing.contains(table) && !claims.covers(table)) {
            return false;
        }
        return probed.add(table) || operation.delete() || !isVersioned(table);
    }

    /** Whether a key that seems absent may exist in a table that the user may not read. */
    private boolean isHidden(OperationLine operation) {
        return unreadable.contains(operation.table()) && keys.get(DuplicateLineDetector.hashOfKey(operation)) == 0;
    }

    /** Null if the operation would add an entry. */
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
        return new Refusal(state == after(operation) ? Reason.PARTLY_STORED : Reason.DUPLICATE_KEY, "");
    }

    private void checkUnique(List<OperationLine> operations) throws IOException {
        for (OperationLine operation : operations) {
            if (claims.covers(operation.table())) {
                readClaims(operation.table());
                if (ARRAY.matcher(new String(operation.value(), StandardCharsets.UTF_8))
                        .find()) {
                    gaps.add("arrays in the unique indexes of table '" + operation.table() + "'");
                }
            }
        }
        List<@Nullable IndexInfo> refusing = claims.check(operations);
        for (int i = 0; i < refusing.size(); i++) {
            IndexInfo index = refusing.get(i);
            if (index != null) {
                throw new RefusedException(
                        Reason.DUPLICATE_VALUE,
                        numbers(operations, each -> refusing.get(each) != null),
                        "key '%s' has the same %s as another key, which unique index '%s' of table '%s' forbids"
                                .formatted(
                                        Text.shown(operations.get(i).key()),
                                        index.fields(),
                                        index.name(),
                                        index.table()));
            }
        }
    }

    private void readClaims(TableName table) throws IOException {
        if (db != null && !unreadable.contains(table) && claimsRead.add(table)) {
            try (ScanCursor entries = db.now().scan(StoreScan.of(table, KeyRange.all(), EntryDetail.VALUE))) {
                while (!keys.overflowed() && entries.next()) {
                    claims.remember(
                            table, entries.key(), entries.entry().revision().value());
                }
            }
        }
    }

    private static List<Integer> numbers(List<OperationLine> operations, IntPredicate wanted) {
        return IntStream.range(0, operations.size()).filter(wanted).boxed().toList();
    }

    private void remember(OperationLine operation) {
        TableName table = operation.table();
        tables.computeIfAbsent(table, name -> new TableInfo(name, TablePolicy.WRITE_ONCE, false, false));
        claims.remember(table, operation.key(), operation.delete() ? null : operation.value());
        keys.put(DuplicateLineDetector.hashOfKey(operation), after(operation));
        if (keys.overflowed() && !full) {
            full = true;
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

    /** The state of each operation's key before it. A stored key that is not looked up counts as absent. */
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
            List<Long> stored =
                    stored(table.getKey(), numbers.stream().map(operations::get).toList());
            for (int i = 0; i < numbers.size(); i++) {
                states[numbers.get(i)] = stored.get(i);
            }
        }
        return states;
    }

    private List<Long> stored(TableName table, List<OperationLine> operations) throws IOException {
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

    private static long after(OperationLine operation) {
        return operation.delete() ? ABSENT : state(operation.value(), operation.expiresAt());
    }

    private static long state(byte[] value, long expiresAt) {
        return DuplicateLineDetector.hash(expiresAt, value) << 1 | 1;
    }
}
