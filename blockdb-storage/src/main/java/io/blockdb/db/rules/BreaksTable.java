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

/** {@code _breaks}: each {@link Break} once, however often and by however many members it is proposed. */
public final class BreaksTable extends SystemTable {
    /** The first level of the rules that has this table. */
    public static final int LEVEL = 10;

    /** The operation that writes the entry of a break. */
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
    byte[] valueOf(SystemOperation question) {
        return ((Operation.RecordBreak) question.operation()).value();
    }

    @Override
    Finding decide(SystemOperation question) throws IOException {
        question.requireLevel(LEVEL, "a break");
        return question.current() == null ? question.adds(valueOf(question)) : question.exists();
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
