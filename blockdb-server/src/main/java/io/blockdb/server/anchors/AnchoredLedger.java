package io.blockdb.server.anchors;

import io.blockdb.anchors.Acceptance;
import io.blockdb.anchors.AnchorFiles;
import io.blockdb.anchors.Anchored;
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
 * <p>Threading: {@link #look} in the schedule's thread, the rest in any.
 */
final class AnchoredLedger {
    private static final Logger LOG = LoggerFactory.getLogger(AnchoredLedger.class);

    private final int shard;
    private final Node node;
    private final Node replica;
    private final Environment environment;
    private final Path dataDirectory;
    private final long intervalNanos;
    private final List<Delivery> deliveries;
    private final Following following;

    private volatile @Nullable AnchorFiles files;
    private volatile List<Anchored> newest = List.of();
    private volatile @Nullable Checkpoint offered;
    private volatile Trouble trouble = Trouble.NONE;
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
        this.following = new Following(node, shard, interval);
        this.deliveries = anchors.stream()
                .map(anchor -> new Delivery(anchor, this, interval))
                .toList();
    }

    /** Offers a new checkpoint if it is time. A member that does not lead asks the leader what it has sent. */
    void look() {
        try {
            long blocks = Submission.blocks(replica);
            held = true;
            if (files == null) {
                AnchorFiles found = files();
                newest = found.newest();
                files = found;
            }
            ClusterRole role = replica.clusterRole();
            if (role != null && !role.leads()) {
                offered = null;
                trouble = Trouble.NONE;
                follow();
            } else {
                offer(blocks);
            }
        } catch (UnavailableException e) {
            offered = null;
            held = false;
        } catch (IOException | RuntimeException e) {
            Trouble before = trouble;
            trouble = Trouble.of(e);
            if (!closed && !trouble.equals(before)) {
                LOG.warn("no checkpoint of {} goes to the anchors: {}", this, trouble.problem());
            }
        }
    }

    private void offer(long blocks) throws IOException {
        Checkpoint last = offered;
        boolean waits = System.nanoTime() - offeredAt < intervalNanos;
        if (last == null ? waits && trouble.alarm() : waits || last.treeSize() == blocks) {
            return;
        }
        offeredAt = System.nanoTime();
        Checkpoint checkpoint = replica.cosignedCheckpoint();
        try {
            if (last == null) {
                // The files may have been moved away to end an alarm.
                reload();
            }
            for (Anchored accepted : newest) {
                submission(checkpoint, 0).requireContinues(accepted.checkpoint());
            }
        } catch (InconsistentException e) {
            offered = null;
            throw new InconsistentException(e.getMessage() + ", says this server's own record in anchors/");
        }
        trouble = Trouble.NONE;
        offered = checkpoint;
    }

    private void follow() throws IOException {
        LeadersNews news = following.poll(replica.leaderId());
        if (news == null) {
            return;
        }
        for (Anchored stamp : news.stamps()) {
            keepStamp(stamp);
        }
        for (Anchored each : news.newest()) {
            if (!each.acceptances().stream().allMatch(acceptance -> has(acceptance, each.size()))) {
                add(each);
            }
        }
        following.stored(news);
        deliveries.forEach(each -> each.follow(news.troubles().getOrDefault(each.anchor.name(), Trouble.NONE)));
    }

    /** Whether an acceptance is stored, or a newer one of its anchor. */
    private boolean has(Acceptance acceptance, long size) {
        return newest.stream()
                .anyMatch(own -> own.size() > size
                        ? own.by(acceptance.anchor()) != null
                        : own.acceptances().contains(acceptance));
    }

    /** Answers a member that has the stamps of up to {@code after} blocks. */
    LeadersNews news(long after) throws IOException {
        List<Anchored> known = newest;
        long stamped = known.stream()
                .filter(each -> !each.of(Acceptance.Kind.STAMP).isEmpty())
                .mapToLong(Anchored::size)
                .max()
                .orElse(0);
        List<Anchored> stamps = stamped > after ? files().stamps(after, Anchors.STAMPS_OF_PAGE) : List.of();
        boolean more = stamps.size() == Anchors.STAMPS_OF_PAGE;
        Map<String, Trouble> troubles = new HashMap<>();
        deliveries.forEach(each -> troubles.put(each.anchor.name(), each.trouble(trouble)));
        return new LeadersNews(
                troubles, known, stamps, more ? stamps.get(stamps.size() - 1).size() : stamped);
    }

    private synchronized void keepStamp(Anchored stamp) throws IOException {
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

    Submission submission(Checkpoint checkpoint, long accepted) {
        return new Submission(shard, replica, checkpoint, accepted);
    }

    /** As {@link AnchorFiles#newest}. */
    List<Anchored> newest() {
        return newest;
    }

    synchronized void add(Anchored accepted) throws IOException {
        if (!closed) {
            newest = files().add(accepted);
        }
    }

    List<Delivery> deliveries() {
        return deliveries;
    }

    /** Empty unless this server holds the ledger. */
    List<AnchorStatus> status() {
        return held
                ? deliveries.stream().map(each -> each.status(shard, trouble)).toList()
                : List.of();
    }

    /** The age of a block; 0 if the ledger does not have it. */
    long ageSeconds(long height) {
        try {
            long time = height < Submission.blocks(replica)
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
