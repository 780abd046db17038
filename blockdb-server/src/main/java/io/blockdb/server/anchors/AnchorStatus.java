package io.blockdb.server.anchors;

import io.blockdb.anchors.AnchorAcceptance;

/**
 * How far one anchor is with one ledger.
 *
 * @param shard the ledger; 0 if there is one
 * @param name as {@link Anchor#name}
 * @param kind what the anchor is
 * @param blocks the size of the newest checkpoint that it has accepted; 0: none
 * @param acceptedAt when it did, in microseconds; 0: never
 * @param ageSeconds the age of the oldest block that it lacks; 0 if it lacks none
 * @param problem why the last attempt failed; empty if it did not
 * @param alarm whether the problem is that the anchor knows another history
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
    /** One of {@code ok}, {@code failing} and {@code inconsistent}. */
    public String state() {
        return alarm ? "inconsistent" : problem.isEmpty() ? "ok" : "failing";
    }
}
