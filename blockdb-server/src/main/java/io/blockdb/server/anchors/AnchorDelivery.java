package io.blockdb.server.anchors;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.anchors.AnchorAcceptance;
import io.blockdb.anchors.AnchoredCheckpoint;
import io.blockdb.db.duty.Duty;
import io.blockdb.db.duty.StepResult;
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
 * The background task that sends one ledger's checkpoints to one anchor, and retries failures with backoff.
 *
 * <p>Threading: {@link #attempt} runs on the anchor's thread. The other methods are thread-safe.
 */
final class AnchorDelivery {
    private static final Logger LOG = LoggerFactory.getLogger(AnchorDelivery.class);

    final Anchor anchor;
    final Duty duty;
    private final AnchoredLedger ledger;
    private final String addressHash;

    private volatile AnchorFailure failure = AnchorFailure.NONE;
    private volatile boolean checked;

    /**
     * The height of the oldest block that is not yet anchored, as of the last status query that found such a block, or
     * -1 if none has.
     */
    private long unanchoredHeight = -1;

    /** When a status query first found {@link #unanchoredHeight} unanchored, in microseconds since the Unix epoch. */
    private long unanchoredSinceMicros;

    /**
     * Creates the task without starting it.
     *
     * @param pollInterval how often the task checks for a new checkpoint
     * @param interval the anchoring interval, which is also the longest pause between retries
     */
    AnchorDelivery(Anchor anchor, AnchoredLedger ledger, Duration pollInterval, Duration interval) {
        this.anchor = anchor;
        this.ledger = ledger;
        this.addressHash = UUID.nameUUIDFromBytes(anchor.address().getBytes(UTF_8))
                .toString()
                .replace("-", "")
                .substring(0, 16);
        this.duty = new Duty("anchor:" + anchor.name(), "sending checkpoints to " + anchor.name(), this::attempt)
                .every(pollInterval)
                .retryAfter(Duration.ofSeconds(1), interval)
                .awaitedWhen(() -> ledger.offered() == null)
                .behind("blocks", () -> Math.max(0, ledger.blocks() - acceptedBlocks()));
    }

    /** Returns the newest checkpoint that the anchor has accepted at its current address, or null if there is none. */
    @Nullable
    AnchoredCheckpoint accepted() {
        for (AnchoredCheckpoint each : ledger.newest()) {
            AnchorAcceptance acceptance = each.by(anchor.name());
            if (acceptance != null && acceptance.address().equals(addressHash)) {
                return each;
            }
        }
        return null;
    }

    /** Returns false if the last delivery attempt failed, otherwise true. */
    boolean works() {
        return failure.problem().isEmpty();
    }

    long acceptedBlocks() {
        AnchoredCheckpoint accepted = accepted();
        return accepted == null ? 0 : accepted.size();
    }

    /**
     * Sends the checkpoint that the ledger currently offers, and records the anchor's acceptance. Sends nothing if the
     * anchor has already accepted that many blocks.
     */
    private StepResult attempt() throws IOException {
        Checkpoint checkpoint = ledger.offered();
        if (checkpoint == null) {
            checked = false;
            return StepResult.STANDBY;
        }
        long size = acceptedBlocks();
        try {
            AnchorSubmission submission = ledger.submission(checkpoint, size);
            if (!checked) {
                anchor.check(submission);
                checked = true;
            }
            if (size < checkpoint.treeSize()) {
                String evidence = Base64.getEncoder().encodeToString(anchor.send(submission));
                AnchorAcceptance acceptance =
                        new AnchorAcceptance(anchor.kind(), anchor.name(), addressHash, ledger.now(), evidence);
                ledger.add(new AnchoredCheckpoint(checkpoint, List.of(acceptance)));
            }
            failure = AnchorFailure.NONE;
            return StepResult.DONE;
        } catch (IOException | RuntimeException e) {
            AnchorFailure before = failure;
            AnchorFailure now = AnchorFailure.of(e);
            if (now.alarm() && !before.alarm()) {
                LOG.error(
                        "anchor {} knows another history of {}: {}. {}",
                        anchor.name(),
                        ledger,
                        now.problem(),
                        AnchorFailure.ALARM_ADVICE);
            }
            // Keep an alarm when a later attempt fails for another reason, such as an outage.
            if (!ledger.isClosed() && (now.alarm() || !before.alarm())) {
                failure = now;
            }
            throw new IOException(now.problem(), e);
        }
    }

    /**
     * Returns the failure to report for this anchor. The anchor's own alarm takes precedence, then the ledger's
     * failure, and then any other failure of the anchor.
     *
     * @param ofLedger the failure that prevents the ledger from taking checkpoints, or {@link AnchorFailure#NONE}
     */
    AnchorFailure failure(AnchorFailure ofLedger) {
        AnchorFailure own = failure;
        return own.alarm() || ofLedger.problem().isEmpty() ? own : ofLedger;
    }

    /** Replaces this anchor's failure with the one that the leader reports, so that followers show it too. */
    void adoptLeaderFailure(AnchorFailure ofLeader) {
        failure = ofLeader;
    }

    /**
     * Returns the age of the block at {@code height}, or 0 if the block does not exist. If the block's timestamp is in
     * the future, the age counts from the first status query that found the block unanchored, so that an alert on the
     * age still fires.
     */
    private synchronized long ageSeconds(long height) {
        long written = ledger.timeOf(height);
        if (written < 0) {
            return 0;
        }
        if (height != unanchoredHeight) {
            unanchoredHeight = height;
            unanchoredSinceMicros = ledger.now();
        }
        return TimeUnit.MICROSECONDS.toSeconds(Math.max(0, ledger.now() - Math.min(written, unanchoredSinceMicros)));
    }

    AnchorStatus status(int shard, AnchorFailure ofLedger) {
        AnchoredCheckpoint accepted = accepted();
        long blocks = accepted == null ? 0 : accepted.size();
        AnchorFailure reported = failure(ofLedger);
        return new AnchorStatus(
                shard,
                anchor.name(),
                anchor.kind(),
                blocks,
                accepted == null
                        ? 0
                        : Objects.requireNonNull(accepted.by(anchor.name())).time(),
                ageSeconds(blocks),
                reported.problem(),
                reported.alarm());
    }
}
