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
 * Decides when a stopping server may exit, and whether with code 0. It upholds this invariant: if all members have
 * exited with 0, the continuous backup has every acknowledged write.
 *
 * <p>Once its interfaces are closed, a server <i>owes</i> the backup all blocks up to its last acknowledged write.
 * There are three ways to settle that debt, tried in this order:
 * <ol>
 *   <li>The leader uploads the blocks. A follower requests that, and stays in the Raft group meanwhile, so the member
 *       whose exit will end the quorum still gets a restore point that a majority has signed.
 *   <li>If that does not happen quickly and a majority keeps running, another member takes over the debt. A rolling
 *       restart therefore does not depend on the bucket.
 *   <li>Otherwise the server uploads from its {@link OwnReplicas}, which needs no leader.
 * </ol>
 *
 * <p>A crash cancels no debt: {@link BackupStatusFile} records that one is open, and a member catches up with all
 * committed blocks before it serves again. If the restarted server is stopped before it has opened its database, it
 * exits with a failure.
 *
 * <p>Thread-safe. The closing thread calls {@link #step}, which never waits for the bucket. The upload thread reports
 * its progress through the other methods.
 */
final class BackupShutdown {
    /**
     * The prefix of a request to take over the final upload. The owed block count of each shard follows. A member that
     * accepts echoes the request, and older releases fail to parse it.
     */
    private static final String HANDOVER_TOPIC = "backup-handover?";

    /**
     * How long a stopping member waits for the leader's upload. After that, it asks another member to take over the
     * final upload, and failing that uploads by itself.
     */
    private static final Duration LEADER_TIMEOUT = Duration.ofSeconds(3);

    /**
     * The minimum timeout of the final upload. Also the limit for retrying an upload that keeps failing, and for the
     * clean-up after a successful one.
     */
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

    /** Whether the previous process on this data directory has ended without completing its final upload. */
    private final boolean inheritedDebt;

    /**
     * By shard: the number of blocks that the backup must have before this server exits with code 0. Empty until the
     * shutdown begins, or another member hands its final upload over.
     */
    private volatile List<Long> owed = List.of();

    private Phase phase = Phase.RUNNING;
    private long begunNanos;
    private long deadlineNanos;
    private int failures;
    private String failure = "it has taken too long";

    private enum Phase {
        RUNNING,
        /** The leader is expected to upload the owed blocks, whether it is this server or another one. */
        AWAITING_LEADER,
        /**
         * No other member has agreed to take over the final upload, so this server uploads even if it is not the
         * leader.
         */
        UPLOADING_ITSELF,
        /**
         * The backup has the owed blocks. Pending erasures and the release of the lease remain, but the next start can
         * make up for both.
         */
        CLEANING_UP,
        SETTLED,
        FAILED
    }

    /**
     * Records in the status file that a final upload is owed from now on, and begins to accept handovers from other
     * members.
     *
     * @param timeout how long a final upload that makes progress may take
     */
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
        this.inheritedDebt = state.statusFile().wasUploadOwed();
        state.statusFile().saveUploadOwed(true);
        node.answerAbout(HANDOVER_TOPIC, request -> Task.now(() -> takeOver(request)));
    }

    /** Returns whether a node has opened its database, and so may have acknowledged writes. */
    static boolean isOpen(Node node) {
        return node.opened().isDone() && !node.opened().isCompletedExceptionally();
    }

    private synchronized byte[] takeOver(byte[] request) {
        if (phase != Phase.RUNNING || !isOpen(node)) {
            return new byte[0];
        }
        String numbers = new String(request, UTF_8).substring(HANDOVER_TOPIC.length());
        owe(Arrays.stream(numbers.split(" ", -1)).map(Long::valueOf).toList());
        return request;
    }

    private void owe(List<Long> blocks) {
        assert phase == Phase.RUNNING : "the owed blocks must not change once the shutdown has begun";
        List<Long> before = owed;
        owed = before.isEmpty()
                ? blocks
                : IntStream.range(0, blocks.size())
                        .mapToObj(shard -> Math.max(blocks.get(shard), before.get(shard)))
                        .toList();
    }

    /**
     * Begins the shutdown, and determines which blocks the backup must have. Call it once the server acknowledges no
     * more writes.
     */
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

    /**
     * Advances the shutdown: checks the leader's progress, and tries a handover if that is due. Returns whether the
     * server may exit.
     */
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
        String request = HANDOVER_TOPIC + owed.stream().map(String::valueOf).collect(Collectors.joining(" "));
        return members.hasMajorityWithoutSelf() && members.askAll(request).containsValue(request);
    }

    private synchronized void recordHandover(boolean accepted) {
        if (isUploadPending()) {
            phase = accepted ? Phase.SETTLED : Phase.UPLOADING_ITSELF;
        }
    }

    private synchronized boolean hasEnded() {
        // A cluster member fails only after it has asked another member to take over the final upload.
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

    /** Returns whether this server must upload even if it is not the leader. */
    synchronized boolean uploadsItself() {
        return phase == Phase.UPLOADING_ITSELF;
    }

    synchronized boolean isCleaningUp() {
        return phase == Phase.CLEANING_UP;
    }

    synchronized void recordUploaded() {
        if (isUploadPending()) {
            assert !owed.isEmpty() : "the final upload was confirmed before the owed blocks were known";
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

    /** Records that an upload attempt has failed, although the next one may succeed. */
    synchronized void recordFailure(String reason) {
        failures++;
        failure = reason;
    }

    /** Ends the wait for the upload now, because no attempt can succeed before the server exits. */
    synchronized void giveUp(String reason) {
        failure = reason;
        deadlineNanos = clock.nanos();
    }

    /**
     * Records that another process holds the lease. After a crash, the wait for the lease's expiry can take the whole
     * default timeout, so the deadline is extended by the time for one upload. Gives up if the lease expires even
     * later.
     *
     * @param untilExpiry the time until the lease expires, or null if it does not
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

    /**
     * Ends the shutdown, and records in the status file whether the upload is still owed. Returns why the backup may
     * lack this server's writes, or null if the debt is settled.
     */
    synchronized @Nullable String finish() {
        phase = phase == Phase.SETTLED || phase == Phase.CLEANING_UP ? Phase.SETTLED : Phase.FAILED;
        if (isOpen(node)) {
            state.lag().save();
        }
        state.statusFile().saveUploadOwed(phase == Phase.FAILED);
        return phase == Phase.FAILED ? failure : null;
    }
}
