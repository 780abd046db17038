package io.blockdb.db.rules;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.TableName;
import io.blockdb.db.Decider.Finding;
import io.blockdb.db.Operation;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.format.SystemTables;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.evidence.Totals;
import java.io.IOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The system table {@code _totals}, which stores a table's cumulative entry and key counts ({@link Totals}) up to a
 * past block, once per table and block. Batch validation never recomputes the counts, so no write waits for that.
 */
public final class TotalsTable extends SystemTable {
    /** The lowest feature version that supports {@code _totals}. */
    public static final int LEVEL = 11;

    /** Parses a value of {@code _totals}. */
    public static Totals parse(byte[] value) throws CorruptionException {
        try {
            return Totals.parse(value);
        } catch (MalformedException e) {
            throw new CorruptionException(SystemTables.TOTALS.toString(), 0, 0, String.valueOf(e.getMessage()), e);
        }
    }

    /** Returns the table that a key of {@code _totals} names. */
    public static TableName table(byte[] key) throws CorruptionException {
        try {
            return TableName.of(Totals.tableIn(key));
        } catch (IllegalArgumentException e) {
            throw new CorruptionException(
                    SystemTables.TOTALS.toString(), 0, 0, "a key has no table's name: " + e.getMessage(), e);
        }
    }

    /**
     * Returns an error message if a value of {@code _totals} has a different shard number or shard count than the
     * ledger, and otherwise null.
     */
    public static @Nullable String misplaced(Totals totals, StateTable.Place shardPosition) {
        return totals.shard() == shardPosition.shard() && totals.shards() == shardPosition.shards()
                ? null
                : "they name another shard: expected " + shardPosition.shard() + " of " + shardPosition.shards()
                        + ", found " + totals.shard() + " of " + totals.shards();
    }

    @Override
    TableName name() {
        return SystemTables.TOTALS;
    }

    @Override
    byte @Nullable [] keyOf(Operation operation) {
        return operation instanceof Operation.AddTotals add
                ? Totals.key(add.table(), add.totals().blocks())
                : null;
    }

    @Override
    byte[] valueOf(SystemOperation op) {
        return ((Operation.AddTotals) op.operation()).totals().encode();
    }

    @Override
    Finding decide(SystemOperation op) throws IOException {
        Operation.AddTotals add = (Operation.AddTotals) op.operation();
        op.requireLevel(LEVEL, SystemTables.TOTALS.toString());
        // Do not require the table to exist. If it was never created and has entries only in other shards, this shard
        // has no record of it.
        if (add.table().isSystem()) {
            throw op.refuse(Reason.NO_SUCH_TABLE, "table '" + add.table() + "' is BlockDB's own");
        }
        long blocks = add.totals().blocks();
        long height = op.rules().view().height();
        if (blocks <= Totals.NONE.blocks() || blocks > height) {
            throw op.refuse(
                    Reason.TABLE_CONFLICT,
                    "the totals of table '" + add.table() + "' are refused: expected 2 to " + height + " blocks, found "
                            + blocks);
        }
        String misplaced = misplaced(
                add.totals(),
                StateTable.Place.of(
                        op.value(SystemTables.SHARDS, ShardsTable.key()),
                        op.rules().ledgerId()));
        if (misplaced != null) {
            throw op.refuse(
                    Reason.TABLE_CONFLICT, "the totals of table '" + add.table() + "' are refused: " + misplaced);
        }
        return op.current() == null ? op.adds(valueOf(op)) : op.exists();
    }

    /**
     * Checks the format and placement of an entry of {@code _totals}. {@code TotalsAudit} checks the counts by
     * recomputing them.
     */
    @Override
    public @Nullable String check(EntryLeaf leaf, byte @Nullable [] value, long sequence, SystemTableHistory history)
            throws IOException {
        if (history.level < LEVEL && history.isWhole) {
            return "_totals needs level " + LEVEL + " of the rules, found " + history.level;
        }
        if (value == null || leaf.saltLength() > 0 || leaf.expiresAt() != 0) {
            return "totals can neither be erased nor expire";
        }
        TableName table = table(leaf.key());
        long blocks = parse(value).blocks();
        if (table.isSystem() || !Arrays.equals(leaf.key(), Totals.key(table, blocks))) {
            return "the key of totals does not fit their value: expected a client's table and " + blocks + " blocks";
        }
        return leaf.joined() || !history.batch.isEmpty()
                ? "the totals of table '" + table + "' share their batch with other entries"
                : null;
    }
}
