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
 * {@code _erasures}: the erased values, keyed by the sequence of their entries. Only salted values can be erased, and
 * only if no {@link ErasureProtection} forbids it.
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
    byte @Nullable [] valueOf(SystemOperation question) throws IOException {
        Operation.Erase erase = (Operation.Erase) question.operation();
        DecisionView.Entry erased = question.rules().view().entryAt(erase.sequence());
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
    Finding decide(SystemOperation question) throws IOException {
        Operation.Erase erase = (Operation.Erase) question.operation();
        DecisionView.Entry entry = question.rules().view().entryAt(erase.sequence());
        if (entry == null || entry.kind() != EntryLeaf.KIND_PUT || entry.saltLength() == 0) {
            throw question.refuse(Reason.NOT_ERASABLE, notErasable(entry, erase.sequence()));
        }
        if (entry.erased()) {
            return question.exists();
        }
        if (question.rules().batchLevel() >= RetentionTable.LEVEL
                && !entry.table().isSystem()) {
            requireUnprotected(question, entry, erase.sequence());
        }
        return question.adds(value(entry.table(), entry.key(), erase.reason()));
    }

    /** The time of the proposal counts, so an earlier block that was dated ahead frees nothing. */
    private static void requireUnprotected(SystemOperation question, DecisionView.Entry entry, long sequence)
            throws IOException {
        SystemRules rules = question.rules();
        String obstacle = new ErasureProtection(
                        entry.table(),
                        RetentionTable.of(question, entry.table()),
                        rules.holds().values())
                .blockingReason(entry.key(), rules.timeOf(sequence), rules.now());
        if (obstacle != null) {
            throw ErasureProtection.refusal(question.number(), sequence, obstacle);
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
