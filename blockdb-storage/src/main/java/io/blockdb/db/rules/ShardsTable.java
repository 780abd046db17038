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

/** {@code _shards}: one entry, which says that this ledger is a shard and names all others. */
public final class ShardsTable extends SystemTable {
    /** The first level of the rules that has this table, {@code _parts} and two-phase commit. */
    public static final int LEVEL = 5;

    /** The key of the entry. */
    public static byte[] key() {
        return ShardLayout.KEY.getBytes(UTF_8);
    }

    /** Whether a ledger has the entry. */
    static boolean isShard(DecisionView view) throws IOException {
        return view.current(SystemTables.SHARDS, key()) != null;
    }

    /** Parses the value of the entry. */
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
    byte[] valueOf(SystemOperation question) {
        return ((Operation.DeclareShards) question.operation()).layout().encode();
    }

    @Override
    Finding decide(SystemOperation question) throws IOException {
        if (question.rules().batchLevel() < LEVEL) {
            throw question.refuse(
                    Reason.LEVEL_CONFLICT,
                    "shards need level " + LEVEL + " of the rules, which is "
                            + question.rules().batchLevel());
        }
        LedgerId own = question.rules().ledgerId();
        if (own == null
                || ((Operation.DeclareShards) question.operation()).layout().shardOf(own) < 0) {
            throw question.refuse(Reason.INVALID, "the layout does not name this ledger");
        }
        DecisionView.CurrentEntry current = question.current();
        if (current != null && question.isValue(current, valueOf(question))) {
            return question.exists();
        }
        if (current != null
                || question.hasEntries(SystemTables.TABLES)
                || question.hasEntries(SystemTables.INDEXES)
                || question.hasEntries(SystemTables.STATE)
                || question.hasEntries(SystemTables.TOTALS)) {
            throw question.refuse(Reason.INVALID, "this ledger has tables, indexes or other shards already");
        }
        return question.adds(valueOf(question));
    }

    @Override
    public @Nullable String check(EntryLeaf leaf, byte @Nullable [] value, long sequence, SystemTableHistory history)
            throws IOException {
        boolean again = history.hasLayout;
        history.hasLayout = true;
        if (value != null && history.ledgerId != null && parse(value).shardOf(history.ledgerId) < 0) {
            return "_shards does not name this ledger";
        }
        if (again) {
            return "_shards has a second entry";
        }
        return history.level < LEVEL && history.isWhole
                ? "shards need level " + LEVEL + " of the rules, found " + history.level
                : null;
    }
}
