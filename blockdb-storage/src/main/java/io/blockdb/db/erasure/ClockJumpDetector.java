package io.blockdb.db.erasure;

import io.blockdb.db.state.BlockInfoCache;
import io.blockdb.db.state.ReadViewFactory;
import io.blockdb.io.Environment;
import java.io.IOException;
import java.util.concurrent.TimeUnit;

/**
 * Tells whether the clock may have leapt far ahead, which would make young values look old. A ledger cannot tell such a
 * leap from a long pause. So the background erasure waits for a day after either, and the clock can be corrected.
 *
 * <p>Threading: one thread.
 */
final class ClockJumpDetector {
    private static final long DAY = TimeUnit.DAYS.toMicros(1);

    /** A shorter time between two blocks is not suspicious. */
    private static final long GAP = 7 * DAY;

    private final Environment.Clock clock;
    private final ReadViewFactory views;
    private final BlockInfoCache blocks;

    /** A time of the clock, and the monotonic time then. The two have kept pace since. */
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
     * Whether a gap in the ledger's times has ended within the last day, or still lasts; unless this process saw that
     * day pass.
     */
    boolean isRecent(long now) throws IOException {
        long watched = TimeUnit.NANOSECONDS.toMicros(clock.nanos() - steadyNanos);
        if (Math.abs(now - steadyMicros - watched) > DAY) {
            steadyMicros = now;
            steadyNanos = clock.nanos();
        } else if (watched >= DAY) {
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
