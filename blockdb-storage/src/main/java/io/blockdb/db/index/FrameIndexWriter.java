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
 * Stores the frame indexes of the ledger, so that a read of an old block does not walk its segment. Segments without
 * one, such as those of an older release, are read once in the background.
 *
 * <p>Threading: any thread.
 */
public final class FrameIndexWriter {
    private static final Logger LOG = LoggerFactory.getLogger(FrameIndexWriter.class);

    /** The pause after reading a segment leaves the disk to others. It limits the speed to 100 MB a second. */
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

    /** Works in the background from now on, unless the database is open read-only. */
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

    /** Stores what the memory has, after the duty has stopped. A failure only costs time after the next open. */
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
