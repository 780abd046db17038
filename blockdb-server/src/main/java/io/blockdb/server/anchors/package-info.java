/**
 * Publishes each ledger's checkpoints to anchors: external services that the operator does not control, with which an
 * auditor can detect a rewritten history. See docs/audit/anchors.md.
 *
 * <p>{@code AnchorScheduler} owns the threads, and one {@code AnchoredLedger} per shard. On the leader, that class
 * takes a checkpoint at each interval, and {@code HeldCheckpoints} delays it until the continuous backup has its
 * blocks. One {@code AnchorDelivery} per ledger and anchor then sends it, retries failures, and has the evidence stored
 * in the data directory. Followers copy that evidence and any alarms from the leader ({@code LeaderPoller},
 * {@code AnchorUpdate}).
 *
 * <p>{@code Anchor} has four implementations: {@code ObjectLockAnchor}, {@code TimeStampAnchor}, {@code WitnessAnchor}
 * and {@code WebhookAnchor}. An anchor that holds a conflicting history throws an {@code InconsistentException}, which
 * raises an alarm. Reads and writes continue in every case.
 */
@NullMarked
package io.blockdb.server.anchors;

import org.jspecify.annotations.NullMarked;
