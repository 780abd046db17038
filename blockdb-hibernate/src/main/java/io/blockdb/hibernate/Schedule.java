package io.blockdb.hibernate;

import io.blockdb.client.rows.RowOutbox;
import java.time.Duration;
import java.time.Instant;
import java.util.UUID;

/**
 * Decides when this instance of an application runs a periodic reconciliation. One is due once the interval has passed
 * since the last one ended, whichever instance ran it. A lease in the ledger lets one instance run it at a time. If
 * that instance crashes, the ledger has no record of its run, so another one starts again when the lease expires.
 *
 * <p>The lease only saves work: reconciliations that overlap are correct too.
 *
 * <p>Not thread-safe.
 */
final class Schedule {
    private static final Duration LEASE = Duration.ofMinutes(2);

    private final RowOutbox outbox;
    private final String leaseName;
    private final Duration interval;
    private final String holder = UUID.randomUUID().toString();
    private long leasedNanos;

    /**
     * Creates the schedule of one instance.
     *
     * @param leaseName is the same in all instances of the application
     */
    Schedule(RowOutbox outbox, String leaseName, Duration interval) {
        this.outbox = outbox;
        this.leaseName = leaseName;
        this.interval = interval;
    }

    Duration interval() {
        return interval;
    }

    boolean isDue(Instant lastEnded) {
        return Duration.between(lastEnded, Instant.now()).compareTo(interval) >= 0;
    }

    /** Takes the lease, and returns false if another instance has it. */
    boolean tryLease() {
        leasedNanos = System.nanoTime();
        return outbox.tryLease(leaseName, holder, LEASE);
    }

    /** Extends the lease once a quarter of it has passed, and throws if another instance has taken over. */
    void keepLease() {
        if (System.nanoTime() - leasedNanos > LEASE.toNanos() / 4 && !tryLease()) {
            throw new IllegalStateException("it stalled for " + LEASE.toMinutes()
                    + " minutes, and another instance of the application has taken over");
        }
    }
}
