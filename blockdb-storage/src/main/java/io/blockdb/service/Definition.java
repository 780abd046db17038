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
 * The state of one schema object in one ledger: a table, legal hold, retention rule, constraint, secondary index or
 * state-proof setting. All shards of a database must have the same definitions.
 *
 * @param id identifies the schema object
 * @param setting the operation that produces this state; null if the object was never defined, or has been disabled,
 *     released or deleted
 */
public record Definition(Id id, @Nullable Operation setting) {
    /**
     * The suffix that marks the id of an internal transaction, with which cluster members copy a definition from one
     * shard to another on their own initiative.
     */
    public static final String COPY_SUFFIX = ClientWrites.DEFINITION_COPY_SUFFIX;

    private static final Id IMPLICIT = new Id(Kind.RULE, new String(RulesTable.IMPLICIT, UTF_8));

    /**
     * The kinds of definitions, in the order in which to apply them to a ledger: the table first, and legal holds
     * before a retention rule that could erase the held values.
     */
    public enum Kind {
        /** A table's policy (write-once or versioned), and whether the table is erasable. */
        TABLE,
        /** A legal hold. */
        HOLD,
        /** A table's retention periods, {@code keep} and {@code erase_after}. */
        RETENTION,
        /** The constraint on a table's values, or the database-wide switch that disables implicit tables. */
        RULE,
        /** A secondary index. */
        INDEX,
        /** Whether state proofs are enabled for a table. */
        PROVED;

        /** Returns the system table that stores definitions of this kind. */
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
     * Identifies a definition.
     *
     * @param kind the kind of definition, which selects its system table
     * @param name the definition's key in that system table
     */
    public record Id(Kind kind, String name) implements Comparable<Id> {
        /** Returns the id of the definition that a command changes. */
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

        /** Returns the definition's key in its system table. */
        public byte[] key() {
            return name.getBytes(UTF_8);
        }

        /** Returns whether this id names the switch for implicit tables, which belongs to no table. */
        public boolean isImplicitTables() {
            return equals(IMPLICIT);
        }

        @Override
        public int compareTo(Id other) {
            return kind == other.kind ? name.compareTo(other.name) : kind.compareTo(other.kind);
        }
    }

    /**
     * Parses a definition from its value in the system table.
     *
     * @param value null if the system table has no entry for the id
     */
    public static Definition parse(Id id, byte @Nullable [] value) throws CorruptionException {
        return new Definition(id, value == null ? null : inForce(commandOf(id, value)));
    }

    /** Returns the definitions of one kind that are in effect in a snapshot. */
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

    /** Returns the command, or null if the command only removes or disables a definition. */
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

    /** Returns the table that a schema command names; null if the command is null or names no table. */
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

    /**
     * Returns the retention periods that this definition sets; {@link RetentionRule#NONE} if it is of another kind or
     * not in effect.
     */
    public RetentionRule retention() {
        return setting instanceof Operation.SetRetention set ? set.appliedTo(RetentionRule.NONE) : RetentionRule.NONE;
    }

    /**
     * Returns whether this definition already has the state that a command requests. The command must be for this
     * definition.
     */
    public boolean fulfils(Operation command) {
        if (command instanceof Operation.AlterTable alter) {
            return setting instanceof Operation.CreateTable table && table.erasable() == alter.erasable();
        }
        if (command instanceof Operation.SetRetention set) {
            return isUnchanged(retention().keep().toSeconds(), set.keep())
                    && isUnchanged(retention().eraseAfter().toSeconds(), set.eraseAfter());
        }
        return isSameAs(new Definition(id, inForce(command)));
    }

    private static boolean isUnchanged(long period, long requested) {
        return requested == Operation.SetRetention.UNCHANGED || requested == period;
    }

    /** Returns whether this definition has exactly the same setting as its counterpart in another ledger. */
    public boolean isSameAs(Definition other) {
        if (setting instanceof Operation.PlaceHold one && other.setting instanceof Operation.PlaceHold two) {
            return one.table().equals(two.table())
                    && Arrays.equals(one.prefix(), two.prefix())
                    && one.reason().equals(two.reason());
        }
        return Objects.equals(setting, other.setting);
    }

    /**
     * Returns whether this definition has the same setting as its counterpart in another ledger, ignoring a table's
     * policy, which no command can change.
     */
    public boolean agreesWith(Definition other) {
        return setting instanceof Operation.CreateTable one && other.setting instanceof Operation.CreateTable two
                ? one.erasable() == two.erasable()
                : isSameAs(other);
    }

    /**
     * Returns the next command that moves this definition towards {@code goal}. Replacing a legal hold or a secondary
     * index takes two commands, because the old one must be removed before its name is reused.
     */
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
