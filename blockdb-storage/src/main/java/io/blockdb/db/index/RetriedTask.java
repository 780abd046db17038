package io.blockdb.db.index;

import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A kind of background work that is retried after a failure: soon at first, then after increasing delays.
 * A caller that waits for the work shortens the delay.
 *
 * <p>Threading: the thread that does the work, except for {@link #problem}.
 */
final class RetriedTask {
    private static final Logger LOG = LoggerFactory.getLogger(RetriedTask.class);

    private static final long FIRST_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    /** A single failure is retried before anybody is notified. */
    private static final int FAILURES_TO_TELL = 2;

    private final String name;
    private final long longestWaitNanos;
    private int failures;
    private long waitNanos;
    private long begunAt;
    private long failedAt;

    /** Message of the last failure while the work keeps failing, else null. */
    private volatile @Nullable String problem;

    /**
     * @param name a description of the work, such as "flushing the index"
     * @param longestWaitMillis the longest delay before the next try
     */
    RetriedTask(String name, long longestWaitMillis) {
        this.name = name;
        this.longestWaitNanos = TimeUnit.MILLISECONDS.toNanos(longestWaitMillis);
    }

    /**
     * Whether the work may be tried now.
     *
     * @param awaited whether somebody waits for the next try
     */
    boolean isDue(boolean awaited) {
        return failures == 0 || remainingNanos(awaited) == 0;
    }

    /**
     * Time until the next try, or {@link Long#MAX_VALUE} if the last try succeeded. If somebody waits for it, the delay
     * is only as long as the failed try took. So at most half of the time goes into tries that fail.
     */
    long remainingNanos(boolean awaited) {
        if (failures == 0) {
            return Long.MAX_VALUE;
        }
        long wait = awaited ? Math.min(waitNanos, Math.max(FIRST_WAIT_NANOS, failedAt - begunAt)) : waitNanos;
        return Math.max(0, wait - (System.nanoTime() - failedAt));
    }

    /** Records that a try begins. */
    void begins() {
        begunAt = System.nanoTime();
    }

    /** Records a failure. Returns whether the work keeps failing, so that waiting callers must be notified. */
    boolean failed(Throwable cause) {
        failures++;
        waitNanos = failures == 1 ? FIRST_WAIT_NANOS : Math.min(2 * waitNanos, longestWaitNanos);
        failedAt = System.nanoTime();
        String text = cause.getMessage() == null ? cause.toString() : cause.getMessage();
        if (Integer.bitCount(failures) == 1) { // the 1st, 2nd, 4th, 8th … of them
            LOG.warn("{} failed and will be retried: {}", name, text);
        }
        boolean keepsFailing = failures >= FAILURES_TO_TELL;
        if (keepsFailing) {
            problem = name + " keeps failing and is retried: " + text;
        }
        return keepsFailing;
    }

    /** Records a success. Returns whether the previous try had failed. */
    boolean succeeded() {
        if (failures == 0) {
            return false;
        }
        LOG.info("{} works again after {} failures", name, failures);
        failures = 0;
        problem = null;
        return true;
    }

    /** What keeps failing and why, or null. Any thread. */
    @Nullable
    String problem() {
        return problem;
    }
}
