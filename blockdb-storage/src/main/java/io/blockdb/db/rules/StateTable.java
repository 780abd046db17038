package io.blockdb.db.rules;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.db.Decider.Finding;
import io.blockdb.db.Operation;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.format.SystemTables;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.ShardLayout;
import io.blockdb.proof.StateRoot;
import java.io.IOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** {@code _state}: which tables are proved, and their roots. The rules never judge the hash of a root. */
public final class StateTable extends SystemTable {
    /** The first level of the rules that has this table. */
    public static final int LEVEL = 7;

    private static final byte[] ON = "{\"state\":\"on\"}".getBytes(UTF_8);
    private static final byte[] OFF = "{\"state\":\"off\"}".getBytes(UTF_8);

    /**
     * A parsed value.
     *
     * @param proved false only for the switch to off
     * @param root null for a switch
     */
    public record Entry(boolean proved, @Nullable StateRoot root) {}

    /** A ledger's place among the shards. */
    public record Place(int shard, int shards) {
        /** @param layout the value in {@code _shards}; null without shards */
        public static Place of(byte @Nullable [] layout, @Nullable LedgerId ledger) throws CorruptionException {
            if (layout == null || ledger == null) {
                return new Place(0, 1);
            }
            ShardLayout parsed = ShardsTable.parse(layout);
            return new Place(parsed.shardOf(ledger), parsed.count());
        }
    }

    /** Why the proofs of a table cannot be switched off. */
    public static String neverProved(TableName table) {
        return "table '" + table + "' was never proved, so there is nothing to switch off";
    }

    /** The key of a table. */
    public static byte[] key(TableName table) {
        return table.toString().getBytes(UTF_8);
    }

    /** The table of a key. */
    public static TableName table(byte[] key) throws CorruptionException {
        try {
            return TableName.of(new String(key, UTF_8));
        } catch (IllegalArgumentException e) {
            throw new CorruptionException("_state", 0, 0, "a key is no table's name: " + e.getMessage(), e);
        }
    }

    /** Parses a value. Null stands for a table without an entry. */
    public static Entry parse(byte @Nullable [] value) throws CorruptionException {
        if (value == null || Arrays.equals(value, OFF) || Arrays.equals(value, ON)) {
            return new Entry(Arrays.equals(value, ON), null);
        }
        try {
            return new Entry(true, StateRoot.parse(value));
        } catch (MalformedException e) {
            throw new CorruptionException("_state", 0, 0, String.valueOf(e.getMessage()), e);
        }
    }

    /**
     * Why a root is refused, or null.
     *
     * @param before the table's previous entry
     * @param height of the root's block
     */
    public static @Nullable String problem(Entry before, StateRoot root, long height, Place place) {
        if (!before.proved()) {
            return "the table is not proved";
        }
        if (root.blocks() > height) {
            return "it covers blocks from its own on: expected at most " + height + ", found " + root.blocks();
        }
        if (root.shard() != place.shard() || root.shards() != place.shards()) {
            return "it names another shard: expected " + place.shard() + " of " + place.shards() + ", found "
                    + root.shard() + " of " + root.shards();
        }
        StateRoot previous = before.root();
        return previous != null && root.entries() <= previous.entries()
                ? "it has no new entry: expected more than " + previous.entries() + ", found " + root.entries()
                : null;
    }

    @Override
    TableName name() {
        return SystemTables.STATE;
    }

    @Override
    byte @Nullable [] keyOf(Operation operation) {
        if (operation instanceof Operation.SetProved set) {
            return key(set.table());
        }
        return operation instanceof Operation.AddRoot add ? key(add.table()) : null;
    }

    @Override
    byte[] valueOf(SystemOperation question) {
        if (question.operation() instanceof Operation.SetProved set) {
            return set.proved() ? ON : OFF;
        }
        return ((Operation.AddRoot) question.operation()).root().encode();
    }

    @Override
    Finding decide(SystemOperation question) throws IOException {
        byte[] value = question.value(SystemTables.STATE, question.key().key());
        if (question.operation() instanceof Operation.SetProved set) {
            return decideSwitch(question, set, value);
        }
        Operation.AddRoot add = (Operation.AddRoot) question.operation();
        if (Arrays.equals(value, valueOf(question))) {
            return question.exists();
        }
        Place place = Place.of(
                question.value(SystemTables.SHARDS, ShardsTable.key()),
                question.rules().ledgerId());
        String problem =
                problem(parse(value), add.root(), question.rules().view().height(), place);
        if (problem != null) {
            throw question.refuse(
                    Reason.TABLE_CONFLICT, "the root of table '" + add.table() + "' is refused: " + problem);
        }
        return question.adds(valueOf(question));
    }

    private Finding decideSwitch(SystemOperation question, Operation.SetProved set, byte @Nullable [] value)
            throws IOException {
        TableName name = set.table();
        if (name.isSystem()) {
            throw question.refuse(Reason.NO_SUCH_TABLE, "table '" + name + "' is BlockDB's own");
        }
        if (!question.rules().table(name).declared() && !name.equals(TableName.DEFAULT) && !question.hasEntries(name)) {
            throw question.refuse(Reason.NO_SUCH_TABLE, "there is no table '" + name + "'; create it first");
        }
        if (value == null && !set.proved()) {
            throw question.refuse(Reason.TABLE_CONFLICT, neverProved(name));
        }
        if (question.rules().batchLevel() < LEVEL) {
            throw question.refuse(
                    Reason.LEVEL_CONFLICT,
                    "a proved table needs level " + LEVEL + " of the rules, which is "
                            + question.rules().batchLevel());
        }
        return parse(value).proved() == set.proved() ? question.exists() : question.adds(valueOf(question));
    }

    /** The rules of roots are checked where their hashes are, because that reads the roots in order. */
    @Override
    public @Nullable String check(EntryLeaf leaf, byte @Nullable [] value, long sequence, SystemTableHistory history)
            throws IOException {
        Entry unused = parse(value);
        TableName table = table(leaf.key());
        if (table.isSystem()) {
            return "_state has an entry for '" + table + "', which is BlockDB's own";
        }
        return history.level < LEVEL && history.isWhole
                ? "a proved table needs level " + LEVEL + " of the rules, found " + history.level
                : null;
    }
}
