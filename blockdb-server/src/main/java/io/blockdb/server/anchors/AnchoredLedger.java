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
 * Decides which checkpoint of one ledger the anchors get, and keeps what they have accepted.
 *
 * <p>Threading: {@link #poll} in the schedule's thread, the rest in any.
 */
final class AnchoredLedger {
    private static final Logger LOG = LoggerFactory.getLogger(AnchoredLedger.class);

    /** How often the duties look for work. That costs no request. */
    private static final Duration LOOK = Duration.ofMillis(250);

    /** A new leader must not wait long because of what has failed before. */
    private static final Duration PAUSE_MAX = Duration.ofSeconds(10);

    /** How long a caller waits for the anchors to take a checkpoint that was held back. */
    private static final Duration DELIVERY_PATIENCE = Duration.ofSeconds(3);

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
    private final HeldCheckpoints waiting;

    private volatile @Nullable AnchorFiles files;
    private volatile List<AnchoredCheckpoint> newest = List.of();
    private volatile @Nullable Checkpoint offered;
    private volatile AnchorFailure failure = AnchorFailure.NONE;
    private volatile boolean held;
    private volatile boolean closed;

    /**
     * The size of the last checkpoint that was taken since this server leads, or 0; and when. Only the polls use them.
     */
    private long takenBlocks;

    private long takenAt;

    AnchoredLedger(
            int shard,
            Node node,
            Environment environment,
            Path dataDirectory,
            Duration interval,
            List<Anchor> anchors,
            BackupProgress backup) {
        this.waiting = new HeldCheckpoints(shard, backup);
        this.shard = shard;
        this.node = node;
        this.replica = node.ledger(shard);
        this.environment = environment;
        this.dataDirectory = dataDirectory;
        this.intervalNanos = interval.toNanos();
        this.leaderPoller = new LeaderPoller(node, shard, interval);
        Duration look = Collections.min(List.of(LOOK, interval));
        this.polling = new Duty("anchoring", "taking checkpoints for the anchors", this::poll)
                .every(look)
                .retryAfter(Duration.ofSeconds(1), Collections.min(List.of(PAUSE_MAX, interval)))
                .stuckAfter(Duration.ofHours(1));
        this.deliveries = anchors.stream()
                .map(anchor -> new AnchorDelivery(anchor, this, look, interval))
                .toList();
    }

    /** The duty that takes the checkpoints, and then that of each anchor. */
    List<Duty> duties() {
        return Stream.concat(Stream.of(polling), deliveries.stream().map(each -> each.duty))
                .toList();
    }

    /** Offers a new checkpoint if it is time. A member that does not lead asks the leader what it has sent. */
    private StepResult poll() throws IOException {
        try {
            long blocks = AnchorSubmission.blocks(replica);
            held = true;
            if (files == null) {
                AnchorFiles found = files();
                newest = found.newest();
                files = found;
            }
            ClusterRole role = replica.clusterRole();
            if (role != null && !role.leads()) {
                withdraw();
                failure = AnchorFailure.NONE;
                follow();
                return StepResult.STANDBY;
            }
            release(); // Also while no new checkpoint can be signed.
            take(blocks);
            return StepResult.DONE;
        } catch (UnavailableException e) {
            withdraw();
            held = false;
            collectStamps();
            return StepResult.STANDBY;
        } catch (IOException | RuntimeException e) {
            failure = AnchorFailure.of(e);
            throw new IOException(failure.problem(), e);
        }
    }

    /** A delivery that fails need not wait for the end of its pause to learn that it has nothing to send. */
    private synchronized void withdraw() {
        takenBlocks = 0;
        waiting.clear();
        if (offered != null) {
            offered = null;
            deliveries.forEach(each -> each.duty.wake());
        }
    }

    private void take(long blocks) throws IOException {
        long now = System.nanoTime();
        if (takenBlocks > 0 && (now - takenAt < intervalNanos || takenBlocks == blocks)) {
            return;
        }
        Checkpoint checkpoint = replica.cosignedCheckpoint();
        try {
            if (takenBlocks == 0) {
                // The files may have been moved away to end an alarm.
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
        takenAt = now;
        takenBlocks = checkpoint.treeSize();
        synchronized (this) {
            waiting.add(checkpoint, now);
        }
        release();
    }

    /** Offers the newest checkpoint that need not wait for the backup. */
    synchronized void release() {
        Checkpoint next = waiting.release(System.nanoTime());
        if (next != null) {
            offered = next;
            deliveries.stream().filter(AnchorDelivery::works).forEach(each -> each.duty.wake());
        }
    }

    /** As {@link AnchorScheduler#hurry}. */
    void hurry(long blocks) throws IOException {
        ClusterRole role = replica.clusterRole();
        if (role == null || role.leads()) {
            hurryHere(blocks);
            return;
        }
        AnchorUpdate news = leaderPoller.hurry(replica.leaderId(), blocks, DELIVERY_PATIENCE.plusSeconds(1));
        if (news != null) {
            keepNewest(news);
        }
    }

    /** The leader's part of {@link #hurry}. Blocks that do not exist yet would switch the waiting off for long. */
    void hurryHere(long blocks) throws IOException {
        if (blocks <= blocks()) {
            synchronized (this) {
                waiting.want(blocks);
            }
            release();
            awaitDelivery(blocks, System.nanoTime());
        }
    }

    /** If the offered checkpoint has some blocks, waits a little until all working anchors have it. */
    synchronized void awaitDelivery(long blocks, long sinceNanos) {
        Checkpoint sent = offered;
        if (sent == null || sent.treeSize() < blocks) {
            return;
        }
        try {
            while (System.nanoTime() - sinceNanos < DELIVERY_PATIENCE.toNanos()
                    && deliveries.stream().anyMatch(each -> each.works() && each.acceptedBlocks() < sent.treeSize())) {
                wait(LOOK.toMillis());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void follow() throws IOException {
        AnchorUpdate news = leaderPoller.poll(replica.leaderId());
        if (news == null) {
            return;
        }
        for (AnchoredCheckpoint stamp : news.stamps()) {
            keepStamp(files(), stamp);
        }
        keepNewest(news);
        leaderPoller.markStored(news);
        deliveries.forEach(
                each -> each.adoptLeaderFailure(news.troubles().getOrDefault(each.anchor.name(), AnchorFailure.NONE)));
    }

    /**
     * Keeps the stamps of a shard that this member does not hold, because any member may write the backup of all
     * shards.
     */
    private void collectStamps() throws IOException {
        NodeShards shards = node.shards();
        if (shards == null || !node.status().ready()) {
            return;
        }
        LedgerId ledger = shards.ledgerOf(shard);
        AnchorUpdate news = leaderPoller.poll(node.otherLeader(ledger.toString()));
        if (news != null) {
            for (AnchoredCheckpoint stamp : news.stamps()) {
                keepStamp(new AnchorFiles(environment.fileSystem(), dataDirectory, ledger), stamp);
            }
            leaderPoller.markStored(news);
        }
    }

    private synchronized void keepNewest(AnchorUpdate news) throws IOException {
        for (AnchoredCheckpoint each : news.newest()) {
            if (!each.acceptances().stream().allMatch(acceptance -> has(acceptance, each.size()))) {
                add(each);
            }
        }
    }

    /** Whether an acceptance is stored, or a newer one of its anchor. */
    private boolean has(AnchorAcceptance acceptance, long size) {
        return newest.stream()
                .anyMatch(own -> own.size() > size
                        ? own.by(acceptance.anchor()) != null
                        : own.acceptances().contains(acceptance));
    }

    /** Answers a member that has the stamps of up to {@code after} blocks. */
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
        Map<String, AnchorFailure> troubles = new HashMap<>();
        deliveries.forEach(each -> troubles.put(each.anchor.name(), each.failure(failure)));
        return new AnchorUpdate(
                troubles, known, stamps, more ? stamps.get(stamps.size() - 1).size() : stamped);
    }

    private synchronized void keepStamp(AnchorFiles in, AnchoredCheckpoint stamp) throws IOException {
        if (!closed) {
            in.keepStamp(stamp);
        }
    }

    private synchronized void reload() throws IOException {
        newest = files().newest();
    }

    /** @throws UnavailableException if this server does not hold the ledger now */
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

    /** The checkpoint that all anchors should have; null unless this server sends for the ledger. */
    @Nullable
    Checkpoint offered() {
        return offered;
    }

    AnchorSubmission submission(Checkpoint checkpoint, long accepted) {
        return new AnchorSubmission(shard, replica, checkpoint, accepted);
    }

    /** As {@link AnchorFiles#newest}. */
    List<AnchoredCheckpoint> newest() {
        return newest;
    }

    synchronized void add(AnchoredCheckpoint accepted) throws IOException {
        if (!closed) {
            newest = files().add(accepted);
            notifyAll();
        }
    }

    /** Empty unless this server holds the ledger. */
    List<AnchorStatus> status() {
        return held
                ? deliveries.stream().map(each -> each.status(shard, failure)).toList()
                : List.of();
    }

    /** The number of blocks in the ledger. */
    long blocks() throws IOException {
        return AnchorSubmission.blocks(replica);
    }

    /** The time of a block; -1 if the ledger does not have it. */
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

    /** No file is written after this returns. */
    synchronized void close() {
        closed = true;
    }

    @Override
    public String toString() {
        return node.shards() == null ? "the ledger" : "shard " + shard;
    }
}
