package io.blockdb.db.rules;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.TableName;
import io.blockdb.db.Decider.Finding;
import io.blockdb.db.Operation;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.TableInfo;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.format.SystemTables;
import io.blockdb.proof.EntryLeaf;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The system table {@code _tables}, which stores the definition of each created table, keyed by name. A table's policy
 * (write-once or versioned) never changes. A table that had entries before it was created stays write-once, and so does
 * {@code default}.
 */
public final class TablesTable extends SystemTable {
    @Override
    TableName name() {
        return SystemTables.TABLES;
    }

    public static TableInfo parse(byte[] key, byte[] value) throws CorruptionException {
        try {
            Map<String, String> fields = SystemTables.parse(value);
            return new TableInfo(
                    TableName.of(new String(key, StandardCharsets.UTF_8)),
                    TablePolicy.parse(String.valueOf(fields.get("policy"))),
                    "true".equals(fields.get("erasable")),
                    true);
        } catch (IllegalArgumentException e) {
            throw new CorruptionException(
                    SystemTables.TABLES.toString(), 0, 0, "entry of a table does not parse: " + e.getMessage(), e);
        }
    }

    @Override
    byte @Nullable [] keyOf(Operation operation) {
        TableName table = operation instanceof Operation.CreateTable create
                ? create.table()
                : operation instanceof Operation.AlterTable alter ? alter.table() : null;
        return table == null ? null : table.toString().getBytes(StandardCharsets.UTF_8);
    }

    @Override
    byte[] valueOf(SystemOperation op) {
        if (op.operation() instanceof Operation.CreateTable create) {
            return value(create.policy(), create.erasable());
        }
        Operation.AlterTable alter = (Operation.AlterTable) op.operation();
        return value(op.rules().table(alter.table()).policy(), alter.erasable());
    }

    public static byte[] value(TablePolicy policy, boolean erasable) {
        return SystemTables.json(out -> {
            out.writeStringField("policy", policy.toString());
            out.writeBooleanField("erasable", erasable);
        });
    }

    @Override
    Finding decide(SystemOperation op) throws IOException {
        return op.operation() instanceof Operation.CreateTable create
                ? create(op, create)
                : alter(op, (Operation.AlterTable) op.operation());
    }

    private Finding create(SystemOperation op, Operation.CreateTable create) throws IOException {
        TableName name = create.table();
        if (name.isSystem()) {
            throw op.refuse(
                    Reason.INVALID,
                    "table '" + name + "': names that begin with _ are reserved for BlockDB's own tables");
        }
        TableInfo info = op.rules().table(name);
        if (info.declared()) {
            if (info.policy() != create.policy()) {
                throw op.refuse(
                        Reason.TABLE_CONFLICT,
                        "table '" + name + "' exists and is " + info.policy()
                                + "; the policy of a table never changes");
            }
            if (info.erasable() != create.erasable()) {
                throw op.refuse(
                        Reason.TABLE_CONFLICT,
                        "table '" + name + "' exists and is " + (info.erasable() ? "" : "not ")
                                + "erasable; alter it to change that");
            }
            return op.exists();
        }
        boolean inUse = name.equals(TableName.DEFAULT) || op.hasEntries(name);
        if (inUse && create.policy() != TablePolicy.WRITE_ONCE) {
            throw op.refuse(
                    Reason.TABLE_CONFLICT,
                    "table '" + name + "' "
                            + (name.equals(TableName.DEFAULT) ? "is" : "was written to before it was created, so it is")
                            + " write-once and stays so");
        }
        op.rules().declare(new TableInfo(name, create.policy(), create.erasable(), true));
        return op.adds(valueOf(op));
    }

    private Finding alter(SystemOperation op, Operation.AlterTable alter) throws IOException {
        TableName name = alter.table();
        TableInfo info = op.rules().table(name);
        op.requireTable(name);
        if (!alter.erasable() && !RetentionTable.of(op, name).eraseAfter().isZero()) {
            throw op.refuse(
                    Reason.RETENTION_CONFLICT,
                    "table '" + name
                            + "' has an erase-after period, so it must stay erasable; switch that period off first");
        }
        if (info.declared() && info.erasable() == alter.erasable()) {
            return op.exists();
        }
        byte[] value = valueOf(op);
        op.rules().declare(new TableInfo(name, info.policy(), alter.erasable(), true));
        return op.adds(value);
    }

    @Override
    @Nullable
    public String check(EntryLeaf leaf, byte @Nullable [] value, long sequence, SystemTableHistory history)
            throws IOException {
        if (value == null) {
            return null;
        }
        TableInfo info = parse(leaf.key(), value);
        if (info.name().isSystem()) {
            return "_tables has an entry for '" + info.name() + "', which is BlockDB's own";
        }
        TableInfo before = history.catalog.of(info.name());
        boolean inUse = info.name().equals(TableName.DEFAULT) || history.used.contains(info.name());
        history.catalog.put(info);
        return history.isWhole && (before.declared() || inUse) && before.policy() != info.policy()
                ? "the policy of table '" + info.name() + "' never changes: expected " + before.policy() + ", found "
                        + info.policy()
                : null;
    }
}
