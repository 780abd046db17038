package io.blockdb.server.metrics;

import com.sun.management.OperatingSystemMXBean;
import io.blockdb.db.Clocks;
import io.blockdb.db.Stats;
import io.blockdb.db.Timings;
import io.blockdb.server.node.Node;
import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.binder.jvm.ClassLoaderMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.FileDescriptorMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.core.instrument.binder.system.UptimeMetrics;
import io.micrometer.core.instrument.config.MeterFilter;
import io.micrometer.core.instrument.config.MeterFilterReply;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.prometheus.metrics.core.metrics.Info;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import java.lang.management.ManagementFactory;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.function.DoubleSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * All metrics of a server: database, requests and JVM. docs/reference/metrics.md describes them.
 *
 * <p>Threading: any thread.
 */
public final class Metrics implements AutoCloseable {
    /** The media type of {@link #scrape}. */
    public static final String CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8";

    private static final double NANOS_PER_SECOND = 1e9;

    private final Node node;
    private final Timings timings;
    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private final RequestMetrics requests;
    private final JvmGcMetrics collections = new JvmGcMetrics();

    /**
     * Creates the metrics of a node.
     *
     * @param node the node
     * @param timings the timings that the node's database records to
     * @param warnings the current warnings
     * @param duties the background work
     * @param version the server's version
     */
    public Metrics(Node node, Timings timings, Warnings warnings, NodeDuties duties, String version) {
        this.node = node;
        this.timings = timings;
        registry.config().meterFilter(new PrometheusNameFilter());
        PrometheusRegistry prometheus = registry.getPrometheusRegistry();
        prometheus.register(new DatabaseCollector(node, timings, warnings, duties));
        Info.builder()
                .name("blockdb_build_info")
                .help("Always 1. The labels name the version of BlockDB and Java.")
                .labelNames("version", "java_version", "java_vendor")
                .register(prometheus)
                .addLabelValues(version, property("java.version"), property("java.vendor"));
        this.requests = new RequestMetrics(prometheus);
        new ClassLoaderMetrics().bindTo(registry);
        new JvmMemoryMetrics().bindTo(registry);
        new JvmThreadMetrics().bindTo(registry);
        collections.bindTo(registry);
        new ProcessorMetrics().bindTo(registry);
        counter("process_cpu_seconds", "CPU time used by this process.", Metrics::cpuSeconds);
        new UptimeMetrics().bindTo(registry);
        new FileDescriptorMetrics().bindTo(registry);
    }

    private static double cpuSeconds() {
        return ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system
                ? system.getProcessCpuTime() / NANOS_PER_SECOND
                : Double.NaN;
    }

    private static String property(String name) {
        return System.getProperty(name, "");
    }

    /**
     * Records a request that was answered.
     *
     * @param route the template of its route; empty if there was none
     * @param method its HTTP method
     * @param status the status of the response
     * @param nanos its duration in nanoseconds
     * @param bodyBytes size of the response body in bytes
     */
    public void observe(String route, String method, int status, long nanos, long bodyBytes) {
        requests.observe(route, method, status, nanos, bodyBytes);
    }

    /**
     * Adds a metric that can go up and down.
     *
     * @param name its full name
     * @param help its description, in one sentence
     * @param value provides its value at each scrape
     */
    public void gauge(String name, String help, DoubleSupplier value) {
        registry.getPrometheusRegistry()
                .register(() -> GaugeSnapshot.builder()
                        .name(name)
                        .help(help)
                        .dataPoint(GaugeSnapshot.GaugeDataPointSnapshot.builder()
                                .value(value.getAsDouble())
                                .build())
                        .build());
    }

    /**
     * Adds a metric with several series.
     *
     * @param series provides the value for each set of labels at each scrape
     */
    public void gauges(String name, String help, Supplier<Map<Map<String, String>, Double>> series) {
        registry.getPrometheusRegistry().register(() -> {
            GaugeSnapshot.Builder family = GaugeSnapshot.builder().name(name).help(help);
            series.get()
                    .forEach((labels, value) -> family.dataPoint(GaugeSnapshot.GaugeDataPointSnapshot.builder()
                            .labels(Labels.of(List.copyOf(labels.keySet()), List.copyOf(labels.values())))
                            .value(value)
                            .build()));
            return family.build();
        });
    }

    /**
     * Adds a metric that only goes up.
     *
     * @param name its name without the suffix {@code _total}
     * @param help its description, in one sentence
     * @param value provides its value at each scrape
     */
    public void counter(String name, String help, DoubleSupplier value) {
        registry.getPrometheusRegistry()
                .register(() -> CounterSnapshot.builder()
                        .name(name)
                        .help(help)
                        .dataPoint(CounterSnapshot.CounterDataPointSnapshot.builder()
                                .value(value.getAsDouble())
                                .build())
                        .build());
    }

    /** All metrics in the text format of Prometheus. */
    public String scrape() {
        return registry.scrape(CONTENT_TYPE);
    }

    /** The number of requests by method, route and status: {@code "GET /api/v1/get/<key> 200"}. */
    public SortedMap<String, Long> requests() {
        return requests.counts();
    }

    /** The durations of the stages of commits and reads, by name. */
    public Map<String, TimeSummary> stages() {
        Map<String, TimeSummary> stages = new LinkedHashMap<>();
        for (Timings.Stage stage : Timings.Stage.values()) {
            stages.put(stage.name().toLowerCase(Locale.ROOT), TimeSummary.of(timings.of(stage)));
        }
        return stages;
    }

    /** The database's statistics; null: no database is open. */
    public @Nullable Stats stats() {
        return DatabaseCollector.stats(node);
    }

    /** As {@link Node#clocks}. */
    public Clocks clocks(long newestBlock) {
        return node.clocks(newestBlock);
    }

    /** Stops measuring. */
    @Override
    public void close() {
        try (collections) {
            registry.close();
        }
    }

    /**
     * Renames two of Micrometer's metrics to follow Prometheus' naming rules: seconds instead of nanoseconds, and no
     * suffix {@code _count} outside of histograms.
     */
    private static final class PrometheusNameFilter implements MeterFilter {
        @Override
        public MeterFilterReply accept(Meter.Id id) {
            return id.getName().equals("process.cpu.time") ? MeterFilterReply.DENY : MeterFilterReply.NEUTRAL;
        }

        @Override
        public Meter.Id map(Meter.Id id) {
            return id.getName().equals("system.cpu.count") ? id.withName("system.cpus") : id;
        }
    }
}
