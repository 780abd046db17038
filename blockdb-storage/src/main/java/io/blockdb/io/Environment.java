package io.blockdb.io;

import java.security.SecureRandom;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import org.jspecify.annotations.Nullable;

/**
 * The storage engine's external dependencies, which tests can replace. The engine gets its timestamps, its random bytes
 * and its access to files from here. Only some timers, such as those of background tasks and the directory lock, use
 * the machine's clock directly.
 *
 * @param fileSystem access to files
 * @param clock the current time
 * @param randomness the source of ids, nonces and salts
 */
public record Environment(FileSystem fileSystem, Clock clock, Randomness randomness) {
    /**
     * Returns the real environment: this machine's files and clock, and random numbers from {@link SecureRandom}. If
     * the system clock jumps by more than 10 seconds, the new time is adopted only after 10 minutes, during which it
     * can be corrected (docs/operate/clocks.md).
     */
    public static Environment system() {
        return new Environment(new DiskFileSystem(), ProcessClock.SYSTEM, bytes -> Secure.RANDOM.nextBytes(bytes));
    }

    /**
     * A lazy holder for the {@link SecureRandom}, so that a command that only reads does not wait for the JDK's
     * security providers to load.
     */
    private static final class Secure {
        static final SecureRandom RANDOM = new SecureRandom();
    }

    /** Returns a copy of this environment with another file system. */
    public Environment withFileSystem(FileSystem files) {
        return new Environment(files, clock, randomness);
    }

    /**
     * Returns a copy of this environment that takes wall-clock time from {@code calendar}. Elapsed time still comes
     * from the original clock.
     */
    public Environment withCalendar(InstantSource calendar) {
        Clock replaced = new Clock() {
            @Override
            public long micros() {
                return ChronoUnit.MICROS.between(Instant.EPOCH, calendar.instant());
            }

            @Override
            public long nanos() {
                return clock.nanos();
            }
        };
        return new Environment(fileSystem, replaced, randomness);
    }

    /** The source of wall-clock time and of elapsed time. Implementations are thread-safe. */
    @FunctionalInterface
    public interface Clock {
        /** Returns the wall-clock time in microseconds since the Unix epoch. It may jump in both directions. */
        long micros();

        /** Returns the wall-clock time as an {@link Instant}. */
        default Instant instant() {
            return Instant.EPOCH.plus(micros(), ChronoUnit.MICROS);
        }

        /**
         * Returns how many microseconds the system clock is ahead of this clock, or a negative number if it is behind.
         * The result is 0 unless this clock is ignoring a jump of the system clock.
         */
        default long jumpMicros() {
            return 0;
        }

        /** Adopts the system clock's new time after a jump, because another machine has confirmed that time. */
        default void acceptJump() {}

        /**
         * Returns why this clock's time may be wrong, or null if there is no such reason. While there is one, retention
         * must not erase values because of their age.
         */
        default @Nullable String doubt() {
            return null;
        }

        /** Returns a reading in nanoseconds for measuring elapsed time, like {@link System#nanoTime}. */
        default long nanos() {
            return micros() * 1_000;
        }

        /**
         * Returns a time source that starts at the current time and then advances with {@link #nanos}, so that clock
         * jumps do not affect a long operation.
         */
        default InstantSource steady() {
            Instant begin = instant();
            long begun = nanos();
            return () -> begin.plusNanos(nanos() - begun);
        }
    }

    /** A source of unpredictable random bytes. Implementations are thread-safe. */
    @FunctionalInterface
    public interface Randomness {
        /** Fills the whole array with random bytes. */
        void fill(byte[] target);
    }
}
