package io.blockdb.server.backup;

import io.blockdb.db.BackupRefusedException;
import io.blockdb.db.BackupShard;
import io.blockdb.db.BackupSource;
import io.blockdb.db.ContinuousBackup;
import io.blockdb.db.copies.BackupMissingException;
import io.blockdb.db.duty.StepResult;
import io.blockdb.io.Environment;
import io.blockdb.server.node.Node;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Uploads new blocks to the continuous backup, in rounds on the upload thread. A leader first compares the backup with
 * the database. A follower only reads the leader's progress from the bucket, unless it must upload as it stops.
 *
 * <p>The methods that take the writer, and {@link #untilDue}, are confined to the upload thread. Any thread may call
 * the others.
 */
final class BackupUploader {
    /**
     * The interval between rounds while a caller waits for an erasure, or the last upload could not write a restore
     * point.
     */
    static final Duration HURRY = Duration.ofMillis(200);

    private final Node node;
    private final Duration interval;
    private final BackupFeed feed;
    private final OwnReplicas replicas;
    private final BackupState state;
    private final BackupMembers members;
    private final NodeBackupHost host;
    private final LateStartCheck check;
    private final MemberCopies copies;
    private final Environment.Clock clock;

    private volatile boolean leads;
    private volatile boolean begun;

    /**
     * Takes the cross-shard snapshots while the writer reads from this member's own replicas; null while it reads from
     * the {@link BackupFeed}.
     */
    private volatile BackupSource.@Nullable Cuts cutsOfReplicas;

    /**
     * By shard: the block count of this node's last complete upload. Empty before the first, and whenever the backup
     * may have lost those blocks.
     */
    private volatile List<Long> restorable = List.of();

    /** Whether an upload has been requested before the interval has elapsed. */
    private final AtomicBoolean uploadWanted = new AtomicBoolean();

    private final AtomicReference<@Nullable BackupRefusedException> maintenanceRejection = new AtomicReference<>();

    private long uploadAtNanos;

    /** Whether a comparison or an upload has shown that the database has all of the backup's blocks. */
    private boolean compared;

    BackupUploader(
            Node node,
            Duration interval,
            BackupFeed feed,
            OwnReplicas replicas,
            BackupState state,
            BackupMembers members,
            NodeBackupHost host,
            LateStartCheck check,
            MemberCopies copies) {
        this.node = node;
        this.interval = interval;
        this.feed = feed;
        this.replicas = replicas;
        this.state = state;
        this.members = members;
        this.host = host;
        this.check = check;
        this.copies = copies;
        this.clock = state.environment().clock();
        this.uploadAtNanos = clock.nanos();
    }

    /** Returns the source from which the writer currently reads a shard: the cluster, or this member's own replica. */
    BackupShard source(int shard) {
        return cutsOfReplicas == null ? feed.shards().get(shard) : replicas.shard(shard);
    }

    /**
     * Takes a consistent cross-shard snapshot of the current sources, and returns the height of each shard's last
     * block.
     */
    List<Long> takeCut() throws IOException {
        return Objects.requireNonNullElse(cutsOfReplicas, feed.cuts()).take();
    }

    /** Resets the writer if this server has gained or lost the leadership, and returns whether it is the leader. */
    boolean updateRole(ContinuousBackup writer) {
        boolean leader = node.leaderId().equals(node.nodeId());
        if (leader != leads) {
            uploadAtNanos = clock.nanos();
            writer.forget();
            check.forgetFailures();
            begun = false;
            leads = leader;
            cutsOfReplicas = null;
            // Announce this process's token before it is written to the lease, so that the next leader can inherit the
            // lease.
            members.exchangeTokens();
        }
        return leader;
    }

    /**
     * Runs one round: on the leader, compares and uploads if that is due.
     *
     * @param awaited whether a caller is waiting for an erasure or for this round, so that the leader uploads
     *     immediately
     * @throws BackupRefusedException if no later round can succeed, unless it is a {@link BackupMissingException}
     */
    StepResult round(ContinuousBackup writer, boolean awaited) throws IOException {
        host.compareKeysOnce();
        boolean leader = updateRole(writer);
        long begin = clock.nanos();
        if (!leader) {
            uploadAtNanos = begin + interval.toNanos();
            follow(writer, awaited);
            return StepResult.STANDBY;
        }
        cutsOfReplicas = null;
        BackupRefusedException rejection = maintenanceRejection.getAndSet(null);
        if (!compared || rejection != null) {
            compare();
        }
        if (rejection != null && !(rejection instanceof BackupMissingException)) {
            throw rejection;
        }
        try {
            if (uploadWanted.getAndSet(false) || begin - uploadAtNanos >= 0 || awaited) {
                return upload(writer, begin);
            }
            writer.watch();
            return StepResult.DONE;
        } catch (BackupRefusedException e) {
            // Compare again: a disk may have been unmounted or remounted, or another server may have written to the
            // backup.
            compare();
            return upload(writer, begin);
        }
    }

    /**
     * Compares the database with the backup, and throws if uploads must not proceed. The writer would also detect a
     * backup that is ahead, but only after waiting for the lease.
     */
    private void compare() throws IOException {
        compared = false;
        restorable = List.of();
        boolean matches = check.compare();
        host.requireKeyAtOtherUrl();
        compared = matches;
    }

    private StepResult upload(ContinuousBackup writer, long begin) throws IOException {
        assert leads && cutsOfReplicas == null : "only the leader uploads regularly, and it reads through the cluster";
        writer.watch();
        compared = true;
        state.recordUpload();
        host.rememberBackup(); // Erasures must reach even an unfinished first upload.
        begun = true;
        boolean complete = writer.copy();
        if (!complete) {
            uploadAtNanos = begin + Math.min(interval.toNanos(), HURRY.toNanos());
            return StepResult.MORE;
        }
        writer.addBreaks(feed.breaks().run());
        state.lag().recordComplete(begin);
        uploadAtNanos = begin + interval.toNanos();
        restorable = writer.restorableBlocks();
        copies.learn(writer.mergeCopies(copies.known()));
        return StepResult.DONE;
    }

    /**
     * Uploads from this member's own replicas, without a leader or a quorum. That is safe because the writer extends a
     * backup only if the backup's history matches these replicas, and conditional writes fence this member from a
     * leader that uploads concurrently.
     *
     * @return whether the backup now has a restore point for the snapshot
     */
    boolean uploadFromReplicas(ContinuousBackup writer, BackupSource.Cuts cuts) throws IOException {
        cutsOfReplicas = cuts;
        try {
            host.requireKeyAtOtherUrl();
            return writer.copy();
        } catch (BackupRefusedException rejection) {
            // Make the failure retryable: a leader may just have uploaded more than these replicas have, which is not a
            // conflict.
            throw new IOException(rejection.getMessage(), rejection);
        }
    }

    /**
     * Runs a follower's round. If a caller is waiting, reads the erasure progress from the bucket. Otherwise probes the
     * bucket until this member has seen the backup once. The member can then detect later that the backup is missing,
     * and it notices a missing encryption key before becoming leader.
     */
    private void follow(ContinuousBackup writer, boolean awaited) throws IOException {
        if (awaited) {
            writer.follow();
        } else if (!host.hasSeenBackup()) {
            boolean exists = writer.exists();
            if (exists) {
                writer.requireKey();
            }
            host.requireKeyAtOtherUrl();
            if (exists) {
                host.rememberBackup();
            }
        }
    }

    /**
     * Uploads the last timestamps after a stopping server's final upload, and releases the lease unless the cluster
     * keeps it.
     */
    void release(ContinuousBackup writer) throws IOException {
        if (writes() && !writer.restorableBlocks().isEmpty()) {
            writer.copyStamps(state.directoryAsBucket());
        }
        if (members.releasesAtStop(writes())) {
            writer.release();
        }
    }

    /** Requests an upload in the next round. Returns false if one is already requested. */
    boolean requestUpload() {
        return !uploadWanted.getAndSet(true);
    }

    /**
     * Passes a rejection from the maintenance thread to the upload thread. The next round compares the database with
     * the backup before giving up, because the backup's disk may merely be unmounted.
     */
    void report(BackupRefusedException rejection) {
        maintenanceRejection.set(rejection);
    }

    /** Returns whether this server was the leader in the last round. */
    boolean leads() {
        return leads;
    }

    /**
     * Returns whether this server is currently responsible for the backup, because it is the leader or uploads from its
     * own replicas.
     */
    boolean writes() {
        return leads || cutsOfReplicas != null;
    }

    /** Returns whether this server is the leader, and has acquired the lease since it became leader. */
    boolean hasBegun() {
        return begun;
    }

    Duration untilDue() {
        return Duration.ofNanos(uploadAtNanos - clock.nanos());
    }

    long restorableBlocks(int shard) {
        List<Long> blocks = restorable;
        return blocks.isEmpty() ? 0 : blocks.get(shard);
    }
}
