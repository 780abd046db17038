package io.blockdb.db;

import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * Latency histograms for writes, reads and background tasks. Create an instance, pass it to
 * {@link Options#withTimings}, and read it at any time. An instance can be reused for the next database that is opened,
 * and then keeps accumulating. A database without an instance measures nothing.
 *
 * <p>Recording a duration takes one clock read and two atomic additions, and allocates nothing. A put reads the clock
 * nine times, which takes 0.25 µs, or an eighth of an unsynced put. The measurements never affect the engine's
 * behaviour.
 *
 * <p>Threading: thread-safe. A histogram may not include a duration that is being recorded while the histogram is read.
 */
public final class Timings {
    /** The operations, and the stages of a write, that have their own histogram. */
    public enum Stage {
        /** Encoding and hashing a batch's entries, in the writer's thread. */
        HASH,
        /** The time that a batch waits in the commit queue before it is taken for a block. */
        QUEUE,
        /** Validating a block's batches against the table definitions and the existing entries. */
        DECIDE,
        /** Encoding a block and passing it to the operating system, without the sync. */
        WRITE,
        /** Inserting a block's entries into the memtable. */
        INDEX,
        /** Waiting for an fsync of the ledger. */
        SYNC,
        /** The total latency of a batch, from hashing until it is acknowledged. */
        TOTAL,
        /**
         * A point read: looking up a key's newest entry and reading its value. Reads of absent keys may not be
         * recorded.
         */
        READ,
        /** Waiting for another transaction to release a lock. */
        LOCK,
        /** Flushing one memtable to an SSTable. */
        FLUSH,
        /** One compaction, including the flushes that interrupted it. */
        COMPACTION
    }

    /**
     * Upper bounds of the histogram buckets, in nanoseconds: 1, 2 and 5 times each power of ten from a microsecond to
     * 10 seconds.
     */
    private static final long[] BOUNDS = {
        1_000L,
        2_000L,
        5_000L,
        10_000L,
        20_000L,
        50_000L,
        100_000L,
        200_000L,
        500_000L,
        1_000_000L,
        2_000_000L,
        5_000_000L,
        10_000_000L,
        20_000_000L,
        50_000_000L,
        100_000_000L,
        200_000_000L,
        500_000_000L,
        1_000_000_000L,
        2_000_000_000L,
        5_000_000_000L,
        10_000_000_000L
    };

    /**
     * The array index of the sum of all durations. It follows the bucket counts, which include a final unbounded
     * bucket.
     */
    private static final int SUM = BOUNDS.length + 1;

    private static final Timings OFF = new Timings(false);

    private final boolean enabled;
    /** For each stage, the bucket counts followed by the sum of all durations in nanoseconds. */
    private final Map<Stage, AtomicLongArray> recorded = new EnumMap<>(Stage.class);

    /** Creates empty histograms, with recording enabled. */
    public Timings() {
        this(true);
    }

    private Timings(boolean enabled) {
        this.enabled = enabled;
        for (Stage stage : Stage.values()) {
            recorded.put(stage, new AtomicLongArray(SUM + 1));
        }
    }

    /** Returns the shared instance that records nothing. */
    static Timings off() {
        return OFF;
    }

    /**
     * The distribution of one stage's durations.
     *
     * @param counts the number of durations in each bucket, not cumulative. {@link Timings#boundsNanos} gives the
     *     buckets' upper bounds, and the last count is for the durations above the last bound
     * @param sumNanos the sum of all durations, in nanoseconds
     */
    public record Histogram(List<Long> counts, long sumNanos) {
        /** Returns the total number of recorded durations. */
        public long count() {
            return counts.stream().mapToLong(Long::longValue).sum();
        }
    }

    /**
     * Returns the inclusive upper bounds of the buckets, in nanoseconds and in ascending order. A histogram has one
     * more bucket, which is unbounded.
     */
    public static long[] boundsNanos() {
        return BOUNDS.clone();
    }

    /** Returns a copy of a stage's current histogram. */
    public Histogram of(Stage stage) {
        AtomicLongArray buckets = buckets(stage);
        Long[] counts = new Long[SUM];
        for (int i = 0; i < counts.length; i++) {
            counts[i] = buckets.get(i);
        }
        return new Histogram(List.of(counts), buckets.get(SUM));
    }

    /** Returns a start time for {@link #record}, in nanoseconds; 0 if recording is disabled. */
    public long now() {
        return enabled ? System.nanoTime() : 0;
    }

    /**
     * Records the time from {@code since} until now as a duration of the given stage. Returns the current time, for use
     * as the next stage's start, or 0 if recording is disabled.
     */
    public long record(Stage stage, long since) {
        if (!enabled) {
            return 0;
        }
        long now = System.nanoTime();
        add(stage, now - since);
        return now;
    }

    /** Records a duration of the given stage, unless recording is disabled. */
    void add(Stage stage, long nanos) {
        if (enabled) {
            AtomicLongArray buckets = buckets(stage);
            buckets.getAndIncrement(bucketOf(nanos));
            buckets.getAndAdd(SUM, nanos);
        }
    }

    private AtomicLongArray buckets(Stage stage) {
        AtomicLongArray buckets = recorded.get(stage);
        if (buckets == null) {
            throw new AssertionError(stage);
        }
        return buckets;
    }

    private static int bucketOf(long nanos) {
        int low = 0;
        int high = BOUNDS.length;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (nanos <= BOUNDS[middle]) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        return low;
    }
}
