package io.blockdb.server.security;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Counts failed attempts under a name and locks the name out for a while. Each further failure doubles the time.
 * Failures are forgotten after a long enough time without new ones.
 *
 * <p>The number of names is limited: the name that was not used for the longest time is forgotten first. Threading: any
 * thread.
 */
final class Lockout {
    private static final int NAMES_MAX = 10_000;

    /** More doublings than any lockout needs to reach its maximum. */
    private static final int DOUBLINGS_MAX = 30;

    private final int failuresFree;
    private final Duration first;
    private final Duration longest;
    private final Duration fading;

    @GuardedBy("this")
    private final Map<String, Failures> failures = new LinkedHashMap<>(16, 0.75f, true) {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Failures> eldest) {
            return size() > NAMES_MAX;
        }
    };

    /**
     * @param countedAt time from which the next failure fades
     */
    private record Failures(int count, Instant countedAt, Instant lockedUntil, Instant forgottenAt) {
        Failures less(int fewer, Instant at) {
            return new Failures(count - fewer, at, lockedUntil, forgottenAt);
        }
    }

    /** Counts consecutive failures: only a success or a long time without failures removes them. */
    Lockout(int failuresFree, Duration first, Duration longest) {
        this(failuresFree, first, longest, ChronoUnit.FOREVER.getDuration());
    }

    /**
     * Counts the failures of many people, whose mistakes must not add up forever.
     *
     * @param failuresFree number of failures that causes a lockout
     * @param first length of the first lockout
     * @param longest length of the longest lockout, and how long failures are remembered after a lockout
     * @param fading interval after which one failure is forgotten
     */
    Lockout(int failuresFree, Duration first, Duration longest, Duration fading) {
        this.failuresFree = failuresFree;
        this.first = first;
        this.longest = longest;
        this.fading = fading;
    }

    /** How much longer a name is locked out; zero: it is not. */
    synchronized Duration remaining(String name, Instant now) {
        Failures known = known(name, now);
        return known == null || !known.lockedUntil().isAfter(now)
                ? Duration.ZERO
                : Duration.between(now, known.lockedUntil());
    }

    private synchronized @Nullable Failures known(String name, Instant now) {
        Failures known = failures.get(name);
        if (known == null) {
            return null;
        }
        long faded = Duration.between(known.countedAt(), now).dividedBy(fading);
        if (!known.forgottenAt().isAfter(now) || faded >= known.count()) {
            failures.remove(name);
            return null;
        }
        if (faded > 0) {
            known = known.less((int) faded, known.countedAt().plus(fading.multipliedBy(faded)));
            failures.put(name, known);
        }
        return known;
    }

    /** Records a failed attempt. Returns how long the name is locked out because of it. */
    synchronized Duration failed(String name, Instant now) {
        Failures known = known(name, now);
        int count = known == null ? 1 : known.count() + 1;
        Duration locked = Duration.ZERO;
        if (count >= failuresFree) {
            locked = first.multipliedBy(1L << Math.min(DOUBLINGS_MAX, count - failuresFree));
            locked = locked.compareTo(longest) > 0 ? longest : locked;
        }
        Instant until = now.plus(locked);
        failures.put(name, new Failures(count, known == null ? now : known.countedAt(), until, until.plus(longest)));
        return locked;
    }

    /** Forgets the failures under a name after a successful login. Returns how many there were. */
    synchronized int succeeded(String name, Instant now) {
        Failures known = known(name, now);
        failures.remove(name);
        return known == null ? 0 : known.count();
    }

    /** Forgets some of the failures under a name. */
    synchronized void reduceFailures(String name, int count, Instant now) {
        Failures known = count == 0 ? null : known(name, now);
        if (known != null && known.count() > count) {
            failures.put(name, known.less(count, known.countedAt()));
        } else if (known != null) {
            failures.remove(name);
        }
    }

    /** The number of names that are remembered. */
    synchronized int size() {
        return failures.size();
    }
}
