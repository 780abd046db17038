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
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * The system table {@code _shards}. Its only entry marks this ledger as a shard, and lists the ledgers of all shards.
 */
public final class ShardsTable extends SystemTable {
    /** The lowest feature version that supports {@code _shards}, {@code _parts} and two-phase commit. */
    public static final int LEVEL = 5;

    /** Returns the key of the only entry of {@code _shards}. */
    public static byte[] key() {
        return ShardLayout.KEY.getBytes(UTF_8);
    }

    /** Returns whether the ledger is a shard, which is the case if {@code _shards} has its entry. */
    static boolean isShard(DecisionView view) throws IOException {
        return view.current(SystemTables.SHARDS, key()) != null;
    }

    /** Parses the shard layout in a value of {@code _shards}. */
    public static ShardLayout parse(byte[] value) throws CorruptionException {
        try {
            return ShardLayout.parse(value);
        } catch (MalformedException e) {
            throw new CorruptionException(SystemTables.SHARDS.toString(), 0, 0, String.valueOf(e.getMessage()), e);
        }
    }

    @Override
    TableName name() {
        return SystemTables.SHARDS;
    }

    @Override
    byte @Nullable [] keyOf(Operation operation) {
        return operation instanceof Operation.DeclareShards ? key() : null;
    }

    @Override
    byte[] valueOf(SystemOperation op) {
        return ((Operation.DeclareShards) op.operation()).layout().encode();
    }

    @Override
    Finding decide(SystemOperation op) throws IOException {
        if (op.rules().batchLevel() < LEVEL) {
            throw op.refuse(
                    Reason.LEVEL_CONFLICT,
                    "shards need level " + LEVEL + " of the rules, which is "
                            + op.rules().batchLevel());
        }
        LedgerId own = op.rules().ledgerId();
        if (own == null || ((Operation.DeclareShards) op.operation()).layout().shardOf(own) < 0) {
            throw op.refuse(Reason.INVALID, "the layout does not name this ledger");
        }
        DecisionView.CurrentEntry current = op.current();
        if (current != null && op.isValue(current, valueOf(op))) {
            return op.exists();
        }
        if (current != null
                || op.hasEntries(SystemTables.TABLES)
                || op.hasEntries(SystemTables.INDEXES)
                || op.hasEntries(SystemTables.STATE)
                || op.hasEntries(SystemTables.TOTALS)) {
            throw op.refuse(Reason.INVALID, "this ledger has tables, indexes or other shards already");
        }
        return op.adds(valueOf(op));
    }

    @Override
    public @Nullable String check(EntryLeaf leaf, byte @Nullable [] value, long sequence, SystemTableHistory history)
            throws IOException {
        boolean hadLayout = history.hasLayout;
        history.hasLayout = true;
        if (value != null && history.ledgerId != null && parse(value).shardOf(history.ledgerId) < 0) {
            return "_shards does not name this ledger";
        }
        if (hadLayout) {
            return "_shards has a second entry";
        }
        return history.level < LEVEL && history.isWhole
                ? "shards need level " + LEVEL + " of the rules, found " + history.level
                : null;
    }
}
