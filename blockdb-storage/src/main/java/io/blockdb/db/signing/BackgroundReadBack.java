package io.blockdb.db.signing;

import io.blockdb.base.LedgerPoint;
import io.blockdb.db.CannotSignException;
import io.blockdb.db.duty.Duties;
import io.blockdb.db.duty.Duty;
import io.blockdb.db.duty.Lag;
import io.blockdb.db.duty.StepResult;
import io.blockdb.ledger.Ledger;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Reads new blocks back between two checkpoints, so that a receipt finds little left to read. It signs nothing. So it
 * goes on while a signer or the cluster does not answer, and its lag is local work.
 *
 * <p>Threading: any thread.
 */
final class BackgroundReadBack {
    /** This many bytes are left to the next signature. */
    private static final long UNREAD_BYTES = 48 << 20;

    /**
     * A burst of writes has the processors to itself for this long. Reading it back takes less time than writing it.
     */
    private static final Duration BURST = Duration.ofMillis(1500);

    private final Ledger ledger;
    private final Checkpointer checkpointer;
    private final long segmentSize;
    private final Duty duty =
            new Duty("read_back", "reading new blocks back", this::step).behind("bytes", this::unreadBytes);
    private final Lag lag;

    /**
     * Stands for the position until the checkpointer has one: the end of the ledger at the open, or at the last try.
     */
    private volatile long assumed;

    /** When the present burst has lasted too long, by {@link Duty#MACHINE}; null if little is unread. */
    private volatile @Nullable Long dueAt;

    BackgroundReadBack(Ledger ledger, Checkpointer checkpointer, long segmentSize, Duties duties) {
        this.ledger = ledger;
        this.checkpointer = checkpointer;
        this.segmentSize = segmentSize;
        this.assumed = bytesAt(ledger.head());
        this.lag = new Lag(() -> bytesAt(ledger.head()), this::position, duties.add(duty));
    }

    void start() {
        duty.start();
    }

    Lag lag() {
        return lag;
    }

    /** The approximate size of the ledger up to a point. Segments are numbered from 1. */
    private long bytesAt(@Nullable LedgerPoint point) {
        return point == null
                ? 0
                : (point.place().segment() - 1) * segmentSize
                        + Math.min(segmentSize, point.place().offset());
    }

    private long unreadBytes() {
        LedgerPoint read = checkpointer.readBackEnd();
        return bytesAt(ledger.head()) - (read == null ? assumed : bytesAt(read));
    }

    private long position() {
        Long due = dueAt;
        if (due != null && Duty.MACHINE.nanos() - due < 0) {
            return Long.MAX_VALUE;
        }
        if (unreadBytes() > UNREAD_BYTES) {
            duty.wake();
        }
        // The first step needs the anchor, and so may wait behind a signer. Nothing counts until then.
        LedgerPoint read = checkpointer.readBackEnd();
        return read == null ? Long.MAX_VALUE : bytesAt(read) + UNREAD_BYTES;
    }

    private StepResult step() throws IOException {
        if (unreadBytes() <= UNREAD_BYTES) {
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
        assumed = bytesAt(end);
        try {
            while (!duty.isCancelled() && !checkpointer.readBackSlice(end)) {
                duty.progress();
            }
        } catch (CannotSignException e) {
            return StepResult.DONE; // It is unknown where to begin. The duty that signs reports why.
        }
        return StepResult.MORE;
    }
}
