package io.blockdb.db.rules;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.TableName;
import io.blockdb.db.Decider.Finding;
import io.blockdb.db.Operation;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.TableInfo;
import io.blockdb.db.find.SortField;
import io.blockdb.db.find.TimeConversions;
import io.blockdb.db.format.SystemTables;
import io.blockdb.proof.EntryLeaf;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The system table {@code _indexes}, which stores the definitions of secondary indexes, keyed by {@code table/name}.
 */
public final class IndexesTable extends SystemTable {
    /** The lowest feature version that supports secondary indexes. */
    public static final int LEVEL = 3;

    /** The lowest feature version that supports unique indexes. */
    public static final int UNIQUE_LEVEL = 4;

    private static final String ACTIVE = "active";
    private static final String DELETED = "deleted";

    /**
     * A parsed entry of {@code _indexes}, which creates or deletes a secondary index.
     *
     * @param fields the indexed fields, in the syntax of {@link SortField#parse}
     * @param active true if the entry creates the index, false if it deletes it
     */
    public record Entry(TableName table, String name, String fields, boolean unique, boolean active) {}

    /** Returns the lowest feature version that supports an index on the given fields. */
    static int levelOf(String fields, boolean unique) {
        if (TimeConversions.needsLevel(fields)) {
            return TimeConversions.LEVEL;
        }
        return unique ? UNIQUE_LEVEL : LEVEL;
    }

    @Override
    TableName name() {
        return SystemTables.INDEXES;
    }

    /** Parses an entry of {@code _indexes}. */
    public static Entry parse(byte[] key, byte[] value) throws CorruptionException {
        String path = new String(key, StandardCharsets.UTF_8);
        int slash = path.lastIndexOf('/');
        Map<String, String> fields = SystemTables.parse(value);
        String state = fields.get("state");
        try {
            if (slash < 0 || (!ACTIVE.equals(state) && !DELETED.equals(state))) {
                throw new IllegalArgumentException("its key is '" + path + "', its state " + state);
            }
            String written = String.valueOf(fields.get("fields"));
            int count = SortField.parse(written).size();
            assert count > 0;
            return new Entry(
                    TableName.of(path.substring(0, slash)),
                    path.substring(slash + 1),
                    written,
                    "true".equals(fields.get("unique")),
                    ACTIVE.equals(state));
        } catch (IllegalArgumentException e) {
            throw new CorruptionException(
                    SystemTables.INDEXES.toString(), 0, 0, "entry of an index does not parse: " + e.getMessage(), e);
        }
    }

    @Override
    byte @Nullable [] keyOf(Operation operation) {
        if (operation instanceof Operation.CreateIndex create) {
            return key(create.table(), create.name());
        }
        return operation instanceof Operation.DeleteIndex delete ? key(delete.table(), delete.name()) : null;
    }

    private static byte[] key(TableName table, String name) {
        return (table + "/" + name).getBytes(StandardCharsets.UTF_8);
    }

    @Override
    byte @Nullable [] valueOf(SystemOperation op) throws IOException {
        if (op.operation() instanceof Operation.CreateIndex create) {
            return value(create.fields(), create.unique(), ACTIVE);
        }
        Entry current = current(op);
        return current == null ? null : value(current.fields(), current.unique(), DELETED);
    }

    private static byte[] value(String fields, boolean unique, String state) {
        return SystemTables.json(out -> {
            out.writeStringField("fields", fields);
            if (unique) {
                out.writeBooleanField("unique", true);
            }
            out.writeStringField("state", state);
        });
    }

    private static @Nullable Entry current(SystemOperation op) throws IOException {
        byte[] key = op.key().key();
        byte[] value = op.value(SystemTables.INDEXES, key);
        return value == null ? null : parse(key, value);
    }

    @Override
    Finding decide(SystemOperation op) throws IOException {
        Entry current = current(op);
        if (op.operation() instanceof Operation.DeleteIndex delete) {
            if (current == null || !current.active()) {
                throw op.refuse(
                        Reason.NO_SUCH_INDEX, "table '" + delete.table() + "' has no index '" + delete.name() + "'");
            }
            return adds(op);
        }
        Operation.CreateIndex create = (Operation.CreateIndex) op.operation();
        int needed = levelOf(create.fields(), create.unique());
        if (op.rules().batchLevel() < needed) {
            throw op.refuse(
                    Reason.LEVEL_CONFLICT,
                    "the index needs level " + needed + " of the rules, which is "
                            + op.rules().batchLevel());
        }
        if (current != null && current.active()) {
            if (!current.fields().equals(create.fields()) || current.unique() != create.unique()) {
                throw op.refuse(
                        Reason.INDEX_CONFLICT,
                        "index '" + create.name() + "' of table '" + create.table() + "' exists, is "
                                + (current.unique() ? "" : "not ") + "unique and has the fields " + current.fields()
                                + "; delete it first, or choose another name");
            }
            return op.exists();
        }
        checkTable(op, create);
        return adds(op);
    }

    private static void checkTable(SystemOperation op, Operation.CreateIndex create) throws IOException {
        TableInfo table = op.rules().table(create.table());
        if (create.table().isSystem()
                || !(table.declared() || create.table().equals(TableName.DEFAULT) || op.hasEntries(create.table()))) {
            throw op.refuse(
                    Reason.NO_SUCH_TABLE,
                    create.table().isSystem()
                            ? "table '" + create.table() + "' is BlockDB's own"
                            : "there is no table '" + create.table() + "'; create it first");
        }
        if (create.unique() && op.hasEntries(SystemTables.SHARDS)) {
            throw op.refuse(
                    Reason.INVALID,
                    "a cluster with shards has no unique indexes, because no ledger sees all keys;"
                            + " write the value as a key of another table in the same batch");
        }
        if (create.unique() && op.hasEntries(create.table())) {
            throw op.refuse(
                    Reason.INDEX_CONFLICT,
                    "a unique index needs a table that was never written to, and '" + create.table()
                            + "' has entries; create a new table with the index, and import the entries there");
        }
    }

    private Finding adds(SystemOperation op) throws IOException {
        byte[] value = valueOf(op);
        if (value == null) {
            throw new IllegalStateException("an index that exists has no entry");
        }
        return op.adds(value);
    }

    @Override
    public @Nullable String check(EntryLeaf leaf, byte @Nullable [] value, long sequence, SystemTableHistory history)
            throws IOException {
        Entry entry = value == null ? null : parse(leaf.key(), value);
        if (entry != null && entry.table().isSystem()) {
            return "_indexes has an entry for '" + entry.table() + "', which is BlockDB's own";
        }
        if (entry != null && entry.unique() && entry.active() && history.used.contains(entry.table())) {
            return "unique index '" + entry.name() + "' is declared for table '" + entry.table()
                    + "', which has entries";
        }
        int needed = entry == null ? LEVEL : levelOf(entry.fields(), entry.unique());
        return history.level < needed && history.isWhole
                ? "an index needs level " + needed + " of the rules, found " + history.level
                : null;
    }
}
