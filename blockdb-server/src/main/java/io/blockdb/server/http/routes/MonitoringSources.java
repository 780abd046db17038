package io.blockdb.server.http.routes;

import io.blockdb.server.anchors.AnchorScheduler;
import io.blockdb.server.metrics.Metrics;
import io.blockdb.server.metrics.Warnings;
import java.time.Duration;

/**
 * The sources of the HTTP server's health reports and statistics.
 *
 * @param metrics the server's metrics
 * @param warnings the active warnings for the operator
 * @param anchors provides the status of the external anchors
 * @param version the server's version
 * @param startedNanos the {@link System#nanoTime} at which the server started
 */
public record MonitoringSources(
        Metrics metrics, Warnings warnings, AnchorScheduler anchors, String version, long startedNanos) {
    /** Returns how long the server has been running. */
    Duration uptime() {
        return Duration.ofNanos(System.nanoTime() - startedNanos);
    }
}
