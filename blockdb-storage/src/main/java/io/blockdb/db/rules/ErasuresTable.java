package io.blockdb.db.rules;

import io.blockdb.base.TableName;
import io.blockdb.db.Decider.Finding;
import io.blockdb.db.Operation;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.format.SystemTables;
import io.blockdb.proof.EntryLeaf;
import java.io.IOException;
import java.util.Base64;
import org.jspecify.annotations.Nullable;

/**
 * The system table {@code _erasures}, which has an entry for each erased value, keyed by the sequence of the value's
 * entry. Only salted values can be erased, and only if no {@link ErasureProtection} forbids it.
 */
public final class ErasuresTable extends SystemTable {
    @Override
    TableName name() {
        return SystemTables.ERASURES;
    }

    @Override
    byte @Nullable [] keyOf(Operation operation) {
        return operation instanceof Operation.Erase erase ? SystemTables.erasureKey(erase.sequence()) : null;
    }

    @Override
    byte @Nullable [] valueOf(SystemOperation op) throws IOException {
        Operation.Erase erase = (Operation.Erase) op.operation();
        DecisionView.Entry erased = op.rules().view().entryAt(erase.sequence());
        return erased == null ? null : value(erased.table(), erased.key(), erase.reason());
    }

    public static byte[] value(TableName table, byte[] key, String reason) {
        return SystemTables.json(out -> {
            out.writeStringField("table", table.toString());
            out.writeStringField("key", Base64.getEncoder().encodeToString(key));
            out.writeStringField("reason", reason);
        });
    }

    @Override
    Finding decide(SystemOperation op) throws IOException {
        Operation.Erase erase = (Operation.Erase) op.operation();
        DecisionView.Entry entry = op.rules().view().entryAt(erase.sequence());
        if (entry == null || entry.kind() != EntryLeaf.KIND_PUT || entry.saltLength() == 0) {
            throw op.refuse(Reason.NOT_ERASABLE, notErasable(entry, erase.sequence()));
        }
        if (entry.erased()) {
            return op.exists();
        }
        if (op.rules().batchLevel() >= RetentionTable.LEVEL && !entry.table().isSystem()) {
            requireUnprotected(op, entry, erase.sequence());
        }
        return op.adds(value(entry.table(), entry.key(), erase.reason()));
    }

    /**
     * Rejects the erasure if a legal hold or the table's retention period protects the value. The retention period is
     * compared with the proposal's time, not with the block's timestamp. An earlier block that is dated in the future
     * therefore cannot shorten the period.
     */
    private static void requireUnprotected(SystemOperation op, DecisionView.Entry entry, long sequence)
            throws IOException {
        SystemRules rules = op.rules();
        String blockingReason = new ErasureProtection(
                        entry.table(),
                        RetentionTable.of(op, entry.table()),
                        rules.holds().values())
                .blockingReason(entry.key(), rules.timeOf(sequence), rules.now());
        if (blockingReason != null) {
            throw ErasureProtection.refusal(op.number(), sequence, blockingReason);
        }
    }

    private static String notErasable(DecisionView.@Nullable Entry entry, long sequence) {
        if (entry == null) {
            return "there is no entry with sequence " + sequence;
        }
        return entry.kind() != EntryLeaf.KIND_PUT
                ? "the entry with sequence " + sequence + " is a delete and has no value to erase"
                : "the value at sequence " + sequence
                        + " has no salt: only values written while their table was erasable can be erased";
    }

    @Override
    @Nullable
    public String check(EntryLeaf leaf, byte @Nullable [] value, long sequence, SystemTableHistory history) {
        return value == null ? null : history.erasures.add(leaf.key(), value, sequence);
    }
}
