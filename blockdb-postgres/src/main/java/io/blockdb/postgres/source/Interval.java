package io.blockdb.postgres.source;

import java.time.Duration;

/** A timer that a loop polls to find out whether a period has elapsed. The first period begins at construction. */
public final class Interval {

    private final long nanos;
    private long begun = System.nanoTime();

    public Interval(Duration period) {
        nanos = period.toNanos();
    }

    /** Returns whether the period has elapsed, and if so begins the next one. */
    public boolean isDue() {
        boolean due = System.nanoTime() - begun >= nanos;
        if (due) {
            restart();
        }
        return due;
    }

    public void restart() {
        begun = System.nanoTime();
    }
}
