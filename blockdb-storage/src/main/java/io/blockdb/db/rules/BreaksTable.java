package io.blockdb.db.rules;

import io.blockdb.base.TableName;
import io.blockdb.db.Decider.Finding;
import io.blockdb.db.Operation;
import io.blockdb.db.format.Break;
import io.blockdb.db.format.SystemTables;
import io.blockdb.proof.EntryLeaf;
import java.io.IOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The system table {@code _breaks}, which stores recording gaps ({@link Break}). Recording a gap is idempotent: it gets
 * one entry, however often and by however many members it is proposed.
 */
public final class BreaksTable extends SystemTable {
    /** The lowest feature version that supports {@code _breaks}. */
    public static final int LEVEL = 10;

    /** Returns the operation that records a recording gap in the ledger. */
    public static Operation recording(Break entry) {
        return new Operation.RecordBreak(entry.keyBytes(), entry.value());
    }

    @Override
    TableName name() {
        return SystemTables.BREAKS;
    }

    @Override
    byte @Nullable [] keyOf(Operation operation) {
        return operation instanceof Operation.RecordBreak recorded ? recorded.key() : null;
    }

    @Override
    byte[] valueOf(SystemOperation op) {
        return ((Operation.RecordBreak) op.operation()).value();
    }

    @Override
    Finding decide(SystemOperation op) throws IOException {
        op.requireLevel(LEVEL, "a break");
        return op.current() == null ? op.adds(valueOf(op)) : op.exists();
    }

    @Override
    public @Nullable String check(EntryLeaf leaf, byte @Nullable [] value, long sequence, SystemTableHistory history)
            throws IOException {
        if (history.level < LEVEL && history.isWhole) {
            return "_breaks needs level " + LEVEL + " of the rules, found " + history.level;
        }
        if (value == null || leaf.saltLength() > 0 || leaf.expiresAt() != 0) {
            return "a break can neither be erased nor expire";
        }
        Break found = Break.parse(value, "");
        if (!Arrays.equals(leaf.key(), found.keyBytes())) {
            return "the key of a break does not fit its value: expected " + found.key();
        }
        if (leaf.joined() || !history.batch.isEmpty()) {
            return "the break " + found.key() + " shares its batch with other entries";
        }
        return history.breaks.add(found.key()) ? null : "the break " + found.key() + " is recorded twice";
    }
}
