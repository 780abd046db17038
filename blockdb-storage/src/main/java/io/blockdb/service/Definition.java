package io.blockdb.service;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.TableName;
import io.blockdb.db.Cursor;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Operation;
import io.blockdb.db.RetentionRule;
import io.blockdb.db.Snapshot;
import io.blockdb.db.TableInfo;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.rules.ClientWrites;
import io.blockdb.db.rules.HoldsTable;
import io.blockdb.db.rules.IndexesTable;
import io.blockdb.db.rules.RetentionTable;
import io.blockdb.db.rules.RulesTable;
import io.blockdb.db.rules.StateTable;
import io.blockdb.db.rules.TablesTable;
import java.io.IOException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One table, index, rule or hold, as a ledger has it. All shards of a database must have the same definitions.
 *
 * @param id which one it is
 * @param setting the operation that puts it in force; null if it was never set, or was switched off, released or
 *     deleted
 */
public record Definition(Id id, @Nullable Operation setting) {
    /** Ends the id of a transaction with which the members copy a definition by themselves. */
    public static final String COPY_SUFFIX = ClientWrites.DEFINITION_COPY_SUFFIX;

    private static final Id IMPLICIT = new Id(Kind.RULE, new String(RulesTable.IMPLICIT, UTF_8));

    /**
     * The kinds, in the order in which a ledger should get them: a table first, and holds before a rule that erases.
     */
    public enum Kind {
        /** The policy of a table, and whether it is erasable. */
        TABLE,
        /** A legal hold. */
        HOLD,
        /** The periods of a table. */
        RETENTION,
        /** What a table requires of its values, or whether implicit tables are off. */
        RULE,
        /** An index of fields. */
        INDEX,
        /** Whether a table is proved. */
        PROVED;

        /** The system table of this kind. */
        public TableName table() {
            return switch (this) {
                case TABLE -> SystemTables.TABLES;
                case HOLD -> SystemTables.HOLDS;
                case RETENTION -> SystemTables.RETENTION;
                case RULE -> SystemTables.RULES;
                case INDEX -> SystemTables.INDEXES;
                case PROVED -> SystemTables.STATE;
            };
        }
    }

    /**
     * Names a definition.
     *
     * @param kind its kind
     * @param name its key in the system table of that kind
     */
    public record Id(Kind kind, String name) implements Comparable<Id> {
        /** The definition that a command changes. */
        public static Id of(Operation command) {
            if (command instanceof Operation.PlaceHold hold) {
                return new Id(Kind.HOLD, hold.name());
            }
            if (command instanceof Operation.ReleaseHold release) {
                return new Id(Kind.HOLD, release.name());
            }
            if (command instanceof Operation.CreateIndex index) {
                return new Id(Kind.INDEX, index.table() + "/" + index.name());
            }
            if (command instanceof Operation.DeleteIndex index) {
                return new Id(Kind.INDEX, index.table() + "/" + index.name());
            }
            if (command instanceof Operation.SetRetention set) {
                return new Id(Kind.RETENTION, set.table().toString());
            }
            if (command instanceof Operation.SetRule set) {
                return new Id(Kind.RULE, set.table().toString());
            }
            if (command instanceof Operation.SetProved set) {
                return new Id(Kind.PROVED, set.table().toString());
            }
            return command instanceof Operation.SetImplicitTables
                    ? IMPLICIT
                    : new Id(
                            Kind.TABLE, Objects.requireNonNull(tableOf(command)).toString());
        }

        /** Its key in the system table. */
        public byte[] key() {
            return name.getBytes(UTF_8);
        }

        /** Whether it is the switch for implicit tables, which belongs to no table. */
        public boolean isImplicitTables() {
            return equals(IMPLICIT);
        }

        @Override
        public int compareTo(Id other) {
            return kind == other.kind ? name.compareTo(other.name) : kind.compareTo(other.kind);
        }
    }

    /** Parses the value of an entry. Null stands for no entry. */
    public static Definition parse(Id id, byte @Nullable [] value) throws CorruptionException {
        return new Definition(id, value == null ? null : inForce(commandOf(id, value)));
    }

    /** The definitions of a kind that are in force in a snapshot. */
    public static Map<Id, Definition> all(Kind kind, Snapshot snapshot) throws IOException {
        Map<Id, Definition> all = new HashMap<>();
        try (Cursor cursor = snapshot.cursor(kind.table(), KeyRange.all())) {
            while (cursor.next()) {
                Definition each = parse(new Id(kind, new String(cursor.key(), UTF_8)), cursor.value());
                if (each.setting != null) {
                    all.put(each.id, each);
                }
            }
        }
        return all;
    }

    private static @Nullable Operation commandOf(Id id, byte[] value) throws CorruptionException {
        return switch (id.kind) {
            case TABLE -> {
                TableInfo table = TablesTable.parse(id.key(), value);
                yield new Operation.CreateTable(table.name(), table.policy(), table.erasable());
            }
            case HOLD -> {
                HoldsTable.Entry hold = HoldsTable.parse(id.key(), value);
                yield hold.active()
                        ? new Operation.PlaceHold(id.name, hold.table(), hold.prefix(), hold.reason())
                        : null;
            }
            case RETENTION -> setting(TableName.of(id.name), RetentionTable.parse(value));
            case RULE ->
                id.isImplicitTables()
                        ? new Operation.SetImplicitTables(RulesTable.allowsImplicit(value))
                        : new Operation.SetRule(TableName.of(id.name), RulesTable.condition(value));
            case INDEX -> {
                IndexesTable.Entry index = IndexesTable.parse(id.key(), value);
                yield index.active()
                        ? new Operation.CreateIndex(index.table(), index.name(), index.fields(), index.unique())
                        : null;
            }
            case PROVED ->
                new Operation.SetProved(
                        TableName.of(id.name), StateTable.parse(value).proved());
        };
    }

    private static Operation setting(TableName table, RetentionRule rule) {
        return Operation.SetRetention.of(table, rule.keep(), rule.eraseAfter());
    }

    /** The command itself, or null if it leaves nothing in force. */
    private static @Nullable Operation inForce(@Nullable Operation command) {
        boolean off = command instanceof Operation.ReleaseHold
                || command instanceof Operation.DeleteIndex
                || (command instanceof Operation.SetRetention set && set.keep() == 0 && set.eraseAfter() == 0)
                || (command instanceof Operation.SetRule rule
                        && rule.condition().isEmpty())
                || (command instanceof Operation.SetImplicitTables implicit && implicit.allowed())
                || (command instanceof Operation.SetProved proofs && !proofs.proved());
        return off ? null : command;
    }

    /** The table that a command names, or null. */
    public static @Nullable TableName tableOf(@Nullable Operation command) {
        if (command instanceof Operation.CreateTable create) {
            return create.table();
        }
        if (command instanceof Operation.AlterTable alter) {
            return alter.table();
        }
        if (command instanceof Operation.SetProved set) {
            return set.table();
        }
        if (command instanceof Operation.SetRule set) {
            return set.table();
        }
        if (command instanceof Operation.SetRetention set) {
            return set.table();
        }
        if (command instanceof Operation.PlaceHold hold) {
            return hold.table();
        }
        if (command instanceof Operation.DeleteIndex index) {
            return index.table();
        }
        return command instanceof Operation.CreateIndex index ? index.table() : null;
    }

    /** The periods that it sets. Other kinds set none. */
    public RetentionRule retention() {
        return setting instanceof Operation.SetRetention set ? set.appliedTo(RetentionRule.NONE) : RetentionRule.NONE;
    }

    /** Whether it is what a command for this definition asks for. */
    public boolean fulfils(Operation command) {
        if (command instanceof Operation.AlterTable alter) {
            return setting instanceof Operation.CreateTable table && table.erasable() == alter.erasable();
        }
        if (command instanceof Operation.SetRetention set) {
            return stays(retention().keep().toSeconds(), set.keep())
                    && stays(retention().eraseAfter().toSeconds(), set.eraseAfter());
        }
        return isSameAs(new Definition(id, inForce(command)));
    }

    private static boolean stays(long period, long asked) {
        return asked == Operation.SetRetention.UNCHANGED || asked == period;
    }

    /** Whether two ledgers have exactly the same. */
    public boolean isSameAs(Definition other) {
        if (setting instanceof Operation.PlaceHold one && other.setting instanceof Operation.PlaceHold two) {
            return one.table().equals(two.table())
                    && Arrays.equals(one.prefix(), two.prefix())
                    && one.reason().equals(two.reason());
        }
        return Objects.equals(setting, other.setting);
    }

    /** As {@link #isSameAs}, apart from the policy of a table, which nothing can change. */
    public boolean agreesWith(Definition other) {
        return setting instanceof Operation.CreateTable one && other.setting instanceof Operation.CreateTable two
                ? one.erasable() == two.erasable()
                : isSameAs(other);
    }

    /** The next command on the way to another state. A hold or an index must go before its name is used again. */
    public Operation stepTo(Definition goal) {
        if (setting instanceof Operation.PlaceHold) {
            return new Operation.ReleaseHold(id.name, "another shard has released it");
        }
        if (setting instanceof Operation.CreateIndex index) {
            return new Operation.DeleteIndex(index.table(), index.name());
        }
        if (setting != null && goal.setting instanceof Operation.CreateTable table) {
            return new Operation.AlterTable(table.table(), table.erasable());
        }
        if (goal.setting != null) {
            return goal.setting;
        }
        return switch (id.kind) {
            case RETENTION -> setting(TableName.of(id.name), RetentionRule.NONE);
            case PROVED -> new Operation.SetProved(TableName.of(id.name), false);
            case RULE ->
                id.isImplicitTables()
                        ? new Operation.SetImplicitTables(true)
                        : new Operation.SetRule(TableName.of(id.name), "");
            case TABLE, HOLD, INDEX ->
                throw new IllegalArgumentException("no command leads from " + this + " to " + goal);
        };
    }
}
