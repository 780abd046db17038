package io.blockdb.db.signing;

import io.blockdb.base.LedgerPoint;
import io.blockdb.db.CannotSignException;
import io.blockdb.db.duty.Duties;
import io.blockdb.db.duty.Duty;
import io.blockdb.db.duty.Lag;
import io.blockdb.db.duty.StepResult;
import io.blockdb.db.index.OpenLedger;
import io.blockdb.ledger.Ledger;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A background task that runs read-back verification between checkpoints, so that a receipt request finds few blocks
 * left to verify. It signs nothing, and so continues while an external signer or the cluster is unavailable. Its lag
 * therefore measures only local work, and is safe to use for backpressure on writers.
 *
 * <p>Threading: thread-safe.
 */
final class BackgroundReadBack {
    /** The backlog, in bytes, up to which this task stays idle and leaves the verification to the next checkpoint. */
    private static final long IDLE_BACKLOG_BYTES = 48 << 20;

    /**
     * How long the task waits after the backlog exceeds {@link #IDLE_BACKLOG_BYTES}, so that it does not compete for
     * CPU with a short burst of writes. Verifying is faster than writing, so it can catch up afterwards.
     */
    private static final Duration BURST = Duration.ofMillis(1500);

    private final OpenLedger open;
    private final Ledger ledger;
    private final Checkpointer checkpointer;
    private final long segmentSize;
    private final Duty duty =
            new Duty("read_back", "reading new blocks back", this::step).behind("bytes", this::unreadBytes);
    private final Lag lag;

    /**
     * The ledger offset, in bytes, from which the unverified backlog is measured while {@link Checkpointer#readBackEnd}
     * is still null. It is set to the end of the ledger at startup, and again before each attempt to verify.
     */
    private volatile long assumedPosition;

    /** When the {@link #BURST} delay ends, in nanoseconds of {@link Duty#MACHINE}; null while the backlog is small. */
    private volatile @Nullable Long dueAt;

    BackgroundReadBack(OpenLedger open, Checkpointer checkpointer, long segmentSize, Duties duties) {
        this.open = open;
        this.ledger = open.ledger();
        this.checkpointer = checkpointer;
        this.segmentSize = segmentSize;
        this.assumedPosition = bytesAt(ledger.head());
        this.lag = new Lag(() -> bytesAt(ledger.head()), this::position, duties.add(duty));
    }

    void start() {
        duty.start();
    }

    Lag lag() {
        return lag;
    }

    /** Returns the approximate size of the ledger up to a point, in bytes; 0 for null. Segments are numbered from 1. */
    private long bytesAt(@Nullable LedgerPoint point) {
        return point == null
                ? 0
                : (point.place().segment() - 1) * segmentSize
                        + Math.min(segmentSize, point.place().offset());
    }

    private long unreadBytes() {
        LedgerPoint read = checkpointer.readBackEnd();
        return bytesAt(ledger.head()) - (read == null ? assumedPosition : bytesAt(read));
    }

    /**
     * Returns the ledger position, in bytes, from which {@link #lag} measures the backlog. {@code Long.MAX_VALUE} means
     * no backlog.
     */
    private long position() {
        Long due = dueAt;
        if (open.isCopying() || (due != null && Duty.MACHINE.nanos() - due < 0)) {
            return Long.MAX_VALUE;
        }
        if (unreadBytes() > IDLE_BACKLOG_BYTES) {
            duty.wake();
        }
        // Starting the verification takes the signing lock, and so may wait for an external signer. Report no lag until
        // it has started.
        LedgerPoint read = checkpointer.readBackEnd();
        return read == null ? Long.MAX_VALUE : bytesAt(read) + IDLE_BACKLOG_BYTES;
    }

    private StepResult step() throws IOException {
        if (unreadBytes() <= IDLE_BACKLOG_BYTES) {
            dueAt = null;
            return StepResult.DONE;
        }
        long now = Duty.MACHINE.nanos();
        long due = Objects.requireNonNullElse(dueAt, now + BURST.toNanos());
        dueAt = due;
        if (due - now > 0) {
            return StepResult.DONE.nextIn(Duration.ofNanos(due - now));
        }
        LedgerPoint end = Objects.requireNonNull(ledger.head());
        if (open.isCopying()) {
            return StepResult.DONE; // The blocks before end may lack values whose erasures have not arrived.
        }
        assumedPosition = bytesAt(end);
        try {
            while (!duty.isCancelled() && !checkpointer.readBackSlice(end)) {
                duty.progress();
            }
        } catch (CannotSignException e) {
            return StepResult.DONE; // Without a usable anchor there is no starting point. The signing task reports why.
        }
        return StepResult.MORE;
    }
}
