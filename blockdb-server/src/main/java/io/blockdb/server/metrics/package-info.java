/**
 * Monitoring of a server: Prometheus metrics, the status of background tasks, and warnings for the operator.
 *
 * <p>{@code Metrics} owns the registry. On each scrape, {@code DatabaseCollector} reads the statistics of the local
 * replicas and converts them with {@code MetricFamilies}, while {@code RequestMetrics} is updated as requests complete.
 * {@code ReplicaStats} carries a replica's statistics between members, and aggregates those of several shards.
 *
 * <p>{@code NodeDuties} lists the background tasks, and {@code Warnings} holds the conditions that need an operator's
 * attention. Both appear in the health report and as metrics. docs/reference/metrics.md describes every metric.
 */
@NullMarked
package io.blockdb.server.metrics;

import org.jspecify.annotations.NullMarked;
