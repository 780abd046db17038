package io.blockdb.db;

import io.blockdb.io.Environment;
import io.blockdb.io.MessageTimeFormat;
import java.time.InstantSource;
import org.jspecify.annotations.Nullable;

/**
 * Three times that should agree, and advice if they do not. All are in microseconds since the Unix epoch.
 * docs/operate/clocks.md explains what a wrong clock does to a database.
 *
 * @param time the time that this process uses
 * @param machine the time of the machine's clock. It differs from {@code time} after a jump that the process does not
 *     follow
 * @param newestBlock the time of the newest block, or 0 if there is none
 */
public record Clocks(long time, long machine, long newestBlock) {
    /** Clocks of two machines may differ by this much, and a clock may be adjusted by this much, without a warning. */
    private static final long DIFFERENCE_MICROS_MAX = 10_000_000;

    /**
     * A longer gap since the newest block suggests that somebody mistyped the year. An archive may well be idle for
     * months.
     */
    private static final long PAUSE_MICROS_MAX = 366L * 24 * 60 * 60 * 1_000_000;

    /** Reads the clocks. */
    public static Clocks now(long newestBlock) {
        Environment.Clock clock = Environment.system().clock();
        long time = clock.micros();
        return new Clocks(time, time + clock.jumpMicros(), newestBlock);
    }

    /** The time that this process uses. */
    public static InstantSource calendar() {
        return Environment.system().clock()::instant;
    }

    /** A clock that starts at the time of {@link #calendar} and never jumps; for measuring durations. */
    public static InstantSource steady() {
        return Environment.system().clock().steady();
    }

    /** Describes what is certainly wrong and what to do, or returns null if nothing is. */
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

    /** Whether the newest block is so old that the clock may be ahead. */
    public boolean isLongPause() {
        return newestBlock > 0 && time - newestBlock > PAUSE_MICROS_MAX;
    }

    /** The clock's time and the newest block's time, as text that continues "the clock:". */
    public String difference() {
        return "it says " + MessageTimeFormat.instant(time) + ", and the newest block is from "
                + MessageTimeFormat.instant(newestBlock) + ", " + MessageTimeFormat.length(newestBlock - time)
                + (newestBlock > time ? " later" : " earlier");
    }
}
