package io.blockdb.server.metrics;

import io.blockdb.db.Timings;
import io.prometheus.metrics.model.snapshots.ClassicHistogramBuckets;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.HistogramSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;

/**
 * Builds the Prometheus metric families of one scrape. Counter names are given without the suffix {@code _total}.
 *
 * <p>Threading: not thread-safe.
 */
final class MetricFamilies {
    private static final double NANOS_PER_SECOND = 1e9;

    private final Map<String, GaugeSnapshot.Builder> gauges = new HashMap<>();
    private final Map<String, CounterSnapshot.Builder> counters = new HashMap<>();
    private final List<MetricSnapshot> histograms = new ArrayList<>();
    private Labels common = Labels.EMPTY;

    /** Runs a task, and adds the label {@code shard} to the gauges and counters that the task adds. */
    void ofShard(int shard, Runnable task) {
        common = Labels.of("shard", Integer.toString(shard));
        task.run();
        common = Labels.EMPTY;
    }

    private GaugeSnapshot.Builder family(String name, String help) {
        return gauges.computeIfAbsent(
                name, unused -> GaugeSnapshot.builder().name(name).help(help));
    }

    /** Adds a gauge sample. */
    MetricFamilies gauge(String name, String help, double value) {
        family(name, help).dataPoint(point(common, value));
        return this;
    }

    /** Adds a gauge sample with exactly the given labels, even inside {@link #ofShard}. */
    MetricFamilies gauge(String name, String help, Labels labels, double value) {
        family(name, help).dataPoint(point(labels, value));
        return this;
    }

    MetricFamilies gauge(String name, String help, long value) {
        return gauge(name, help, (double) value);
    }

    private static GaugeSnapshot.GaugeDataPointSnapshot point(Labels labels, double value) {
        return GaugeSnapshot.GaugeDataPointSnapshot.builder()
                .labels(labels)
                .value(value)
                .build();
    }

    /** Adds one gauge sample for each map entry, with the entry's key as the value of {@code label}. */
    <T> MetricFamilies gauges(
            String name, String help, String label, Map<String, T> values, ToDoubleFunction<T> value) {
        GaugeSnapshot.Builder family = family(name, help);
        values.forEach((key, each) -> family.dataPoint(point(common.add(label, key), value.applyAsDouble(each))));
        return this;
    }

    /** Adds a counter sample. Its value must not decrease while the database is open. */
    MetricFamilies counter(String name, String help, double value) {
        counters.computeIfAbsent(
                        name, unused -> CounterSnapshot.builder().name(name).help(help))
                .dataPoint(CounterSnapshot.CounterDataPointSnapshot.builder()
                        .labels(common)
                        .value(value)
                        .build());
        return this;
    }

    MetricFamilies counter(String name, String help, long value) {
        return counter(name, help, (double) value);
    }

    /** Adds a histogram of durations in seconds, with one series for each set of labels. */
    MetricFamilies histogram(String name, String help, Map<Labels, Timings.Histogram> recorded) {
        HistogramSnapshot.Builder family =
                HistogramSnapshot.builder().name(name).help(help);
        recorded.forEach((labels, histogram) -> family.dataPoint(HistogramSnapshot.HistogramDataPointSnapshot.builder()
                .labels(labels)
                .sum(histogram.sumNanos() / NANOS_PER_SECOND)
                .classicHistogramBuckets(ClassicHistogramBuckets.of(bounds(), histogram.counts()))
                .build()));
        histograms.add(family.build());
        return this;
    }

    /** Returns the upper bounds of the histogram buckets, in seconds. The last bound is infinite. */
    static List<Double> bounds() {
        List<Double> bounds = new ArrayList<>();
        for (long nanos : Timings.boundsNanos()) {
            bounds.add(nanos / NANOS_PER_SECOND);
        }
        bounds.add(Double.POSITIVE_INFINITY);
        return bounds;
    }

    MetricSnapshots snapshots() {
        List<MetricSnapshot> all = new ArrayList<>(histograms);
        gauges.values().forEach(family -> all.add(family.build()));
        counters.values().forEach(family -> all.add(family.build()));
        return new MetricSnapshots(all);
    }
}
