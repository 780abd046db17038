package io.blockdb.cli.audit;

import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The auditor's requirements for how promptly blocks are anchored, and for how long checkpoints stay locked.
 *
 * @param maxAge the longest time that a block may remain unanchored
 * @param minLock the minimum remaining time of the object lock on a checkpoint in a bucket
 * @param since the earliest anchor time at which a late anchor or a post-dated block fails the audit; null for the
 *     defaults of {@link #failsIfAhead} and {@link #failsIfLate}
 */
record AuditRules(
        Duration maxAge, Duration minLock, @Nullable Instant since) {
    /** The tolerated clock skew between the database, an anchor and the auditor. */
    static final Duration SKEW = Duration.ofMinutes(5);

    boolean isAhead(Instant dated, Instant seen) {
        return dated.isAfter(seen.plus(SKEW));
    }

    boolean isLate(Instant dated, Instant anchored) {
        return dated.plus(maxAge).plus(SKEW).isBefore(anchored);
    }

    /**
     * Returns whether a post-dated block fails the audit, given the time at which it was anchored. A block is
     * post-dated if its timestamp is later than that time.
     *
     * <p>Without {@code since}, every such block fails. It shows that the database's clock was ahead, so a retention
     * period may have ended early, and values may have been erased for good.
     */
    boolean failsIfAhead(Instant anchored) {
        return since == null || !anchored.isBefore(since);
    }

    /**
     * Returns whether a late anchor with the given time fails the audit. Without {@code since}, it fails only if its
     * time is within the last {@code maxAge}, so that one outage does not fail all later audits.
     */
    boolean failsIfLate(Instant anchored, Instant now) {
        return !anchored.isBefore(since == null ? now.minus(maxAge) : since);
    }
}
