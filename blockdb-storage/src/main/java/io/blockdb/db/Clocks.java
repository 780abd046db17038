package io.blockdb.db;

import io.blockdb.io.Environment;
import io.blockdb.io.MessageTimeFormat;
import java.time.InstantSource;
import org.jspecify.annotations.Nullable;

/**
 * A reading of three times that should agree, used to diagnose a wrong system clock. All are in microseconds since the
 * Unix epoch. docs/operate/clocks.md explains the effects of a wrong clock.
 *
 * @param time the current time as this process uses it
 * @param machine the time of the system clock. It differs from {@code time} while the process ignores a clock jump
 * @param newestBlock the timestamp of the newest block, or 0 if there is none
 */
public record Clocks(long time, long machine, long newestBlock) {
    /** The largest clock skew or clock adjustment that causes no warning. */
    private static final long DIFFERENCE_MICROS_MAX = 10_000_000;

    /**
     * The age of the newest block above which the clock's year is suspected to be wrong. The limit is high, because an
     * archive can be idle for months.
     */
    private static final long PAUSE_MICROS_MAX = 366L * 24 * 60 * 60 * 1_000_000;

    /**
     * Reads the process's time and the system clock, and combines them with the given timestamp of the newest block.
     */
    public static Clocks now(long newestBlock) {
        Environment.Clock clock = Environment.system().clock();
        long time = clock.micros();
        return new Clocks(time, time + clock.jumpMicros(), newestBlock);
    }

    /** Returns the wall clock that this process uses. It ignores a jump of the system clock for 10 minutes. */
    public static InstantSource calendar() {
        return Environment.system().clock()::instant;
    }

    /**
     * Returns a monotonic clock for measuring durations. It starts at the time of {@link #calendar}, and never jumps.
     */
    public static InstantSource steady() {
        return Environment.system().clock().steady();
    }

    /**
     * Returns a message with advice if the system clock has jumped, or the newest block is in the future, by more than
     * 10 seconds. Otherwise returns null.
     */
    public @Nullable String problem() {
        long jump = machine - time;
        if (Math.abs(jump) > DIFFERENCE_MICROS_MAX) {
            return "The clock of this machine has jumped " + (jump > 0 ? "ahead" : "back") + " by "
                    + MessageTimeFormat.length(jump)
                    + ": it says " + MessageTimeFormat.instant(machine) + ", and the time in use is "
                    + MessageTimeFormat.instant(time)
                    + ". If the clock is right, restart, or wait 10 minutes; if not, set it.";
        }
        if (newestBlock - time > DIFFERENCE_MICROS_MAX) {
            return "The clock is slow, or it was ahead when the newest block was written: " + difference()
                    + ". New blocks get the newest block's time until the clock has passed it. Until then their values do"
                    + " not age for --erase-after and --keep, and a new lifetime begins only then: give a time of expiry"
                    + " instead. The forecast of disk use and the age of a shard's open parts stand still. If the clock is"
                    + " slow, set it and restart; if it is right, see docs/operate/clocks.md.";
        }
        return null;
    }

    /** Returns whether the newest block is more than 366 days old, which suggests that the clock is ahead. */
    public boolean isLongPause() {
        return newestBlock > 0 && time - newestBlock > PAUSE_MICROS_MAX;
    }

    /**
     * Describes the current time, the newest block's timestamp and their difference. The result is a clause that
     * continues a message about the clock: "it says …, and the newest block is from …".
     */
    public String difference() {
        return "it says " + MessageTimeFormat.instant(time) + ", and the newest block is from "
                + MessageTimeFormat.instant(newestBlock) + ", " + MessageTimeFormat.length(newestBlock - time)
                + (newestBlock > time ? " later" : " earlier");
    }
}
