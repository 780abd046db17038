package io.blockdb.testing;

import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;

/**
 * Waits for a condition by polling it on the caller's thread. The test fails if the time is up, if the thread is
 * interrupted, or if the condition throws. The limit is three minutes, unless {@code blockdb.await.seconds} sets another.
 */
public final class Await {
    private static final Duration LIMIT = Duration.ofSeconds(Long.getLong("blockdb.await.seconds", 180));
    private static final long USUAL_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final long LONGEST_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private Await() {}

    /** Waits until the condition is true. A failure names it with {@code what}. */
    public static void await(String what, Callable<Boolean> condition) {
        await(what, LIMIT, condition);
    }

    /** Waits until the condition is true, for at most {@code limit}. */
    public static void await(String what, Duration limit, Callable<Boolean> condition) {
        await(what, limit, condition, Boolean::booleanValue);
    }

    /** Returns the first expected value of the probe. A failure shows the last value. */
    public static <T> T await(Callable<T> probe, Predicate<? super T> expected) {
        return await("the expected value", LIMIT, probe, expected);
    }

    /** Returns the first expected value of the probe, and waits for at most {@code limit}. */
    public static <T> T await(String what, Duration limit, Callable<T> probe, Predicate<? super T> expected) {
        long begin = System.nanoTime();
        while (true) {
            long asked = System.nanoTime();
            T value = call(what, probe);
            if (expected.test(value)) {
                return value;
            }
            long now = System.nanoTime();
            if (now - begin > limit.toNanos() || Thread.interrupted()) {
                throw new AssertionError("not within " + TimeUnit.NANOSECONDS.toSeconds(now - begin) + " s: " + what
                        + (value instanceof Boolean ? "" : ". The last value was: " + value));
            }
            LockSupport.parkNanos(pause(now - begin, now - asked));
        }
    }

    /** A short wait ends soon, and a costly probe leaves the processor to the work that it waits for. */
    private static long pause(long waitedNanos, long probeNanos) {
        return Math.max(Math.min(waitedNanos / 2, USUAL_PAUSE_NANOS), Math.min(5 * probeNanos, LONGEST_PAUSE_NANOS));
    }

    private static <T> T call(String what, Callable<T> probe) {
        try {
            return probe.call();
        } catch (RuntimeException e) {
            throw e;
        } catch (Exception e) {
            throw new AssertionError(what + ": " + e, e);
        }
    }
}
