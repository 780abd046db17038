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
 * Uploads new blocks to the continuous backup. A leader first compares the backup with the database. A follower only
 * reads how far the leader is, unless it must upload as it stops.
 *
 * <p>Threading: the upload thread calls the methods that take the writer, and {@link #untilDue}. Any thread may call
 * the others.
 */
final class BackupUploader {
    /** Between two rounds while somebody waits for an erasure, or a cut needs a later one. */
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

    /** Takes the writer's cuts while it reads from this member's own replicas; null while it reads from the feed. */
    private volatile BackupSource.@Nullable Cuts cutsOfReplicas;

    /** By shard: the blocks of this node's last complete upload. Empty while the backup may have lost them. */
    private volatile List<Long> restorable = List.of();

    /** Whether an upload is needed before it is due. */
    private final AtomicBoolean uploadWanted = new AtomicBoolean();

    private final AtomicReference<@Nullable BackupRefusedException> maintenanceRefusal = new AtomicReference<>();

    private long uploadAtNanos;

    /** Whether a round has found that the database has all blocks of the backup. */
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

    /** The ledger from which the writer reads a shard now. */
    BackupShard source(int shard) {
        return cutsOfReplicas == null ? feed.shards().get(shard) : replicas.shard(shard);
    }

    /** Takes a cut of the {@link #source}s. */
    List<Long> takeCut() throws IOException {
        return Objects.requireNonNullElse(cutsOfReplicas, feed.cuts()).take();
    }

    /** Notices a change of the leader, and returns whether this server leads. */
    boolean updateRole(ContinuousBackup writer) {
        boolean leader = node.leaderId().equals(node.nodeId());
        if (leader != leads) {
            uploadAtNanos = clock.nanos();
            writer.forget();
            begun = false;
            leads = leader;
            cutsOfReplicas = null;
            members.exchangeTokens(); // Before the first lease object, which a successor must recognise.
        }
        return leader;
    }

    /**
     * Does what is due.
     *
     * @param awaited whether somebody waits for an erasure or for this round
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
        BackupRefusedException refused = maintenanceRefusal.getAndSet(null);
        if (!compared || refused != null) {
            compare();
        }
        if (refused != null && !(refused instanceof BackupMissingException)) {
            throw refused;
        }
        try {
            if (uploadWanted.getAndSet(false) || begin - uploadAtNanos >= 0 || awaited) {
                return upload(writer, begin);
            }
            writer.watch();
            return StepResult.DONE;
        } catch (BackupRefusedException e) {
            // Since the last comparison, a disk may have gone or come back, or another server may have written.
            compare();
            return upload(writer, begin);
        }
    }

    /** The writer would find a backup that is ahead too, but only after it has waited for the lease. */
    private void compare() throws IOException {
        compared = false;
        restorable = List.of();
        boolean matches = check.compare();
        host.requireKeyAtOtherUrl();
        compared = matches;
    }

    private StepResult upload(ContinuousBackup writer, long begin) throws IOException {
        writer.watch();
        compared = true;
        state.recordUpload();
        host.rememberBackup(); // Even an unfinished first upload has values that an erasure must reach.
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
     * Uploads from this member's own replicas, although it is not the leader. The writer only ever continues the
     * history of its source, and conditional writes keep it apart from a leader that uploads at the same time.
     *
     * @return as {@link ContinuousBackup#copy}
     */
    boolean uploadFromReplicas(ContinuousBackup writer, BackupSource.Cuts cuts) throws IOException {
        cutsOfReplicas = cuts;
        try {
            host.requireKeyAtOtherUrl();
            return writer.copy();
        } catch (BackupRefusedException refused) {
            // A leader may just have uploaded more than these replicas have, which is no conflict.
            throw new IOException(refused.getMessage(), refused);
        }
    }

    /** A follower also looks until it has seen the backup once, so that it can miss it, or its key, before it leads. */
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

    /** Follows the final upload of a server that stops. */
    void release(ContinuousBackup writer) throws IOException {
        if (writes() && !writer.restorableBlocks().isEmpty()) {
            writer.copyStamps(state.directoryAsBucket());
        }
        if (members.releasesAtStop(writes())) {
            writer.release();
        }
    }

    /** Asks for an upload in the next round. Returns false if somebody has asked already. */
    boolean requestUpload() {
        return !uploadWanted.getAndSet(true);
    }

    /**
     * Hands over what the maintenance has met. The next round compares before it gives up, because a disk may only be
     * away.
     */
    void report(BackupRefusedException refused) {
        maintenanceRefusal.set(refused);
    }

    /** Whether this server was the leader in the last round. */
    boolean leads() {
        return leads;
    }

    /** Whether the backup is this server's job now, because it leads, or uploads from its own replicas. */
    boolean writes() {
        return leads || cutsOfReplicas != null;
    }

    /** Whether this server leads, and has got the lease since it does. */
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
