package io.blockdb.server.anchors;

import io.blockdb.anchors.AnchorAcceptance;
import io.blockdb.anchors.AnchorFiles;
import io.blockdb.anchors.AnchoredCheckpoint;
import io.blockdb.base.LedgerId;
import io.blockdb.io.Environment;
import io.blockdb.proof.Checkpoint;
import io.blockdb.server.node.ClusterRole;
import io.blockdb.server.node.Node;
import io.blockdb.server.node.UnavailableException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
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

    private final int shard;
    private final Node node;
    private final Node replica;
    private final Environment environment;
    private final Path dataDirectory;
    private final long intervalNanos;
    private final List<AnchorDelivery> deliveries;
    private final LeaderPoller leaderPoller;

    private volatile @Nullable AnchorFiles files;
    private volatile List<AnchoredCheckpoint> newest = List.of();
    private volatile @Nullable Checkpoint offered;
    private volatile AnchorFailure failure = AnchorFailure.NONE;
    private volatile boolean held;
    private volatile boolean closed;
    private long offeredAt;

    AnchoredLedger(
            int shard,
            Node node,
            Environment environment,
            Path dataDirectory,
            Duration interval,
            List<Anchor> anchors) {
        this.shard = shard;
        this.node = node;
        this.replica = node.ledger(shard);
        this.environment = environment;
        this.dataDirectory = dataDirectory;
        this.intervalNanos = interval.toNanos();
        this.leaderPoller = new LeaderPoller(node, shard, interval);
        this.deliveries = anchors.stream()
                .map(anchor -> new AnchorDelivery(anchor, this, interval))
                .toList();
    }

    /** Offers a new checkpoint if it is time. A member that does not lead asks the leader what it has sent. */
    void poll() {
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
                offered = null;
                failure = AnchorFailure.NONE;
                follow();
            } else {
                offer(blocks);
            }
        } catch (UnavailableException e) {
            offered = null;
            held = false;
        } catch (IOException | RuntimeException e) {
            AnchorFailure before = failure;
            failure = AnchorFailure.of(e);
            if (!closed && !failure.equals(before)) {
                LOG.warn("no checkpoint of {} goes to the anchors: {}", this, failure.problem());
            }
        }
    }

    private void offer(long blocks) throws IOException {
        Checkpoint last = offered;
        boolean waits = System.nanoTime() - offeredAt < intervalNanos;
        if (last == null ? waits && failure.alarm() : waits || last.treeSize() == blocks) {
            return;
        }
        offeredAt = System.nanoTime();
        Checkpoint checkpoint = replica.cosignedCheckpoint();
        try {
            if (last == null) {
                // The files may have been moved away to end an alarm.
                reload();
            }
            for (AnchoredCheckpoint accepted : newest) {
                submission(checkpoint, 0).requireContinues(accepted.checkpoint());
            }
        } catch (InconsistentException e) {
            offered = null;
            throw new InconsistentException(e.getMessage() + ", says this server's own record in anchors/");
        }
        failure = AnchorFailure.NONE;
        offered = checkpoint;
    }

    private void follow() throws IOException {
        AnchorUpdate news = leaderPoller.poll(replica.leaderId());
        if (news == null) {
            return;
        }
        for (AnchoredCheckpoint stamp : news.stamps()) {
            keepStamp(stamp);
        }
        for (AnchoredCheckpoint each : news.newest()) {
            if (!each.acceptances().stream().allMatch(acceptance -> has(acceptance, each.size()))) {
                add(each);
            }
        }
        leaderPoller.markStored(news);
        deliveries.forEach(
                each -> each.adoptLeaderFailure(news.troubles().getOrDefault(each.anchor.name(), AnchorFailure.NONE)));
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

    private synchronized void keepStamp(AnchoredCheckpoint stamp) throws IOException {
        if (!closed) {
            files().keepStamp(stamp);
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
        }
    }

    List<AnchorDelivery> deliveries() {
        return deliveries;
    }

    /** Empty unless this server holds the ledger. */
    List<AnchorStatus> status() {
        return held
                ? deliveries.stream().map(each -> each.status(shard, failure)).toList()
                : List.of();
    }

    /** The age of a block; 0 if the ledger does not have it. */
    long ageSeconds(long height) {
        try {
            long time = height < AnchorSubmission.blocks(replica)
                    ? replica.database().block(height).timestamp()
                    : Long.MAX_VALUE;
            return TimeUnit.MICROSECONDS.toSeconds(Math.max(0, now() - time));
        } catch (IOException | IllegalStateException e) {
            LOG.debug("the age of block {} of {} is unknown: {}", height, this, e.toString());
            return 0;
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
