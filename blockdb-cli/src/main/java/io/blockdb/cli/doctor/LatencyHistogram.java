package io.blockdb.cli.doctor;

/**
 * A log-linear histogram of latencies that uses constant memory. Each power of two is divided into eight buckets.
 *
 * <p>Threading: not thread-safe.
 */
public final class LatencyHistogram {
    private static final int PER_DOUBLING = 8;

    private final long[] buckets = new long[64 * PER_DOUBLING];
    private long count;

    /** Records an operation that took {@code nanos} nanoseconds. */
    public void add(long nanos) {
        buckets[bucket(Math.max(1, nanos))]++;
        count++;
    }

    /** Merges another histogram into this one. */
    public void add(LatencyHistogram other) {
        for (int i = 0; i < buckets.length; i++) {
            buckets[i] += other.buckets[i];
        }
        count += other.count;
    }

    /** Returns the number of recorded operations. */
    public long count() {
        return count;
    }

    /**
     * Returns a latency quantile in nanoseconds, accurate to one eighth, or 0 if the histogram is empty.
     *
     * @param fraction the quantile as a fraction, such as 0.99
     */
    public long quantile(double fraction) {
        long rank = (long) Math.ceil(fraction * count);
        long seen = 0;
        for (int i = 0; i < buckets.length; i++) {
            seen += buckets[i];
            if (seen >= rank && seen > 0) {
                return middle(i);
            }
        }
        return 0;
    }

    private static int bucket(long nanos) {
        int doubling = 63 - Long.numberOfLeadingZeros(nanos);
        long rest = nanos - (1L << doubling);
        return doubling * PER_DOUBLING + (int) (doubling < 3 ? rest << (3 - doubling) : rest >> (doubling - 3));
    }

    private static long middle(int bucket) {
        int doubling = bucket / PER_DOUBLING;
        double fraction = (bucket % PER_DOUBLING + 0.5) / PER_DOUBLING;
        return Math.round((1L << doubling) * (1 + fraction));
    }
}
