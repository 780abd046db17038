/**
 * A running connector's output to its operator. {@code FollowProgress} shows the status line and rate-limited warnings,
 * monitors the replication slot, and checks for cancellation. {@code FollowMetrics} computes the replication lag, and
 * writes the Prometheus metrics file.
 */
@NullMarked
package io.blockdb.postgres.progress;

import org.jspecify.annotations.NullMarked;
