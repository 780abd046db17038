package io.blockdb.io;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The system's wall clock with large jumps filtered out, so that blocks get correct timestamps even if the clock is set
 * wrongly while the process runs. Block timestamps never decrease, so one block from the future would pin the
 * timestamps of all later blocks until real time catches up.
 *
 * <ul>
 *   <li>Steps of up to 10 seconds, such as NTP's small corrections, are adopted at once.
 *   <li>A larger step in either direction is a <i>jump</i>. This clock ignores it, keeps advancing with
 *       {@link System#nanoTime}, and logs a warning.
 *   <li>If the machine was suspended, and its clock is ahead by that duration, the step is correct and is adopted at
 *       once. Only Linux reports the time spent suspended.
 *   <li>A jump is adopted after 10 minutes if the system clock still has the new time. It was then a correction, or a
 *       virtual machine had been paused. A jump that is undone before that has no effect.
 *   <li>A cluster member adopts a jump at once if another member has the new time.
 *   <li>A new process starts with the system clock's time.
 * </ul>
 *
 * <p>Threading: thread-safe.
 */
final class ProcessClock implements Environment.Clock {
    private static final Logger LOG = LoggerFactory.getLogger(ProcessClock.class);

    /** The clock of this process. */
    static final ProcessClock SYSTEM = new ProcessClock(MachineClocks.SYSTEM);

    private static final long STEP_MICROS_MAX = 10_000_000;
    private static final long TRIAL_NANOS = TimeUnit.MINUTES.toNanos(10);

    /**
     * For this many microseconds after a comparison with the monotonic clock, the wall clock is trusted without another
     * comparison. A step this small would be adopted anyway.
     */
    private static final long UNCHECKED_MICROS = 1_000_000;

    /**
     * If reading the wall clock and the monotonic clock takes longer than this, the thread was paused in between, and
     * the readings cannot be compared.
     */
    private static final long APART_NANOS_MAX = 100_000_000;

    private static final int NANOS_PER_MICRO = 1_000;

    private final MachineClocks machine;

    /**
     * The wall-clock time of the last comparison that found no jump. It is {@link Long#MAX_VALUE} during a jump, which
     * forces a comparison on every call.
     */
    private volatile long checkedMicros;

    /** The difference in microseconds between this clock's time and the monotonic {@link MachineClocks#nanoTime}. */
    @GuardedBy("this")
    private long offset;

    /**
     * While a jump is being ignored, the difference in microseconds between the system clock's time and the monotonic
     * {@link MachineClocks#nanoTime}.
     */
    @GuardedBy("this")
    private long jumpedOffset;

    /** The {@link MachineClocks#nanoTime} at which the current jump was detected. */
    @GuardedBy("this")
    private long jumpedNanos;

    @GuardedBy("this")
    private boolean jumped;

    @GuardedBy("this")
    private long sleptNanos;

    ProcessClock(MachineClocks machine) {
        this.machine = machine;
        this.checkedMicros = machine.wallMicros();
        this.offset = checkedMicros - machine.nanoTime() / NANOS_PER_MICRO;
        this.sleptNanos = sleptNanos(0);
    }

    private long sleptNanos(long otherwise) {
        try {
            return machine.sleptNanos();
        } catch (IOException e) {
            return otherwise; // This system does not report the time spent suspended.
        }
    }

    @Override
    public long micros() {
        long wall = machine.wallMicros();
        long passed = wall - checkedMicros;
        return passed >= 0 && passed < UNCHECKED_MICROS ? wall : compareClocks();
    }

    private synchronized long compareClocks() {
        long nanos = machine.nanoTime();
        long wall = machine.wallMicros();
        long steady = nanos / NANOS_PER_MICRO + offset;
        if (machine.nanoTime() - nanos > APART_NANOS_MAX) {
            return steady;
        }
        long observedOffset = wall - nanos / NANOS_PER_MICRO;
        if (jumped && isStep(observedOffset - jumpedOffset)) {
            jumpedOffset = observedOffset;
            if (nanos - jumpedNanos < TRIAL_NANOS) {
                return steady;
            }
            LOG.warn(
                    "The machine's clock has kept its new time for 10 minutes, so it is used again. It is now {}.",
                    MessageTimeFormat.instant(wall));
            return adopt(observedOffset, wall);
        }
        if (!isStep(observedOffset - offset)) {
            long slept = sleptNanos(sleptNanos);
            offset += (slept - sleptNanos) / NANOS_PER_MICRO;
            sleptNanos = slept;
        }
        if (isStep(observedOffset - offset)) {
            if (jumped) {
                LOG.warn("The jump of the machine's clock was undone. It is now {}.", MessageTimeFormat.instant(wall));
            }
            return adopt(observedOffset, wall);
        }
        jumped = true;
        jumpedOffset = observedOffset;
        jumpedNanos = nanos;
        checkedMicros = Long.MAX_VALUE;
        steady = nanos / NANOS_PER_MICRO + offset;
        LOG.warn(
                "The machine's clock has jumped {} by {}, to {}. BlockDB ignores the jump and continues from {}. If the new time is right,"
                        + " it is used after 10 minutes, or at once after a restart. If not, set the clock.",
                wall > steady ? "ahead" : "back",
                MessageTimeFormat.length(wall - steady),
                MessageTimeFormat.instant(wall),
                MessageTimeFormat.instant(steady));
        return steady;
    }

    private static boolean isStep(long micros) {
        return Math.abs(micros) <= STEP_MICROS_MAX;
    }

    @GuardedBy("this")
    private long adopt(long observedOffset, long wall) {
        offset = observedOffset;
        jumped = false;
        checkedMicros = wall;
        return wall;
    }

    @Override
    public synchronized long jumpMicros() {
        compareClocks();
        return jumped ? jumpedOffset - offset : 0;
    }

    @Override
    public synchronized void acceptJump() {
        if (jumped) {
            offset = jumpedOffset;
            jumped = false;
            sleptNanos = sleptNanos(sleptNanos);
            LOG.warn(
                    "Another member has the new time of this machine's clock, so it is used. It is now {}.",
                    MessageTimeFormat.instant(compareClocks()));
        }
    }

    @Override
    public long nanos() {
        return machine.nanoTime();
    }
}
