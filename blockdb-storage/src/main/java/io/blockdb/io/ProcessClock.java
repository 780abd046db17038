package io.blockdb.io;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The machine's clock without its jumps, so that blocks get the right time even if the clock is set wrong while the
 * process runs. The time of blocks never decreases, so one block from the future would determine the time of all later
 * blocks until the real time has caught up.
 *
 * <ul>
 *   <li>Steps of up to 10 seconds, such as the small corrections of NTP, are applied at once.
 *   <li>A larger step in either direction is a jump. This clock ignores it, continues with {@link System#nanoTime}, and
 *       logs a warning.
 *   <li>If the machine slept and its clock is ahead by exactly that time, the step is correct and applied at once. Only
 *       Linux reports how long it slept.
 *   <li>A jump is applied after 10 minutes if the machine's clock still has the new time. Then it was a correction, or
 *       a virtual machine had been paused. A jump that is undone before that has no effect.
 *   <li>A member of a cluster applies a jump at once if another member has the new time.
 *   <li>A new process starts with the time of the machine's clock.
 * </ul>
 *
 * <p>Threading: any thread.
 */
final class ProcessClock implements Environment.Clock {
    private static final Logger LOG = LoggerFactory.getLogger(ProcessClock.class);

    /** The clock of this process. */
    static final ProcessClock SYSTEM = new ProcessClock(MachineClocks.SYSTEM);

    private static final long STEP_MICROS_MAX = 10_000_000;
    private static final long TRIAL_NANOS = TimeUnit.MINUTES.toNanos(10);

    /**
     * For this long after a comparison, the machine's clock is used without another one. A step of this size would be
     * applied anyway.
     */
    private static final long UNCHECKED_MICROS = 1_000_000;

    /**
     * If the two clocks were read further apart than this, the thread was paused in between and they cannot be
     * compared.
     */
    private static final long APART_NANOS_MAX = 100_000_000;

    private static final int NANOS_PER_MICRO = 1_000;

    private final MachineClocks machine;

    /** The machine's time at the last comparison without a jump; in the far future during a jump. */
    private volatile long checkedMicros;

    /** Microseconds to add to {@link MachineClocks#nanoTime} to get this clock's time. */
    @GuardedBy("this")
    private long offset;

    /** The same offset for the machine's clock after its jump. */
    @GuardedBy("this")
    private long jumpedOffset;

    /** When the jump was noticed, by {@link MachineClocks#nanoTime}. */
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
            return otherwise; // the system does not report it
        }
    }

    @Override
    public long micros() {
        long wall = machine.wallMicros();
        long passed = wall - checkedMicros;
        return passed >= 0 && passed < UNCHECKED_MICROS ? wall : compared();
    }

    private synchronized long compared() {
        long nanos = machine.nanoTime();
        long wall = machine.wallMicros();
        long steady = nanos / NANOS_PER_MICRO + offset;
        if (machine.nanoTime() - nanos > APART_NANOS_MAX) {
            return steady;
        }
        long seen = wall - nanos / NANOS_PER_MICRO;
        if (jumped && isStep(seen - jumpedOffset)) {
            jumpedOffset = seen;
            if (nanos - jumpedNanos < TRIAL_NANOS) {
                return steady;
            }
            LOG.warn(
                    "The machine's clock has kept its new time for 10 minutes, so it is used again. It is now {}.",
                    MessageTimeFormat.instant(wall));
            return follow(seen, wall);
        }
        if (!isStep(seen - offset)) {
            long slept = sleptNanos(sleptNanos);
            offset += (slept - sleptNanos) / NANOS_PER_MICRO;
            sleptNanos = slept;
        }
        if (isStep(seen - offset)) {
            if (jumped) {
                LOG.warn("The jump of the machine's clock was undone. It is now {}.", MessageTimeFormat.instant(wall));
            }
            return follow(seen, wall);
        }
        jumped = true;
        jumpedOffset = seen;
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
    private long follow(long seen, long wall) {
        offset = seen;
        jumped = false;
        checkedMicros = wall;
        return wall;
    }

    @Override
    public synchronized long jumpMicros() {
        compared();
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
                    MessageTimeFormat.instant(compared()));
        }
    }

    @Override
    public long nanos() {
        return machine.nanoTime();
    }
}
