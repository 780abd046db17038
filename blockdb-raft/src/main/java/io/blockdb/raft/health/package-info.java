/**
 * Detects faults of a replica's disk, connections, clock and leader, and repairs those that it can.
 *
 * <p>{@link FaultMonitor} combines most checks. {@link DiskMonitor} and {@link SyncProbe} detect a hung, failing or
 * full disk, and {@link ApplyStall} handles entries that cannot be applied. {@link ReplicationProgress} measures the
 * lag behind the leader, and {@link StallWatchdog} reconnects or restarts Raft if there is no progress.
 * {@link DeadConnectionDetector} replaces dead connections.
 *
 * <p>{@link FastFailover} starts an election as soon as the leader's process dies. {@link ClockSkewMonitor} samples the
 * members' clocks, and {@link PeerPressure} slows local writers while another member's background tasks are behind.
 */
@NullMarked
package io.blockdb.raft.health;

import org.jspecify.annotations.NullMarked;
