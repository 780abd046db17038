package io.blockdb.postgres.source;

import java.time.Duration;

/** Tells a loop when a period has passed. */
public final class Interval {

    private final long nanos;
    private long begun = System.nanoTime();

    public Interval(Duration period) {
        nanos = period.toNanos();
    }

    /** Whether the period is over. If so, the next one begins. */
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
