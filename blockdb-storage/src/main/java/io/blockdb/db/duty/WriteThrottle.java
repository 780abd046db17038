package io.blockdb.db.duty;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.io.Environment;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.DoubleSupplier;

/**
 * Applies backpressure to writes while background work is behind, with a token bucket of bytes.
 *
 * <p>Each registered source, such as compaction, reports a <i>pressure</i> from 0 (it keeps up) to 1 (it is at its
 * limit). With p as the highest pressure, each byte costs a time proportional to p / (1 - p). For any write rate there
 * is a pressure that enforces it, so the pressure rises until writers match the speed of the background work. The speed
 * of the disk need not be known.
 *
 * <p>A write may overdraw the bucket, and the next write waits for the deficit. A write therefore never waits because
 * of its own size.
 *
 * <p>Threading: thread-safe. While the bucket has tokens, a write takes no lock, reads no clock and polls no source.
 */
public final class WriteThrottle {
    /** The delay per byte at a pressure of 0.5, which allows 40 MB a second. */
    private static final double NANOS_PER_BYTE = 25;

    /** The cap on the pressure, at which writers still get 40 KB a second. */
    private static final double PRESSURE_MAX = 0.999;

    /** The capacity of the token bucket. Without pressure, the sources are polled once per this many bytes written. */
    private static final long BURST_BYTES = 64 << 10;

    /** The longest delay that one write can cause, so that the write after a huge one does not time out. */
    private static final long DELAY_NANOS_MAX = TimeUnit.SECONDS.toNanos(2);

    private final Environment.Clock clock;
    private final Map<String, DoubleSupplier> sources = new ConcurrentSkipListMap<>();
    private final AtomicLong tokens = new AtomicLong(BURST_BYTES);

    private final AtomicLong delayedNanos = new AtomicLong();

    private volatile DoubleSupplier peers = () -> 0;

    @GuardedBy("this")
    private long filledAt;

    /**
     * Creates a throttle on the system clock, because writers wait in real time even if the database's clock is
     * simulated.
     */
    public WriteThrottle() {
        this(Duty.MACHINE);
    }

    WriteThrottle(Environment.Clock clock) {
        this.clock = clock;
        this.filledAt = clock.nanos();
    }

    /**
     * Registers or replaces a named source of pressure. Writers poll it, so it must be fast and must not wait for
     * background work.
     */
    public void setSource(String name, DoubleSupplier pressure) {
        sources.put(name, pressure);
    }

    /**
     * Sets the supplier of the pressure on a cluster's other members. Their pressure also slows local writes. It is
     * excluded from {@link #pressure}, because this member reports that value to the others.
     */
    public void setPeers(DoubleSupplier pressure) {
        peers = pressure;
    }

    /** Returns the current pressure of each local source, by name. */
    public Map<String, Double> pressures() {
        Map<String, Double> all = new TreeMap<>();
        sources.forEach((name, source) -> all.put(name, source.getAsDouble()));
        return all;
    }

    /** Adds to the total time during which writes were delayed. */
    public void delayed(long nanos) {
        delayedNanos.addAndGet(nanos);
    }

    /** Returns the total time, since the database was opened, during which at least one write was delayed. */
    public double delayedSeconds() {
        return delayedNanos.get() / 1e9;
    }

    /** Returns the highest pressure of all local sources, from 0 to 1. */
    public double pressure() {
        double highest = 0;
        for (DoubleSupplier source : sources.values()) {
            highest = Math.max(highest, source.getAsDouble());
        }
        return highest;
    }

    /**
     * Returns how many nanoseconds the next write must wait if the pressure stays the same; 0 if it may proceed now.
     */
    public long delayNanos() {
        return tokens.get() >= 0 ? 0 : refill(Math.min(Math.max(pressure(), peers.getAsDouble()), PRESSURE_MAX));
    }

    /** Takes the tokens for a write that is proceeding. This may overdraw the bucket. */
    public void charge(long bytes) {
        tokens.addAndGet(-bytes);
    }

    private synchronized long refill(double pressure) {
        long now = clock.nanos();
        double nanosPerByte = NANOS_PER_BYTE * pressure / (1 - pressure);
        double earned = pressure > 0 ? (now - filledAt) / nanosPerByte : Double.POSITIVE_INFINITY;
        if (earned >= 1) { // Keep fractions of a token, or frequent calls would round all elapsed time away.
            filledAt = now;
        }
        long lowest = (long) (-DELAY_NANOS_MAX / nanosPerByte);
        long left = tokens.updateAndGet(before ->
                (long) Math.min(BURST_BYTES, (double) Math.max(lowest, before) + Math.floor(earned)));
        return left >= 0 ? 0 : (long) Math.ceil(-nanosPerByte * (double) left);
    }
}
