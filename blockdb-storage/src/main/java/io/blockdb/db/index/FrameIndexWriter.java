package io.blockdb.db.index;

import io.blockdb.db.Options;
import io.blockdb.db.duty.Duties;
import io.blockdb.db.duty.Duty;
import io.blockdb.db.duty.StepResult;
import io.blockdb.ledger.DiskFullException;
import io.blockdb.ledger.FrameIndexes;
import java.io.IOException;
import java.time.Duration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The background task that stores each ledger segment's frame index, which gives the offsets of its blocks. With it,
 * reading an old block needs no scan of the segment. Segments without a frame index, such as those of an older release,
 * are read once to build one.
 *
 * <p>Threading: thread-safe.
 */
public final class FrameIndexWriter {
    private static final Logger LOG = LoggerFactory.getLogger(FrameIndexWriter.class);

    /**
     * The pause after reading a segment, per byte read. It limits the task to 100 MB a second, to leave disk bandwidth
     * for other work.
     */
    private static final long NANOS_PER_BYTE = 10;

    private final OpenLedger state;
    private final Options options;
    private final FrameIndexes indexes;
    private final Duty duty;

    public FrameIndexWriter(OpenLedger state, Options options, Duties duties) {
        this.state = state;
        this.options = options;
        this.indexes = state.ledger().frameIndexes();
        this.duty = duties.add(new Duty("frame_indexes", "storing the places of blocks", this::step)
                .every(Duration.ofSeconds(3))
                .retryAfter(Duration.ofSeconds(3), Duration.ofMinutes(5))
                .behind("segments", indexes::unstored));
    }

    /** Starts the background task, unless the database is read-only. */
    public void start() {
        if (!options.readOnly()) {
            duty.start();
        }
    }

    private StepResult step() throws IOException {
        if (state.hasFailed()) {
            return StepResult.DONE;
        }
        try {
            long read = indexes.storeSome(state.ledger().syncedBlocks(), options.diskReserve());
            return read == 0 ? StepResult.DONE : StepResult.MORE.nextIn(Duration.ofNanos(read * NANOS_PER_BYTE));
        } catch (DiskFullException e) {
            return StepResult.paused(String.valueOf(e.getMessage()));
        }
    }

    /**
     * Stores the frame indexes that are in memory. Call this after the background task has stopped. A failure is only
     * logged, because the indexes are rebuilt after the next open.
     */
    public void storeAtClose() {
        if (options.readOnly() || state.hasFailed()) {
            return;
        }
        try {
            indexes.storeKnown(state.ledger().syncedBlocks(), options.diskReserve());
        } catch (IOException e) {
            LOG.warn("the frame indexes were not stored, and are built again after the next open: {}", e.toString());
        }
    }
}
