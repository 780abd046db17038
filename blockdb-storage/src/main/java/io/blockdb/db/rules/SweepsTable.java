package io.blockdb.db.rules;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.TableName;
import io.blockdb.db.Decider.Finding;
import io.blockdb.db.Operation;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.format.SystemTables;
import io.blockdb.proof.EntryLeaf;
import java.io.IOException;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The system table {@code _sweeps}, which records how far age-based erasure has progressed in each table, so that any
 * member can continue it.
 */
public final class SweepsTable extends SystemTable {
    /** The progress of age-based erasure in one table. {@link Operation.Sweep} describes the components. */
    public record Progress(long next, long held, long seen) {}

    @Override
    TableName name() {
        return SystemTables.SWEEPS;
    }

    /** Parses a value of {@code _sweeps}. */
    public static Progress parse(byte[] value) throws CorruptionException {
        Map<String, String> fields = SystemTables.parse(value);
        try {
            return new Progress(
                    Long.parseLong(String.valueOf(fields.get("next"))),
                    Long.parseLong(String.valueOf(fields.get("held"))),
                    Long.parseLong(String.valueOf(fields.get("seen"))));
        } catch (NumberFormatException e) {
            throw new CorruptionException(
                    SystemTables.SWEEPS.toString(), 0, 0, "an entry does not parse: " + e.getMessage(), e);
        }
    }

    @Override
    byte @Nullable [] keyOf(Operation operation) {
        return operation instanceof Operation.Sweep sweep ? RetentionTable.key(sweep.table()) : null;
    }

    @Override
    byte[] valueOf(SystemOperation op) {
        Operation.Sweep sweep = (Operation.Sweep) op.operation();
        return SystemTables.json(out -> {
            out.writeNumberField("next", sweep.next());
            out.writeNumberField("held", sweep.held());
            out.writeNumberField("seen", sweep.seen());
        });
    }

    @Override
    Finding decide(SystemOperation op) throws IOException {
        Operation.Sweep sweep = (Operation.Sweep) op.operation();
        DecisionView.CurrentEntry rule =
                op.rules().view().current(SystemTables.RETENTION, op.key().key());
        if (rule == null || rule.sequence() != sweep.rule()) {
            throw op.refuse(
                    Reason.RETENTION_CONFLICT, "the retention rule of table '" + sweep.table() + "' has changed");
        }
        return op.adds(valueOf(op));
    }

    @Override
    public @Nullable String check(EntryLeaf leaf, byte @Nullable [] value, long sequence, SystemTableHistory history)
            throws IOException {
        String problem = RetentionTable.checkLevel(leaf, history);
        if (problem != null || value == null) {
            return problem;
        }
        Progress progress = parse(value);
        return progress.held() < -1
                        || progress.held() >= progress.next()
                        || progress.next() > progress.seen()
                        || progress.seen() > sequence
                ? "_sweeps: expected -1 <= held < next <= seen <= " + sequence + ", found " + progress
                : null;
    }
}
