package io.blockdb.server.anchors;

import io.blockdb.server.metrics.Metrics;
import java.util.HashMap;
import java.util.Map;
import java.util.function.ToDoubleFunction;

/** Exports the status of each anchor as gauges, labelled by anchor and, with shards, by shard. */
record AnchorMetrics(AnchorScheduler anchors, boolean sharded) {
    void bindTo(Metrics metrics) {
        add(metrics, "age_seconds", "Age of the oldest block not yet anchored.", AnchorStatus::ageSeconds);
        add(metrics, "blocks", "Blocks that the anchor's newest checkpoint covers.", AnchorStatus::blocks);
        add(
                metrics,
                "failing",
                "1 if the last attempt has failed.",
                each -> each.problem().isEmpty() ? 0 : 1);
        add(metrics, "inconsistent", "1 if the anchor holds a conflicting history.", each -> each.alarm() ? 1 : 0);
    }

    private void add(Metrics metrics, String name, String help, ToDoubleFunction<AnchorStatus> value) {
        metrics.gauges("blockdb_anchor_" + name, help, () -> {
            Map<Map<String, String>, Double> series = new HashMap<>();
            for (AnchorStatus each : anchors.status()) {
                series.put(
                        sharded
                                ? Map.of("anchor", each.name(), "shard", Integer.toString(each.shard()))
                                : Map.of("anchor", each.name()),
                        value.applyAsDouble(each));
            }
            return series;
        });
    }
}
