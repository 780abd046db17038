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

/**
 * The system table {@code _state}, keyed by table name. An entry either switches a table's state proofs on or off, or
 * records a new Merkle root of the table. Batch validation never checks a root's hash.
 */
public final class StateTable extends SystemTable {
    /** The lowest feature version that supports {@code _state}. */
    public static final int LEVEL = 7;

    private static final byte[] ON = "{\"state\":\"on\"}".getBytes(UTF_8);
    private static final byte[] OFF = "{\"state\":\"off\"}".getBytes(UTF_8);

    /**
     * A parsed value of {@code _state}.
     *
     * @param proved whether the table has state proofs after this entry
     * @param root the table's new root, or null if the entry only switches proofs on or off
     */
    public record Entry(boolean proved, @Nullable StateRoot root) {}

    /** A ledger's shard number, and the total number of shards. An unsharded ledger is shard 0 of 1. */
    public record Place(int shard, int shards) {
        /**
         * Returns the position of a ledger in a shard layout.
         *
         * @param layout the value in {@code _shards}, or null if the ledger is not sharded
         */
        public static Place of(byte @Nullable [] layout, @Nullable LedgerId ledger) throws CorruptionException {
            if (layout == null || ledger == null) {
                return new Place(0, 1);
            }
            ShardLayout parsed = ShardsTable.parse(layout);
            return new Place(parsed.shardOf(ledger), parsed.count());
        }
    }

    /** Returns the error message for switching off the state proofs of a table that never had them. */
    public static String neverProved(TableName table) {
        return "table '" + table + "' was never proved, so there is nothing to switch off";
    }

    /** Returns the key under which {@code _state} stores a table's entries. */
    public static byte[] key(TableName table) {
        return table.toString().getBytes(UTF_8);
    }

    /** Returns the table that a key of {@code _state} names. */
    public static TableName table(byte[] key) throws CorruptionException {
        try {
            return TableName.of(new String(key, UTF_8));
        } catch (IllegalArgumentException e) {
            throw new CorruptionException("_state", 0, 0, "a key is no table's name: " + e.getMessage(), e);
        }
    }

    /** Parses a value of {@code _state}. Null means that the table has no entry, and so is not proved. */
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
     * Returns why a new root of a table must be rejected, or null if it is acceptable.
     *
     * @param before the table's previous entry in {@code _state}
     * @param height the height of the block that contains the root's entry
     */
    public static @Nullable String problem(Entry before, StateRoot root, long height, Place shardPosition) {
        if (!before.proved()) {
            return "the table is not proved";
        }
        if (root.blocks() > height) {
            return "it covers blocks from its own on: expected at most " + height + ", found " + root.blocks();
        }
        if (root.shard() != shardPosition.shard() || root.shards() != shardPosition.shards()) {
            return "it names another shard: expected " + shardPosition.shard() + " of " + shardPosition.shards()
                    + ", found " + root.shard() + " of " + root.shards();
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
    byte[] valueOf(SystemOperation op) {
        if (op.operation() instanceof Operation.SetProved set) {
            return set.proved() ? ON : OFF;
        }
        return ((Operation.AddRoot) op.operation()).root().encode();
    }

    @Override
    Finding decide(SystemOperation op) throws IOException {
        byte[] value = op.value(SystemTables.STATE, op.key().key());
        if (op.operation() instanceof Operation.SetProved set) {
            return decideSwitch(op, set, value);
        }
        Operation.AddRoot add = (Operation.AddRoot) op.operation();
        if (Arrays.equals(value, valueOf(op))) {
            return op.exists();
        }
        Place shardPosition = Place.of(
                op.value(SystemTables.SHARDS, ShardsTable.key()), op.rules().ledgerId());
        String problem = problem(parse(value), add.root(), op.rules().view().height(), shardPosition);
        if (problem != null) {
            throw op.refuse(Reason.TABLE_CONFLICT, "the root of table '" + add.table() + "' is refused: " + problem);
        }
        return op.adds(valueOf(op));
    }

    private Finding decideSwitch(SystemOperation op, Operation.SetProved set, byte @Nullable [] value)
            throws IOException {
        TableName name = set.table();
        if (name.isSystem()) {
            throw op.refuse(Reason.NO_SUCH_TABLE, "table '" + name + "' is BlockDB's own");
        }
        if (!op.rules().table(name).declared() && !name.equals(TableName.DEFAULT) && !op.hasEntries(name)) {
            throw op.refuse(Reason.NO_SUCH_TABLE, "there is no table '" + name + "'; create it first");
        }
        if (value == null && !set.proved()) {
            throw op.refuse(Reason.TABLE_CONFLICT, neverProved(name));
        }
        if (op.rules().batchLevel() < LEVEL) {
            throw op.refuse(
                    Reason.LEVEL_CONFLICT,
                    "a proved table needs level " + LEVEL + " of the rules, which is "
                            + op.rules().batchLevel());
        }
        return parse(value).proved() == set.proved() ? op.exists() : op.adds(valueOf(op));
    }

    /**
     * Checks the format of an entry of {@code _state}, and that the feature version allows it. The rules for a table's
     * Merkle roots are not checked here. {@code TableAudit} checks them together with the hashes, because it reads the
     * roots in order.
     */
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
