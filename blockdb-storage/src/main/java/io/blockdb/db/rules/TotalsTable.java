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
 * {@code _totals}: the {@link Totals} of a table at a past block, each once. The rules never count, so no write waits
 * for that.
 */
public final class TotalsTable extends SystemTable {
    /** The first level of the rules that has this table. */
    public static final int LEVEL = 11;

    /** Parses a value. */
    public static Totals parse(byte[] value) throws CorruptionException {
        try {
            return Totals.parse(value);
        } catch (MalformedException e) {
            throw new CorruptionException(SystemTables.TOTALS.toString(), 0, 0, String.valueOf(e.getMessage()), e);
        }
    }

    /** The table of a key. */
    public static TableName table(byte[] key) throws CorruptionException {
        try {
            return TableName.of(Totals.tableIn(key));
        } catch (IllegalArgumentException e) {
            throw new CorruptionException(
                    SystemTables.TOTALS.toString(), 0, 0, "a key has no table's name: " + e.getMessage(), e);
        }
    }

    /** Why totals do not belong into a ledger, or null. */
    public static @Nullable String misplaced(Totals totals, StateTable.Place place) {
        return totals.shard() == place.shard() && totals.shards() == place.shards()
                ? null
                : "they name another shard: expected " + place.shard() + " of " + place.shards() + ", found "
                        + totals.shard() + " of " + totals.shards();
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
    byte[] valueOf(SystemOperation question) {
        return ((Operation.AddTotals) question.operation()).totals().encode();
    }

    @Override
    Finding decide(SystemOperation question) throws IOException {
        Operation.AddTotals add = (Operation.AddTotals) question.operation();
        question.requireLevel(LEVEL, SystemTables.TOTALS.toString());
        // A shard knows nothing of a table that was not created, and has entries only in other shards.
        if (add.table().isSystem()) {
            throw question.refuse(Reason.NO_SUCH_TABLE, "table '" + add.table() + "' is BlockDB's own");
        }
        long blocks = add.totals().blocks();
        long height = question.rules().view().height();
        if (blocks <= Totals.NONE.blocks() || blocks > height) {
            throw question.refuse(
                    Reason.TABLE_CONFLICT,
                    "the totals of table '" + add.table() + "' are refused: expected 2 to " + height + " blocks, found "
                            + blocks);
        }
        String misplaced = misplaced(
                add.totals(),
                StateTable.Place.of(
                        question.value(SystemTables.SHARDS, ShardsTable.key()),
                        question.rules().ledgerId()));
        if (misplaced != null) {
            throw question.refuse(
                    Reason.TABLE_CONFLICT, "the totals of table '" + add.table() + "' are refused: " + misplaced);
        }
        return question.current() == null ? question.adds(valueOf(question)) : question.exists();
    }

    /** The numbers are checked where they are counted again. */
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
