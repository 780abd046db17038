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
 * Writes pending recording gaps ("breaks") to the ledger, in a block of their own just before the next write. They are
 * not written at startup, because that would fork the ledger of a restored server from the ledgers of surviving
 * members.
 *
 * <p>Threading: only the current group leader of the {@link CommitPipeline} may call {@link #writeBefore}.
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

    /**
     * Returns whether every member can apply an entry that records a gap: the ledger has the required feature version,
     * or all members support it.
     */
    static boolean canWrite(LedgerState state, Replication replication) {
        return state.level() >= BreaksTable.LEVEL || replication.allKnow(BreaksTable.LEVEL);
    }

    /**
     * Returns whether a write may skip {@link #writeBefore}: no recording gap is pending, and none can arise from a
     * server that has turned authentication on or off ({@link Breaks#watch}).
     */
    boolean isIdle() {
        return breaks.isSettled();
    }

    /**
     * Commits the pending recording gaps ahead of a group of batches, and raises the feature version if the gaps need
     * that. If every batch of the group may have been caused by a read, the version is not raised, and gaps that need
     * it stay pending. They also stay pending after a failure, and the caller still commits the group.
     */
    void writeBefore(List<Batch> group) {
        if (isIdle()) {
            return;
        }
        try {
            if (group.stream().anyMatch(BreakWriter::comesFromWriter)) {
                breaks.checkAccess();
            }
            List<Break> waiting = breaks.waiting();
            boolean raisesLevel = state.level() < BreaksTable.LEVEL;
            if (!waiting.isEmpty()
                    && !(raisesLevel && group.stream().allMatch(BreakWriter::mayComeFromReader))
                    && canWrite(state, replication)) {
                List<Batch> batches = new ArrayList<>();
                if (raisesLevel) {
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

    /**
     * Returns whether a batch comes from a writing client. That excludes what a server writes on its own (retention
     * sweeps, signing keys and recording gaps), and what a read can cause.
     */
    private static boolean comesFromWriter(Batch batch) {
        Operation last = last(batch);
        return !(last instanceof Operation.Sweep
                || last instanceof Operation.AddKey
                || last instanceof Operation.RetireKey
                || last instanceof Operation.RecordBreak
                || mayComeFromReader(batch));
    }

    /**
     * Returns whether a client that only reads can have caused a batch. Such a client can cause entries for a table's
     * Merkle root, for a table's entry and key counts, for the end of a transaction without writes, and for the
     * client's first single sign-on. Each may come with a raise of the feature version.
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
