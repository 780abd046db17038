package io.blockdb.server.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.io.Environment;
import io.blockdb.server.node.Node;
import io.blockdb.service.Task;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a stopping server may exit, and whether with code 0. It keeps this invariant: if all members have exited
 * with 0, the continuous backup has every acknowledged write.
 *
 * <p>Once its interfaces are closed, a server <i>owes</i> the backup all blocks up to its last acknowledged write.
 * There are three ways to settle that, in this order:
 *
 * <ol>
 *   <li>The leader uploads them. A follower asks it to, and stays in the Raft group meanwhile, so the member whose exit
 *       will end the quorum still gets a restore point that a majority has signed.
 *   <li>If that does not happen quickly and a majority keeps running, another member takes over the debt. A rolling
 *       restart therefore does not depend on the bucket.
 *   <li>Otherwise the server uploads from its {@link OwnReplicas}, which needs no leader.
 * </ol>
 *
 * <p>A crash cancels no debt: {@link BackupStatusFile} records that one is open, and a member has caught up with all
 * committed blocks before it serves again. A server that is stopped before that fails if the debt is still open.
 *
 * <p>Threading: the closing thread calls {@link #step}, which never waits for the bucket. The upload thread reports to
 * the other methods.
 */
final class BackupShutdown {
    /**
     * The numbers of blocks follow, by shard. A member that takes them over repeats the question. Older ones fail to
     * read it.
     */
    private static final String HANDOVER_TOPIC = "backup-handover?";

    /** How long the leader gets for the upload before the other ways are tried. */
    private static final Duration LEADER_TIMEOUT = Duration.ofSeconds(3);

    /** The least time for the upload, and the most for retrying one that fails, or for the clean-up after it. */
    private static final Duration RETRY_TIMEOUT = Duration.ofSeconds(8);

    private static final int FAILURES_MAX = 3;

    private final Node node;
    private final OwnReplicas replicas;
    private final BackupState state;
    private final BackupMembers members;
    private final LeaderProgress leader;
    private final Environment.Clock clock;
    private final boolean clustered;
    private final Duration timeout;

    /** Whether the previous process on this directory has ended without its final upload. */
    private final boolean inheritedDebt;

    /** By shard: the number of blocks that the backup must have. Empty for none. */
    private volatile List<Long> owed = List.of();

    private Phase phase = Phase.RUNNING;
    private long begunNanos;
    private long deadlineNanos;
    private int failures;
    private String failure = "it has taken too long";

    private enum Phase {
        RUNNING,
        /** The leader is expected to upload, whether that is this server or another one. */
        AWAITING_LEADER,
        /** Likewise, but this server also uploads if it is not the leader. */
        UPLOADING_ITSELF,
        /**
         * The backup has the blocks. Erasures and the release of the lease remain, which the next start can make up
         * for.
         */
        CLEANING_UP,
        SETTLED,
        FAILED
    }

    /** @param timeout how long an upload that makes progress may take */
    BackupShutdown(
            Node node,
            boolean clustered,
            Duration timeout,
            OwnReplicas replicas,
            BackupState state,
            BackupMembers members,
            LeaderProgress leader) {
        this.node = node;
        this.clustered = clustered;
        this.timeout = timeout.compareTo(RETRY_TIMEOUT) > 0 ? timeout : RETRY_TIMEOUT;
        this.replicas = replicas;
        this.state = state;
        this.members = members;
        this.leader = leader;
        this.clock = state.environment().clock();
        this.inheritedDebt = state.statusFile().isUploadOwed();
        state.statusFile().saveUploadOwed(true);
        node.answerAbout(HANDOVER_TOPIC, question -> Task.now(() -> takeOver(question)));
    }

    /** Whether a node has opened its database, and so may have acknowledged writes. */
    static boolean isOpen(Node node) {
        return node.opened().isDone() && !node.opened().isCompletedExceptionally();
    }

    private synchronized byte[] takeOver(byte[] question) {
        if (phase != Phase.RUNNING || !isOpen(node)) {
            return new byte[0];
        }
        String numbers = new String(question, UTF_8).substring(HANDOVER_TOPIC.length());
        owe(Arrays.stream(numbers.split(" ", -1)).map(Long::valueOf).toList());
        return question;
    }

    private void owe(List<Long> blocks) {
        List<Long> before = owed;
        owed = before.isEmpty()
                ? blocks
                : IntStream.range(0, blocks.size())
                        .mapToObj(shard -> Math.max(blocks.get(shard), before.get(shard)))
                        .toList();
    }

    /** Fixes what this server owes. Call it once the server acknowledges no more writes. */
    synchronized void begin() {
        begunNanos = clock.nanos();
        deadlineNanos = begunNanos + timeout.toNanos();
        if (!isOpen(node)) {
            failure = "the previous run has ended without one, and the database was not open yet";
            phase = inheritedDebt ? Phase.FAILED : Phase.SETTLED;
        } else if (clustered && node.clusterRole() == null) {
            phase = Phase.SETTLED; // This member was removed, so the remaining ones have applied all its writes.
        } else {
            try {
                owe(replicas.acknowledgedBlocks());
                phase = Phase.AWAITING_LEADER;
            } catch (IOException e) {
                failure = String.valueOf(e.getMessage());
                phase = Phase.FAILED;
            }
        }
    }

    /** Returns whether the server may exit. */
    boolean step() {
        if (isUploadPending() && leader.confirms(owed)) {
            recordUploaded();
        }
        if (isUploadPending()
                && clustered
                && (isOverdue() || node.leaderId().isEmpty() || isOlderThan(LEADER_TIMEOUT))) {
            recordHandover(handOver());
        }
        return hasEnded();
    }

    private boolean handOver() {
        String question = HANDOVER_TOPIC + owed.stream().map(String::valueOf).collect(Collectors.joining(" "));
        return members.hasMajorityWithoutSelf() && members.askAll(question).containsValue(question);
    }

    private synchronized void recordHandover(boolean accepted) {
        if (isUploadPending()) {
            phase = accepted ? Phase.SETTLED : Phase.UPLOADING_ITSELF;
        }
    }

    private synchronized boolean hasEnded() {
        // A member gives up only after it has tried the handover.
        if (isOverdue() && (phase == Phase.UPLOADING_ITSELF || (phase == Phase.AWAITING_LEADER && !clustered))) {
            phase = Phase.FAILED;
        } else if (isOverdue() && phase == Phase.CLEANING_UP) {
            phase = Phase.SETTLED;
        }
        return phase == Phase.SETTLED || phase == Phase.FAILED;
    }

    private synchronized boolean isOverdue() {
        return clock.nanos() - deadlineNanos >= 0
                || (failures >= FAILURES_MAX
                        && isOlderThan(RETRY_TIMEOUT)
                        && leader.otherLeader().isEmpty());
    }

    private synchronized boolean isOlderThan(Duration time) {
        return clock.nanos() - begunNanos >= time.toNanos();
    }

    // ---- For the upload thread

    List<Long> owed() {
        return owed;
    }

    synchronized boolean isUploadPending() {
        return phase == Phase.AWAITING_LEADER || phase == Phase.UPLOADING_ITSELF;
    }

    /** Whether this server must upload although it is not the leader. */
    synchronized boolean uploadsItself() {
        return phase == Phase.UPLOADING_ITSELF;
    }

    synchronized boolean isCleaningUp() {
        return phase == Phase.CLEANING_UP;
    }

    synchronized void recordUploaded() {
        if (isUploadPending()) {
            phase = Phase.CLEANING_UP;
            failures = 0;
            deadlineNanos = clock.nanos() + RETRY_TIMEOUT.toNanos();
        }
    }

    synchronized void recordCleanedUp() {
        if (phase == Phase.CLEANING_UP) {
            phase = Phase.SETTLED;
        }
    }

    /** An attempt has failed, and the next one may succeed. */
    synchronized void recordFailure(String reason) {
        failures++;
        failure = reason;
    }

    /** No attempt can succeed before the server exits. */
    synchronized void giveUp(String reason) {
        failure = reason;
        deadlineNanos = clock.nanos();
    }

    /**
     * Another process holds the lease. After a crash, the wait for its expiry can take all of the default timeout, so
     * such a wait extends the deadline by the time for an upload.
     *
     * @param untilExpiry null if the lease does not expire
     */
    synchronized void recordLeaseWait(String reason, @Nullable Duration untilExpiry) {
        failures = 0;
        failure = reason;
        long latest = begunNanos + timeout.plus(RETRY_TIMEOUT).toNanos();
        if (untilExpiry == null || clock.nanos() + untilExpiry.toNanos() - latest > 0) {
            giveUp(reason);
        } else if (isUploadPending()) {
            deadlineNanos = latest;
        }
    }

    /** Ends the shutdown. Returns why the backup may lack writes of this server, or null if it does not. */
    synchronized @Nullable String finish() {
        phase = phase == Phase.SETTLED || phase == Phase.CLEANING_UP ? Phase.SETTLED : Phase.FAILED;
        if (isOpen(node)) {
            state.lag().save();
        }
        state.statusFile().saveUploadOwed(phase == Phase.FAILED);
        return phase == Phase.FAILED ? failure : null;
    }
}
