package io.blockdb.server.security;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Counts failed login attempts by name, and locks a name out with exponential backoff: once a threshold is reached,
 * each further failure doubles the lockout. A name can be any string, such as a login name or a client address.
 * Failures are forgotten after a long enough time without new ones.
 *
 * <p>The number of tracked names is bounded, with LRU eviction.
 *
 * <p>Threading: thread-safe.
 */
final class Lockout {
    private static final int NAMES_MAX = 10_000;

    /** Caps the backoff's exponent to prevent overflow. Any lockout reaches its maximum length with fewer doublings. */
    private static final int DOUBLINGS_MAX = 30;

    private final int threshold;
    private final Duration first;
    private final Duration longest;
    private final Duration decayInterval;

    @GuardedBy("this")
    private final Map<String, Failures> failures = new LinkedHashMap<>(16, 0.75f, true) {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Failures> eldest) {
            return size() > NAMES_MAX;
        }
    };

    /**
     * The failure count and lockout state of one name.
     *
     * @param countedAt the start of the current decay interval, at whose end the count drops by one
     * @param forgottenAt when all of the name's failures are forgotten
     */
    private record Failures(int count, Instant countedAt, Instant lockedUntil, Instant forgottenAt) {
        Failures less(int fewer, Instant at) {
            return new Failures(count - fewer, at, lockedUntil, forgottenAt);
        }
    }

    /**
     * Creates a counter of consecutive failures, which do not decay. Only a success or a long time without failures
     * resets the count.
     */
    Lockout(int threshold, Duration first, Duration longest) {
        this(threshold, first, longest, ChronoUnit.FOREVER.getDuration());
    }

    /**
     * Creates a counter whose failures decay over time. Use it for names that many people share, such as client
     * addresses, where honest mistakes must not accumulate forever.
     *
     * @param threshold the number of failures that causes a lockout
     * @param first the length of the first lockout
     * @param longest the maximum length of a lockout, and how long failures are remembered after a lockout
     * @param decayInterval the interval after which one failure is forgotten
     */
    Lockout(int threshold, Duration first, Duration longest, Duration decayInterval) {
        this.threshold = threshold;
        this.first = first;
        this.longest = longest;
        this.decayInterval = decayInterval;
    }

    /** Returns how much longer a name is locked out; zero if it is not. */
    synchronized Duration remaining(String name, Instant now) {
        Failures known = currentFailures(name, now);
        return known == null || !known.lockedUntil().isAfter(now)
                ? Duration.ZERO
                : Duration.between(now, known.lockedUntil());
    }

    private synchronized @Nullable Failures currentFailures(String name, Instant now) {
        Failures known = failures.get(name);
        if (known == null) {
            return null;
        }
        long decayed = Duration.between(known.countedAt(), now).dividedBy(decayInterval);
        if (!known.forgottenAt().isAfter(now) || decayed >= known.count()) {
            failures.remove(name);
            return null;
        }
        if (decayed > 0) {
            known = known.less((int) decayed, known.countedAt().plus(decayInterval.multipliedBy(decayed)));
            failures.put(name, known);
        }
        return known;
    }

    /** Records a failed attempt, and returns the length of the resulting lockout; zero if there is none. */
    synchronized Duration failed(String name, Instant now) {
        Failures known = currentFailures(name, now);
        int count = known == null ? 1 : known.count() + 1;
        Duration locked = Duration.ZERO;
        if (count >= threshold) {
            locked = first.multipliedBy(1L << Math.min(DOUBLINGS_MAX, count - threshold));
            locked = locked.compareTo(longest) > 0 ? longest : locked;
        }
        Instant until = now.plus(locked);
        failures.put(name, new Failures(count, known == null ? now : known.countedAt(), until, until.plus(longest)));
        return locked;
    }

    /** Clears a name's failures after a successful login, and returns how many there were. */
    synchronized int succeeded(String name, Instant now) {
        Failures known = currentFailures(name, now);
        failures.remove(name);
        return known == null ? 0 : known.count();
    }

    /** Subtracts {@code count} from a name's failures. */
    synchronized void reduceFailures(String name, int count, Instant now) {
        Failures known = count == 0 ? null : currentFailures(name, now);
        if (known != null && known.count() > count) {
            failures.put(name, known.less(count, known.countedAt()));
        } else if (known != null) {
            failures.remove(name);
        }
    }

    /** Returns the number of names that are tracked. */
    synchronized int size() {
        return failures.size();
    }
}
