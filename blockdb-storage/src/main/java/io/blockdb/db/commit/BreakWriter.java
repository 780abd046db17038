package io.blockdb.db.commit;

import io.blockdb.db.Batch;
import io.blockdb.db.Operation;
import io.blockdb.db.Replication;
import io.blockdb.db.format.Break;
import io.blockdb.db.rules.BreaksTable;
import io.blockdb.db.rules.FeatureVersionTable;
import io.blockdb.db.state.Breaks;
import io.blockdb.db.state.LedgerState;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the waiting breaks in a block of their own, just before the next write. A write at the start would fork the
 * ledger of a restored server from those of surviving members.
 *
 * <p>Threading: {@link #writeBefore} only by the thread that leads the {@link CommitPipeline}.
 */
final class BreakWriter {
    private static final Logger LOG = LoggerFactory.getLogger(BreakWriter.class);

    private final LedgerState state;
    private final Breaks breaks;
    private final Replication replication;

    BreakWriter(LedgerState state, Breaks breaks, Replication replication) {
        this.state = state;
        this.breaks = breaks;
        this.replication = replication;
    }

    /** Whether every member can apply a break. */
    static boolean canWrite(LedgerState state, Replication replication) {
        return state.level() >= BreaksTable.LEVEL || replication.allKnow(BreaksTable.LEVEL);
    }

    /** Whether a write may pass without {@link #writeBefore}. */
    boolean isIdle() {
        return breaks.isSettled();
    }

    /** If this fails, the breaks go on waiting, and the group is tried all the same. */
    void writeBefore(List<Batch> group) {
        if (isIdle()) {
            return;
        }
        try {
            if (group.stream().anyMatch(BreakWriter::comesFromWriter)) {
                breaks.checkAccess();
            }
            List<Break> waiting = breaks.waiting();
            boolean raises = state.level() < BreaksTable.LEVEL;
            if (!waiting.isEmpty()
                    && !(raises && group.stream().allMatch(BreakWriter::mayComeFromReader))
                    && canWrite(state, replication)) {
                List<Batch> batches = new ArrayList<>();
                if (raises) {
                    batches.add(batch(new Operation.RaiseLevel(BreaksTable.LEVEL, FeatureVersionTable.WRITER), ""));
                }
                waiting.forEach(each -> batches.add(batchOf(each)));
                replication.replicate(batches).join();
            }
            breaks.settle();
        } catch (IOException | CompletionException e) {
            LOG.debug("the breaks wait for another write", e);
        }
    }

    /** Servers write the erasures by age, their keys and their breaks without any client. */
    private static boolean comesFromWriter(Batch batch) {
        Operation last = last(batch);
        return !(last instanceof Operation.Sweep
                || last instanceof Operation.AddKey
                || last instanceof Operation.RetireKey
                || last instanceof Operation.RecordBreak
                || mayComeFromReader(batch));
    }

    /**
     * A reader can cause a root, totals, the end of a transaction without writes, and its own first login, each with
     * its level.
     */
    private static boolean mayComeFromReader(Batch batch) {
        return last(batch) instanceof Operation.SetIdentity
                || batch.operations().stream()
                        .allMatch(each -> each instanceof Operation.AddRoot
                                || each instanceof Operation.AddTotals
                                || each instanceof Operation.EndTransaction
                                || each instanceof Operation.Step
                                || each instanceof Operation.RaiseLevel);
    }

    private static Operation last(Batch batch) {
        return batch.operations().get(batch.operations().size() - 1);
    }

    static Batch batchOf(Break entry) {
        return batch(BreaksTable.recording(entry), entry.author());
    }

    private static Batch batch(Operation operation, String author) {
        return new Batch(author, List.of(operation), List.of(Batch.NO_SALT), null).prepare();
    }
}
