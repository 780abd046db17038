package io.blockdb.db.erasure;

import io.blockdb.db.state.BlockInfoCache;
import io.blockdb.db.state.ReadViewFactory;
import io.blockdb.io.Environment;
import java.io.IOException;
import java.util.concurrent.TimeUnit;

/**
 * Detects that the wall clock may have jumped far ahead, which would make recent values look old enough to erase. In
 * the ledger, such a jump looks the same as a long period without writes. So background erasure pauses for a day after
 * either, which gives an operator time to correct the clock.
 *
 * <p>Threading: not thread-safe.
 */
final class ClockJumpDetector {
    private static final long DAY = TimeUnit.DAYS.toMicros(1);

    /**
     * The gap between the timestamps of two consecutive blocks, in microseconds, above which a clock jump is suspected.
     */
    private static final long GAP = 7 * DAY;

    private final Environment.Clock clock;
    private final ReadViewFactory views;
    private final BlockInfoCache blocks;

    /**
     * A wall-clock reading in microseconds, taken together with the monotonic reading {@link #steadyNanos}. The two
     * clocks have stayed within a day of each other since.
     */
    private long steadyMicros;

    private long steadyNanos;

    ClockJumpDetector(Environment.Clock clock, ReadViewFactory views, BlockInfoCache blocks) {
        this.clock = clock;
        this.views = views;
        this.blocks = blocks;
        this.steadyMicros = clock.micros();
        this.steadyNanos = clock.nanos();
    }

    /**
     * Returns whether a suspicious gap between block timestamps ended within the last day, or still lasts. Returns
     * false once this process has seen a whole day pass on the monotonic clock without a jump.
     *
     * @param now the wall-clock time, in microseconds since the epoch
     */
    boolean isRecent(long now) throws IOException {
        long elapsedMicros = TimeUnit.NANOSECONDS.toMicros(clock.nanos() - steadyNanos);
        if (Math.abs(now - steadyMicros - elapsedMicros) > DAY) {
            steadyMicros = now;
            steadyNanos = clock.nanos();
        } else if (elapsedMicros >= DAY) {
            return false;
        }
        if (blocks.at(0).timestamp() > now - DAY) {
            return false;
        }
        long before = views.atTime(now - DAY).height();
        long after = before < views.present().height() ? blocks.at(before + 1).timestamp() : now;
        return Math.min(after, now) - blocks.at(before).timestamp() > GAP;
    }
}
