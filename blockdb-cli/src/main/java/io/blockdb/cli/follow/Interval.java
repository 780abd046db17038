package io.blockdb.cli.follow;

import java.time.Duration;

/** Tells a loop when a period has passed. */
final class Interval {

    private final long nanos;
    private long begun = System.nanoTime();

    Interval(Duration period) {
        nanos = period.toNanos();
    }

    /** Whether the period is over. If so, the next one begins. */
    boolean isDue() {
        boolean due = System.nanoTime() - begun >= nanos;
        if (due) {
            restart();
        }
        return due;
    }

    void restart() {
        begun = System.nanoTime();
    }
}
