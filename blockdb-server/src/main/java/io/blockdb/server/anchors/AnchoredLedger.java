package io.blockdb.server.anchors;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.anchors.AnchorAcceptance;
import io.blockdb.anchors.AnchorFiles;
import io.blockdb.anchors.AnchoredCheckpoint;
import io.blockdb.base.LedgerId;
import io.blockdb.db.duty.Duty;
import io.blockdb.db.duty.StepResult;
import io.blockdb.io.Environment;
import io.blockdb.proof.Checkpoint;
import io.blockdb.server.node.ClusterRole;
import io.blockdb.server.node.Node;
import io.blockdb.server.node.NodeShards;
import io.blockdb.server.node.UnavailableException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The anchoring state of one ledger. On the leader or a standalone server, it takes a checkpoint at each interval, and
 * offers it to all anchors. On a follower, it copies the leader's state. Both store what the anchors have accepted.
 *
 * <p>Threading: {@link #poll} runs on the scheduler's checkpoint thread. The other non-private methods are thread-safe.
 */
final class AnchoredLedger {
    private static final Logger LOG = LoggerFactory.getLogger(AnchoredLedger.class);

    /** How often the background tasks check for work. The check itself sends no request. */
    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

    /**
     * The longest pause before a failed attempt to take a checkpoint is retried. The pause is short, so that earlier
     * failures do not delay a new leader.
     */
    private static final Duration RETRY_PAUSE_MAX = Duration.ofSeconds(10);

    /** How long a caller waits for the anchors to accept a checkpoint that was held back for the backup. */
    private static final Duration DELIVERY_TIMEOUT = Duration.ofSeconds(3);

    private final int shard;
    private final Node node;
    private final Node replica;
    private final Environment environment;
    private final Path dataDirectory;
    private final long intervalNanos;
    private final List<AnchorDelivery> deliveries;
    private final LeaderPoller leaderPoller;
    private final Duty polling;

    @GuardedBy("this")
    private final HeldCheckpoints heldCheckpoints;

    private volatile @Nullable AnchorFiles files;
    private volatile List<AnchoredCheckpoint> newest = List.of();
    private volatile @Nullable Checkpoint offered;
    private volatile AnchorFailure failure = AnchorFailure.NONE;
    /** Whether the last poll found a usable replica of the ledger on this server. */
    private volatile boolean hasReplica;

    private volatile boolean closed;

    /**
     * The block count of the last checkpoint taken since this server became leader, or 0 if there is none. This field
     * and the next are confined to the polling thread.
     */
    private long takenBlocks;

    private long takenAtNanos;

    AnchoredLedger(
            int shard,
            Node node,
            Environment environment,
            Path dataDirectory,
            Duration interval,
            List<Anchor> anchors,
            BackupProgress backup) {
        this.heldCheckpoints = new HeldCheckpoints(shard, backup);
        this.shard = shard;
        this.node = node;
        this.replica = node.ledger(shard);
        this.environment = environment;
        this.dataDirectory = dataDirectory;
        this.intervalNanos = interval.toNanos();
        this.leaderPoller = new LeaderPoller(node, shard, interval);
        Duration pollInterval = Collections.min(List.of(POLL_INTERVAL, interval));
        this.polling = new Duty("anchoring", "taking checkpoints for the anchors", this::poll)
                .every(pollInterval)
                .retryAfter(Duration.ofSeconds(1), Collections.min(List.of(RETRY_PAUSE_MAX, interval)))
                .stuckAfter(Duration.ofHours(1));
        this.deliveries = anchors.stream()
                .map(anchor -> new AnchorDelivery(anchor, this, pollInterval, interval))
                .toList();
    }

    /** Returns the background tasks: first the one that takes checkpoints, and then one per anchor. */
    List<Duty> duties() {
        return Stream.concat(Stream.of(polling), deliveries.stream().map(each -> each.duty))
                .toList();
    }

    /**
     * Takes and offers a new checkpoint if one is due. On a follower, it fetches the leader's anchoring state instead.
     */
    private StepResult poll() throws IOException {
        try {
            long blocks = AnchorSubmission.blocks(replica);
            hasReplica = true;
            if (files == null) {
                AnchorFiles found = files();
                newest = found.newest();
                files = found;
            }
            ClusterRole role = replica.clusterRole();
            if (role != null && !role.leads()) {
                withdraw();
                failure = AnchorFailure.NONE;
                copyFromLeader();
                return StepResult.STANDBY;
            }
            release(); // Before take(), which fails while no checkpoint can be signed.
            take(blocks);
            return StepResult.DONE;
        } catch (UnavailableException e) {
            withdraw();
            hasReplica = false;
            collectStamps();
            return StepResult.STANDBY;
        } catch (IOException | RuntimeException e) {
            failure = AnchorFailure.of(e);
            throw new IOException(failure.problem(), e);
        }
    }

    /**
     * Stops offering a checkpoint to the anchors, and drops the checkpoints that wait for the backup. It wakes the
     * delivery tasks, so that a failing task goes to standby without waiting for its backoff to end.
     */
    private synchronized void withdraw() {
        takenBlocks = 0;
        heldCheckpoints.clear();
        if (offered != null) {
            offered = null;
            deliveries.forEach(each -> each.duty.wake());
        }
    }

    private void take(long blocks) throws IOException {
        long now = System.nanoTime();
        if (takenBlocks > 0 && (now - takenAtNanos < intervalNanos || takenBlocks == blocks)) {
            return;
        }
        Checkpoint checkpoint = replica.cosignedCheckpoint();
        try {
            if (takenBlocks == 0) {
                // Reload, because the operator may have moved the files away to clear an alarm.
                reload();
            }
            for (AnchoredCheckpoint accepted : newest) {
                submission(checkpoint, 0).requireContinues(accepted.checkpoint());
            }
        } catch (InconsistentException e) {
            withdraw();
            throw new InconsistentException(e.getMessage() + ", says this server's own record in anchors/");
        }
        failure = AnchorFailure.NONE;
        takenAtNanos = now;
        takenBlocks = checkpoint.treeSize();
        synchronized (this) {
            heldCheckpoints.add(checkpoint, now);
        }
        release();
    }

    /**
     * Offers the anchors the newest of the held-back checkpoints that no longer have to wait for the backup, if there
     * are any.
     */
    synchronized void release() {
        Checkpoint next = heldCheckpoints.release(System.nanoTime());
        if (next != null) {
            offered = next;
            deliveries.stream().filter(AnchorDelivery::works).forEach(each -> each.duty.wake());
        }
    }

    /**
     * Requests that the first {@code blocks} blocks be anchored without waiting for the backup, and waits briefly for
     * the anchors. A follower forwards the request to the leader, and stores the acceptances that the leader returns.
     */
    void hurry(long blocks) throws IOException {
        ClusterRole role = replica.clusterRole();
        if (role == null || role.leads()) {
            hurryHere(blocks);
            return;
        }
        AnchorUpdate update = leaderPoller.hurry(replica.leaderId(), blocks, DELIVERY_TIMEOUT.plusSeconds(1));
        if (update != null) {
            keepNewest(update);
        }
    }

    /**
     * Performs {@link #hurry} on the leader. It ignores a block count beyond the end of the ledger. Such a count would
     * disable waiting for the backup until the ledger had grown that far.
     */
    void hurryHere(long blocks) throws IOException {
        if (blocks <= blocks()) {
            synchronized (this) {
                heldCheckpoints.want(blocks);
            }
            release();
            awaitDelivery(blocks, System.nanoTime());
        }
    }

    /**
     * Waits until all working anchors have accepted the offered checkpoint, for at most {@link #DELIVERY_TIMEOUT} after
     * {@code sinceNanos}. Returns at once if no offered checkpoint covers {@code blocks} blocks.
     */
    synchronized void awaitDelivery(long blocks, long sinceNanos) {
        Checkpoint sent = offered;
        if (sent == null || sent.treeSize() < blocks) {
            return;
        }
        try {
            while (System.nanoTime() - sinceNanos < DELIVERY_TIMEOUT.toNanos()
                    && deliveries.stream().anyMatch(each -> each.works() && each.acceptedBlocks() < sent.treeSize())) {
                wait(POLL_INTERVAL.toMillis());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void copyFromLeader() throws IOException {
        AnchorUpdate update = leaderPoller.poll(replica.leaderId());
        if (update == null) {
            return;
        }
        for (AnchoredCheckpoint stamp : update.stamps()) {
            keepStamp(files(), stamp);
        }
        keepNewest(update);
        leaderPoller.markStored(update);
        deliveries.forEach(each ->
                each.adoptLeaderFailure(update.troubles().getOrDefault(each.anchor.name(), AnchorFailure.NONE)));
    }

    /**
     * Fetches and stores the shard's RFC 3161 timestamps while this member has no replica of the shard. The member
     * still needs them, because any member may write the backup of all shards.
     */
    private void collectStamps() throws IOException {
        NodeShards shards = node.shards();
        if (shards == null || !node.status().ready()) {
            return;
        }
        LedgerId ledger = shards.ledgerOf(shard);
        AnchorUpdate update = leaderPoller.poll(node.otherLeader(ledger.toString()));
        if (update != null) {
            for (AnchoredCheckpoint stamp : update.stamps()) {
                keepStamp(new AnchorFiles(environment.fileSystem(), dataDirectory, ledger), stamp);
            }
            leaderPoller.markStored(update);
        }
    }

    private synchronized void keepNewest(AnchorUpdate update) throws IOException {
        for (AnchoredCheckpoint each : update.newest()) {
            if (!each.acceptances().stream().allMatch(acceptance -> isStored(acceptance, each.size()))) {
                add(each);
            }
        }
    }

    /**
     * Returns whether the acceptance is already stored, or is outdated because the same anchor has accepted a
     * checkpoint of more than {@code size} blocks.
     */
    private boolean isStored(AnchorAcceptance acceptance, long size) {
        return newest.stream()
                .anyMatch(own -> own.size() > size
                        ? own.by(acceptance.anchor()) != null
                        : own.acceptances().contains(acceptance));
    }

    /**
     * Builds the update for another member, which already has the RFC 3161 timestamps of all checkpoints that cover at
     * most {@code after} blocks.
     */
    AnchorUpdate updateAfter(long after) throws IOException {
        List<AnchoredCheckpoint> known = newest;
        long stamped = known.stream()
                .filter(each -> !each.of(AnchorAcceptance.Kind.STAMP).isEmpty())
                .mapToLong(AnchoredCheckpoint::size)
                .max()
                .orElse(0);
        List<AnchoredCheckpoint> stamps =
                stamped > after ? files().stamps(after, AnchorScheduler.STAMPS_OF_PAGE) : List.of();
        boolean more = stamps.size() == AnchorScheduler.STAMPS_OF_PAGE;
        Map<String, AnchorFailure> failures = new HashMap<>();
        deliveries.forEach(each -> failures.put(each.anchor.name(), each.failure(failure)));
        return new AnchorUpdate(
                failures, known, stamps, more ? stamps.get(stamps.size() - 1).size() : stamped);
    }

    private synchronized void keepStamp(AnchorFiles in, AnchoredCheckpoint stamp) throws IOException {
        if (!closed) {
            in.keepStamp(stamp);
        }
    }

    private synchronized void reload() throws IOException {
        newest = files().newest();
    }

    /**
     * Returns the files that store the anchors' evidence for this ledger.
     *
     * @throws UnavailableException if this server currently has no replica of the ledger, or the ledger has no blocks
     */
    AnchorFiles files() throws UnavailableException {
        AnchorFiles known = files;
        if (known != null) {
            return known;
        }
        LedgerId ledger = replica.database().engine().ledgerId();
        if (ledger == null) {
            throw new UnavailableException("the ledger has no block yet");
        }
        return new AnchorFiles(environment.fileSystem(), dataDirectory, ledger);
    }

    /**
     * Returns the checkpoint that all anchors should receive. Returns null if this server does not publish the ledger,
     * or has no checkpoint yet that is ready to be sent.
     */
    @Nullable
    Checkpoint offered() {
        return offered;
    }

    AnchorSubmission submission(Checkpoint checkpoint, long accepted) {
        return new AnchorSubmission(shard, replica, checkpoint, accepted);
    }

    /** Returns the newest checkpoint that each anchor has accepted, largest first, from memory. */
    List<AnchoredCheckpoint> newest() {
        return newest;
    }

    synchronized void add(AnchoredCheckpoint accepted) throws IOException {
        if (!closed) {
            newest = files().add(accepted);
            notifyAll();
        }
    }

    /** Returns the status of each anchor, or an empty list if this server has no replica of the ledger. */
    List<AnchorStatus> status() {
        return hasReplica
                ? deliveries.stream().map(each -> each.status(shard, failure)).toList()
                : List.of();
    }

    /** Returns the number of blocks in the local replica. */
    long blocks() throws IOException {
        return AnchorSubmission.blocks(replica);
    }

    /**
     * Returns a block's timestamp in microseconds since the Unix epoch, or -1 if the block does not exist or cannot be
     * read.
     */
    long timeOf(long height) {
        try {
            return height < blocks() ? replica.database().block(height).timestamp() : -1;
        } catch (IOException | IllegalStateException e) {
            LOG.debug("the time of block {} of {} is unknown: {}", height, this, e.toString());
            return -1;
        }
    }

    long now() {
        return environment.clock().micros();
    }

    boolean isClosed() {
        return closed;
    }

    /** Stops storing acceptances and timestamps. No file is written after this method returns. */
    synchronized void close() {
        closed = true;
    }

    @Override
    public String toString() {
        return node.shards() == null ? "the ledger" : "shard " + shard;
    }
}
