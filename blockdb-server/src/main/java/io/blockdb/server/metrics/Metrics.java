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
 * The Prometheus registry of a server, with its database, request and JVM metrics. docs/reference/metrics.md describes
 * them.
 *
 * <p>Threading: thread-safe.
 */
public final class Metrics implements AutoCloseable {
    /** The media type of {@link #scrape}. */
    public static final String CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8";

    private static final double NANOS_PER_SECOND = 1e9;

    private final Node node;
    private final Timings timings;
    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    private final RequestMetrics requests;
    private final JvmGcMetrics gcMetrics = new JvmGcMetrics();

    /**
     * Registers the metrics of a node and of the JVM.
     *
     * @param timings the latency histograms that the node's database updates
     * @param warnings the active warnings for the operator
     * @param duties the server's background tasks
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
        gcMetrics.bindTo(registry);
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
     * Records a completed request in the request metrics.
     *
     * @param route the path template of the matched route; empty if there is none
     * @param method the HTTP method
     * @param status the status of the response
     * @param nanos the duration of the request
     * @param bodyBytes the size of the response body
     */
    public void observe(String route, String method, int status, long nanos, long bodyBytes) {
        requests.observe(route, method, status, nanos, bodyBytes);
    }

    /**
     * Registers a gauge.
     *
     * @param name the full metric name
     * @param help the description, in one sentence
     * @param value provides the value at each scrape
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
     * Registers a gauge with several labelled series.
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
     * Registers a counter.
     *
     * @param name the metric name without the suffix {@code _total}
     * @param help the description, in one sentence
     * @param value provides the value at each scrape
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

    /** Returns all metrics in the Prometheus text format. */
    public String scrape() {
        return registry.scrape(CONTENT_TYPE);
    }

    /** Returns the request counts, keyed by method, route and status, such as {@code "GET /api/v1/get/<key> 200"}. */
    public SortedMap<String, Long> requests() {
        return requests.counts();
    }

    /** Returns a latency summary for each timed stage of the storage engine, keyed by the stage's lower-case name. */
    public Map<String, TimeSummary> stages() {
        Map<String, TimeSummary> stages = new LinkedHashMap<>();
        for (Timings.Stage stage : Timings.Stage.values()) {
            stages.put(stage.name().toLowerCase(Locale.ROOT), TimeSummary.of(timings.of(stage)));
        }
        return stages;
    }

    /** Returns the database's statistics, or null if the database is not open. */
    public @Nullable Stats stats() {
        return DatabaseCollector.stats(node);
    }

    /**
     * Returns the node's time and the machine's time, together with the given timestamp of the newest block. All are in
     * microseconds since the Unix epoch.
     */
    public Clocks clocks(long newestBlock) {
        return node.clocks(newestBlock);
    }

    /** Closes the registry, and stops listening for garbage collections. */
    @Override
    public void close() {
        try (gcMetrics) {
            registry.close();
        }
    }

    /**
     * Enforces Prometheus' naming rules on two Micrometer metrics. It drops the CPU time in nanoseconds, which
     * {@code process_cpu_seconds} replaces, and renames the CPU count, because the suffix {@code _count} is reserved
     * for histograms.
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
