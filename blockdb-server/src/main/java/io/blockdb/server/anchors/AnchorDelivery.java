package io.blockdb.server.anchors;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.anchors.AnchorAcceptance;
import io.blockdb.anchors.AnchoredCheckpoint;
import io.blockdb.proof.Checkpoint;
import java.io.IOException;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings the checkpoints of one ledger to one anchor, and tries again after a failure.
 *
 * <p>Threading: {@link #attempt} in the anchor's thread, the rest in any.
 */
final class AnchorDelivery {
    private static final Logger LOG = LoggerFactory.getLogger(AnchorDelivery.class);
    private static final long FIRST_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

    final Anchor anchor;
    private final AnchoredLedger ledger;
    private final String address;
    private final long longestPause;

    private volatile AnchorFailure failure = AnchorFailure.NONE;
    private volatile boolean checked;
    private long pause;
    private long failedAt;

    AnchorDelivery(Anchor anchor, AnchoredLedger ledger, Duration interval) {
        this.anchor = anchor;
        this.ledger = ledger;
        this.address = UUID.nameUUIDFromBytes(anchor.address().getBytes(UTF_8))
                .toString()
                .replace("-", "")
                .substring(0, 16);
        this.longestPause = interval.toNanos();
    }

    /** The newest checkpoint that the anchor has accepted, or null. */
    @Nullable
    AnchoredCheckpoint accepted() {
        for (AnchoredCheckpoint each : ledger.newest()) {
            AnchorAcceptance acceptance = each.by(anchor.name());
            if (acceptance != null && acceptance.address().equals(address)) {
                return each;
            }
        }
        return null;
    }

    /** Sends the ledger's checkpoint, unless the anchor has it or a pause is not over. */
    void attempt() {
        Checkpoint checkpoint = ledger.offered();
        if (checkpoint == null) {
            checked = false;
            return;
        }
        AnchoredCheckpoint accepted = accepted();
        long size = accepted == null ? 0 : accepted.size();
        if (pause > 0 && System.nanoTime() - failedAt < pause) {
            return;
        }
        try {
            AnchorSubmission submission = ledger.submission(checkpoint, size);
            if (!checked) {
                anchor.check(submission);
                checked = true;
            }
            if (size < checkpoint.treeSize()) {
                String evidence = Base64.getEncoder().encodeToString(anchor.send(submission));
                AnchorAcceptance acceptance =
                        new AnchorAcceptance(anchor.kind(), anchor.name(), address, ledger.now(), evidence);
                ledger.add(new AnchoredCheckpoint(checkpoint, List.of(acceptance)));
            }
            pause = 0;
            report(AnchorFailure.NONE);
        } catch (IOException | RuntimeException e) {
            failedAt = System.nanoTime();
            pause = Math.min(longestPause, Math.max(FIRST_PAUSE_NANOS, 2 * pause));
            // An outage must not end an alarm.
            if (!ledger.isClosed() && (e instanceof InconsistentException || !failure.alarm())) {
                report(AnchorFailure.of(e));
            }
        }
    }

    private void report(AnchorFailure now) {
        AnchorFailure before = failure;
        failure = now;
        if (now.alarm() && !before.alarm()) {
            LOG.error("anchor {} knows another history of {}: {}", anchor.name(), ledger, now.problem());
        } else if (!now.problem().isEmpty() && before.problem().isEmpty()) {
            LOG.warn("anchor {} does not take the checkpoints of {}: {}", anchor.name(), ledger, now.problem());
        } else if (now.problem().isEmpty() && !before.problem().isEmpty()) {
            LOG.info("anchor {} takes the checkpoints of {} again", anchor.name(), ledger);
        }
    }

    /** @param ofLedger what keeps all anchors from getting a checkpoint */
    AnchorFailure failure(AnchorFailure ofLedger) {
        AnchorFailure own = failure;
        return own.alarm() || ofLedger.problem().isEmpty() ? own : ofLedger;
    }

    /** Takes over what the leader has found. */
    void adoptLeaderFailure(AnchorFailure ofLeader) {
        failure = ofLeader;
    }

    AnchorStatus status(int shard, AnchorFailure ofLedger) {
        AnchoredCheckpoint accepted = accepted();
        long blocks = accepted == null ? 0 : accepted.size();
        AnchorFailure shown = failure(ofLedger);
        return new AnchorStatus(
                shard,
                anchor.name(),
                anchor.kind(),
                blocks,
                accepted == null
                        ? 0
                        : Objects.requireNonNull(accepted.by(anchor.name())).time(),
                ledger.ageSeconds(blocks),
                shown.problem(),
                shown.alarm());
    }
}
