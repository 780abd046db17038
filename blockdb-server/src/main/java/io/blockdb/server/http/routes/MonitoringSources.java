package io.blockdb.server.http.routes;

import io.blockdb.server.anchors.AnchorScheduler;
import io.blockdb.server.metrics.Metrics;
import io.blockdb.server.metrics.Warnings;
import java.time.Duration;

/**
 * The sources of what the HTTP interface reports about the server's condition.
 *
 * @param metrics counts requests
 * @param warnings the current warnings
 * @param anchors the anchors
 * @param version the server's version
 * @param startedNanos when the server started, by {@link System#nanoTime}
 */
public record MonitoringSources(
        Metrics metrics, Warnings warnings, AnchorScheduler anchors, String version, long startedNanos) {
    /** How long the server has been running. */
    Duration uptime() {
        return Duration.ofNanos(System.nanoTime() - startedNanos);
    }
}
