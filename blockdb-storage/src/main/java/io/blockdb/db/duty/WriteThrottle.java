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
 * Limits the rate of writes while background work is behind. It is a token bucket of bytes.
 *
 * <p>Each source reports a <i>pressure</i>, from 0 (it keeps up) to 1 (it is at its limit). At the highest pressure p,
 * a byte costs a time in proportion to p / (1 - p). That curve passes through every rate. So the pressure rises until
 * the writers are as fast as the background, and nobody has to know the speed of the disk.
 *
 * <p>A write may overdraw the bucket, and the next one waits for that. So a single write never waits for its own size.
 *
 * <p>Threading: any thread. While the bucket has tokens, a write takes no lock, reads no clock and asks no source.
 */
public final class WriteThrottle {
    /** What a byte costs at a pressure of one half. That allows 40 MB a second. */
    private static final double NANOS_PER_BYTE = 25;

    /** A higher pressure counts as this one, which allows 40 KB a second. */
    private static final double PRESSURE_MAX = 0.999;

    /** The size of the bucket. Without pressure, the sources are asked once for this many bytes. */
    private static final long BURST_BYTES = 64 << 10;

    /** The most that one write costs, so that the next one does not time out behind a huge one. */
    private static final long DELAY_NANOS_MAX = TimeUnit.SECONDS.toNanos(2);

    private final Environment.Clock clock;
    private final Map<String, DoubleSupplier> sources = new ConcurrentSkipListMap<>();
    private final AtomicLong tokens = new AtomicLong(BURST_BYTES);

    private final AtomicLong delayedNanos = new AtomicLong();

    private volatile DoubleSupplier peers = () -> 0;

    @GuardedBy("this")
    private long filledAt;

    /** Uses the machine's clock, for the same reason as a {@link Duty}. */
    public WriteThrottle() {
        this(Duty.MACHINE);
    }

    WriteThrottle(Environment.Clock clock) {
        this.clock = clock;
        this.filledAt = clock.nanos();
    }

    /** Sets the source with this name. Writers ask it, so it must be quick and must not wait for background work. */
    public void setSource(String name, DoubleSupplier pressure) {
        sources.put(name, pressure);
    }

    /**
     * Sets the pressure of a cluster's other members. It is no part of {@link #pressure}, which they ask for in turn.
     */
    public void setPeers(DoubleSupplier pressure) {
        peers = pressure;
    }

    /** The pressure of each source, by its name. */
    public Map<String, Double> pressures() {
        Map<String, Double> all = new TreeMap<>();
        sources.forEach((name, source) -> all.put(name, source.getAsDouble()));
        return all;
    }

    /** Counts a time during which writes have waited. */
    public void delayed(long nanos) {
        delayedNanos.addAndGet(nanos);
    }

    /** For how long at least one write has waited, since the database was opened. */
    public double delayedSeconds() {
        return delayedNanos.get() / 1e9;
    }

    /** The highest pressure of all sources. */
    public double pressure() {
        double highest = 0;
        for (DoubleSupplier source : sources.values()) {
            highest = Math.max(highest, source.getAsDouble());
        }
        return highest;
    }

    /** How long the next write must wait if the pressure stays as it is; 0 if it may go now. */
    public long delayNanos() {
        return tokens.get() >= 0 ? 0 : refill(Math.min(Math.max(pressure(), peers.getAsDouble()), PRESSURE_MAX));
    }

    /** Counts a write that goes ahead. */
    public void charge(long bytes) {
        tokens.addAndGet(-bytes);
    }

    private synchronized long refill(double pressure) {
        long now = clock.nanos();
        double nanosPerByte = NANOS_PER_BYTE * pressure / (1 - pressure);
        double earned = pressure > 0 ? (now - filledAt) / nanosPerByte : Double.POSITIVE_INFINITY;
        if (earned >= 1) { // Otherwise frequent calls would round all of the time away.
            filledAt = now;
        }
        long lowest = (long) (-DELAY_NANOS_MAX / nanosPerByte);
        long left = tokens.updateAndGet(before ->
                (long) Math.min(BURST_BYTES, (double) Math.max(lowest, before) + Math.floor(earned)));
        return left >= 0 ? 0 : (long) Math.ceil(-nanosPerByte * (double) left);
    }
}
