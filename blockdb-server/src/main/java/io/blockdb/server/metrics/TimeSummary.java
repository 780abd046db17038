package io.blockdb.server.metrics;

import io.blockdb.db.Timings;
import java.util.List;

/**
 * A human-readable summary of a latency histogram. All times are in milliseconds.
 *
 * @param count the number of measurements
 * @param meanMs the mean duration
 * @param p50Ms the approximate median
 * @param p99Ms the approximate 99th percentile
 */
public record TimeSummary(long count, double meanMs, double p50Ms, double p99Ms) {
    private static final double NANOS_PER_MILLI = 1e6;

    /** Summarises a histogram. All values are zero if it is empty. */
    static TimeSummary of(Timings.Histogram histogram) {
        long count = histogram.count();
        if (count == 0) {
            return new TimeSummary(0, 0, 0, 0);
        }
        return new TimeSummary(
                count,
                histogram.sumNanos() / NANOS_PER_MILLI / count,
                quantile(histogram.counts(), count, 0.5),
                quantile(histogram.counts(), count, 0.99));
    }

    /**
     * Estimates a quantile in milliseconds, by linear interpolation within its bucket. The result never exceeds the
     * last finite bucket bound.
     */
    private static double quantile(List<Long> counts, long count, double fraction) {
        long[] bounds = Timings.boundsNanos();
        double rank = fraction * count;
        double before = 0;
        for (int i = 0; i < bounds.length; i++) {
            long inBucket = counts.get(i);
            if (inBucket > 0 && before + inBucket >= rank) {
                long low = i == 0 ? 0 : bounds[i - 1];
                return (low + (bounds[i] - low) * (rank - before) / inBucket) / NANOS_PER_MILLI;
            }
            before += inBucket;
        }
        return bounds[bounds.length - 1] / NANOS_PER_MILLI;
    }
}
