package io.blockdb.db.erasure;

import io.blockdb.db.Commit;
import io.blockdb.db.erasure.overwrite.ErasureQueue;
import io.blockdb.db.state.LedgerState;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Batches of erasures that follow each other at once, and are carried out in one step. So each file of an index of
 * fields is rewritten once for all of them. Open the group before the first batch is committed, and keep it open no
 * longer than needed, because other erasures wait too.
 *
 * <p>Threading: one thread.
 */
final class ErasureGroup implements AutoCloseable {
    /** The room that a full group leaves in its step, for its last batch and for the erasures of others. */
    private static final int SPARE = 1000;

    private final ErasureQueue queue;
    private final List<Commit> batches = new ArrayList<>();
    private long entries;
    private boolean open = true;

    ErasureGroup(LedgerState state) {
        this.queue = state.index().erasures();
        queue.beginGathering();
    }

    /** Adds a committed batch. Its entries that are no erasures do no harm. */
    void add(Commit batch) {
        assert open;
        batches.add(batch);
        entries += batch.entries();
    }

    /** Whether further batches belong to another group, because they might not fit into the step. */
    boolean isFull() {
        return entries >= ErasureQueue.STEP_MAX - SPARE;
    }

    /**
     * Closes the group, and waits until its values are overwritten.
     *
     * @throws IOException as {@link ErasureQueue#await}
     */
    void await() throws IOException {
        close();
        for (Commit batch : batches) {
            for (int i = 0; i < batch.entries(); i++) {
                queue.await(batch.sequence() + i);
            }
        }
    }

    /** Lets the step begin, and does not wait for it. */
    @Override
    public void close() {
        if (open) {
            open = false;
            queue.endGathering();
        }
    }
}
