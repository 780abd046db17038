package io.blockdb.cli.audit;

import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * What an auditor demands of the times and the locks of the anchors.
 *
 * @param maxAge how long a block may wait for an anchor
 * @param minLock how long from now a checkpoint in a bucket must stay locked
 * @param since the times of anchors from then on decide; null for the default
 */
record AuditRules(
        Duration maxAge, Duration minLock, @Nullable Instant since) {
    /** How far the clocks of the database, an anchor and the auditor may differ. */
    static final Duration SKEW = Duration.ofMinutes(5);

    boolean isAhead(Instant dated, Instant seen) {
        return dated.isAfter(seen.plus(SKEW));
    }

    boolean isLate(Instant dated, Instant anchored) {
        return dated.plus(maxAge).plus(SKEW).isBefore(anchored);
    }

    /** Whether a block that was dated ahead of this anchor fails the audit. It may have freed a value for good. */
    boolean failsIfAhead(Instant anchored) {
        return since == null || !anchored.isBefore(since);
    }

    /** Whether it fails the audit that this anchor came late. By default an outage does not do that for ever. */
    boolean failsIfLate(Instant anchored, Instant now) {
        return !anchored.isBefore(since == null ? now.minus(maxAge) : since);
    }
}
