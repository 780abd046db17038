package io.blockdb.db.erasure;

import io.blockdb.db.Commit;
import io.blockdb.db.erasure.overwrite.ErasureQueue;
import io.blockdb.db.state.LedgerState;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Groups consecutive batches of erasures, so that {@code ErasureExecutor} overwrites their values in one step. Each
 * file of a secondary index is then rewritten once for all of them. Open the group before committing the first batch,
 * and close it promptly, because an open group delays other erasures too.
 *
 * <p>Threading: not thread-safe.
 */
final class ErasureGroup implements AutoCloseable {
    /**
     * The margin that a full group keeps below {@link ErasureQueue#STEP_MAX}, the most erasures that are carried out
     * together. It is for the group's own last batch, and for the erasures of other callers.
     */
    private static final int SPARE = 1000;

    private final ErasureQueue queue;
    private final List<Commit> batches = new ArrayList<>();
    private long entries;
    private boolean open = true;

    ErasureGroup(LedgerState state) {
        this.queue = state.index().erasures();
        queue.beginGathering();
    }

    /** Adds a committed batch. It may also contain entries that are not erasures. */
    void add(Commit batch) {
        assert open;
        batches.add(batch);
        entries += batch.entries();
    }

    /**
     * Returns whether further batches should go into a new group, because they might not fit into one step of the
     * executor.
     */
    boolean isFull() {
        return entries >= ErasureQueue.STEP_MAX - SPARE;
    }

    /**
     * Closes the group, and waits until its values are overwritten.
     *
     * @throws IOException if a value could not be overwritten yet
     */
    void await() throws IOException {
        close();
        for (Commit batch : batches) {
            for (int i = 0; i < batch.entries(); i++) {
                queue.await(batch.sequence() + i);
            }
        }
    }

    /** Allows the group's values to be overwritten, without waiting for that. */
    @Override
    public void close() {
        if (open) {
            open = false;
            queue.endGathering();
        }
    }
}
