package io.blockdb.io;

import java.security.SecureRandom;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import org.jspecify.annotations.Nullable;

/**
 * Everything that the engine needs from outside. No other code of the engine reads a clock, uses random numbers or
 * accesses a file.
 *
 * @param fileSystem access to files
 * @param clock the current time
 * @param randomness source of ids, nonces and salts
 */
public record Environment(FileSystem fileSystem, Clock clock, Randomness randomness) {
    /**
     * The environment of this machine: its files, its clock, and random numbers from {@link SecureRandom}. If the clock
     * jumps by more than 10 seconds, the new time is used only after 10 minutes, during which it can be corrected
     * (docs/operate/clocks.md).
     */
    public static Environment system() {
        return new Environment(new DiskFileSystem(), ProcessClock.SYSTEM, bytes -> Secure.RANDOM.nextBytes(bytes));
    }

    /** The first use initializes it, so a command that only reads does not wait for the JDK's security providers. */
    private static final class Secure {
        static final SecureRandom RANDOM = new SecureRandom();
    }

    /** A copy with other files. */
    public Environment withFileSystem(FileSystem files) {
        return new Environment(files, clock, randomness);
    }

    /** A copy with another source of the current time. It measures elapsed time as before. */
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

    /** The time. Implementations are thread-safe. */
    @FunctionalInterface
    public interface Clock {
        /** The current time in microseconds since the Unix epoch. It may jump in both directions. */
        long micros();

        /** The current time. */
        default Instant instant() {
            return Instant.EPOCH.plus(micros(), ChronoUnit.MICROS);
        }

        /**
         * How far the machine's clock is ahead of this one, in microseconds. 0 unless it has jumped and this clock
         * ignores the jump.
         */
        default long jumpMicros() {
            return 0;
        }

        /** Stops ignoring the jump, because another machine has confirmed the new time. */
        default void acceptJump() {}

        /** Why this time may be wrong, so that no value should be erased for its age; null if there is no reason. */
        default @Nullable String doubt() {
            return null;
        }

        /** For measuring elapsed time, like {@link System#nanoTime}. */
        default long nanos() {
            return micros() * 1_000;
        }

        /** A clock that starts with the current time and never jumps, for operations that take a while. */
        default InstantSource steady() {
            Instant begin = instant();
            long begun = nanos();
            return () -> begin.plusNanos(nanos() - begun);
        }
    }

    /** Unpredictable bytes. Implementations are thread-safe. */
    @FunctionalInterface
    public interface Randomness {
        /** Fills the whole array with random bytes. */
        void fill(byte[] target);
    }
}
