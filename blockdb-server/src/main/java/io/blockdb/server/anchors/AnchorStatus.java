package io.blockdb.server.anchors;

import io.blockdb.anchors.AnchorAcceptance;

/**
 * The progress of one anchor for one ledger.
 *
 * @param shard the ledger's shard number, or 0 without shards
 * @param name the anchor's {@link Anchor#name}
 * @param kind the type of service
 * @param blocks the block count of the newest checkpoint that the anchor has accepted, or 0 if there is none
 * @param acceptedAt when it accepted that checkpoint, in microseconds since the Unix epoch, or 0 if there is none
 * @param ageSeconds the age of the oldest block that is not yet anchored, or 0 if all are
 * @param problem why the last attempt failed, or empty if it succeeded
 * @param alarm whether the problem is that the anchor holds a conflicting history
 */
public record AnchorStatus(
        int shard,
        String name,
        AnchorAcceptance.Kind kind,
        long blocks,
        long acceptedAt,
        long ageSeconds,
        String problem,
        boolean alarm) {
    /** Returns {@code ok}, {@code failing}, or {@code inconsistent} for an alarm. */
    public String state() {
        return alarm ? "inconsistent" : problem.isEmpty() ? "ok" : "failing";
    }
}
