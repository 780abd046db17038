package io.blockdb.db.backup;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;

/**
 * A timer that callers poll. It also expires if the clock is set back to before the timer's start.
 *
 * <p>Thread-safe.
 */
final class Countdown {
    private final InstantSource clock;
    private Instant start = Instant.EPOCH;
    private Instant end = Instant.EPOCH;

    /** Creates a countdown that has already expired. */
    Countdown(InstantSource clock) {
        this.clock = clock;
    }

    synchronized void start(Duration time) {
        start = clock.instant();
        end = start.plus(time);
    }

    synchronized void end() {
        end = start;
    }

    synchronized boolean hasEnded() {
        Instant now = clock.instant();
        return !now.isBefore(end) || now.isBefore(start);
    }
}
