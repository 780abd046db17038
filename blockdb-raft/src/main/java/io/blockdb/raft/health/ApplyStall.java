package io.blockdb.raft.health;

import io.blockdb.raft.group.ReplicationGroup;
import io.blockdb.raft.writes.Proposer;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.server.RaftServer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles a period in which a member cannot apply Raft entries, because its disk is full or its LSM index cannot be
 * flushed.
 *
 * <p>A follower keeps voting, stores further entries in its Raft log, and retries. A leader gives up leadership by
 * briefly suspending its Raft group. Any member suspends its group for longer if the disk has no space for the Raft
 * log, or the unapplied entries exceed their share of the heap.
 *
 * <p>Threading: thread-safe.
 */
final class ApplyStall {
    private static final Logger LOG = LoggerFactory.getLogger(ApplyStall.class);

    /** The free disk space that the Raft log needs in order to grow. */
    private static final long LOG_FREE_BYTES_MIN = 32L << 20;

    /** The minimum time that the group stays suspended after the backlog has exceeded its memory limit. */
    private static final long BACKLOG_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final String nodeId;
    private final long backlogBytesMax;
    private final FreeSpace ledgerFreeSpace;
    private final ReplicationGroup group;
    private final Proposer proposer;
    private final FreeSpace diskFreeSpace;

    private volatile @Nullable IOException cause;

    /** Whether the Raft group is, or is about to be, suspended because of this stall. {@link #tick} resumes it. */
    private volatile boolean suspended;

    /**
     * The {@code System.nanoTime()} at which the backlog exceeded its memory limit; null if the last failed attempt was
     * within the limit.
     */
    private volatile @Nullable Long overflowedAt;

    /** Supplies an amount of free disk space, in bytes. */
    @FunctionalInterface
    interface FreeSpace {
        long bytes() throws IOException;
    }

    /**
     * Creates the stall handler for one replica.
     *
     * @param diskFreeSpace the disk's free space
     * @param ledgerFreeSpace the part of the free space that the ledger may use
     * @param backlogBytesMax the memory limit for entries that are waiting to be applied
     */
    ApplyStall(
            String nodeId,
            ReplicationGroup group,
            Proposer proposer,
            FreeSpace diskFreeSpace,
            FreeSpace ledgerFreeSpace,
            long backlogBytesMax) {
        this.ledgerFreeSpace = ledgerFreeSpace;
        this.backlogBytesMax = backlogBytesMax;
        this.nodeId = nodeId;
        this.group = group;
        this.proposer = proposer;
        this.diskFreeSpace = diskFreeSpace;
    }

    /** Returns why entries cannot be applied now, or null if they can. */
    @Nullable
    IOException cause() {
        return cause;
    }

    /**
     * Records that an entry could not be applied, and rejects new writes. Returns whether to retry the entry; if not,
     * the Raft group must be suspended.
     */
    boolean begin(IOException failure, long backlogBytes) {
        RaftServer.Division division = group.division();
        if (division == null || !division.getInfo().isAlive()) {
            return false;
        }
        if (cause == null) {
            LOG.warn("{} cannot apply writes now and keeps trying: {}", nodeId, failure.getMessage());
        }
        cause = failure;
        proposer.refuse(failure);
        boolean othersCanLead = group.peers().size() > 1;
        overflowedAt = backlogBytes > backlogBytesMax ? System.nanoTime() : null;
        suspended = (division.getInfo().isLeader() && othersCanLead)
                || !hasFreeSpace(diskFreeSpace)
                || overflowedAt != null;
        return !suspended;
    }

    /** Ends the stall, if there is one, and accepts writes again. Called after an entry was applied. */
    void end() {
        if (cause == null) {
            return;
        }
        LOG.info("{} applies writes again", nodeId);
        cause = null;
        proposer.refuse(null);
    }

    private static boolean hasFreeSpace(FreeSpace space) {
        try {
            return space.bytes() > LOG_FREE_BYTES_MIN;
        } catch (IOException e) {
            LOG.warn("the free space cannot be read: {}", e.toString());
            return true;
        }
    }

    /**
     * Suspends the Raft group if {@link #begin} has decided so, and resumes it as soon as disk space and memory allow.
     * Returns whether a suspension was pending or in effect.
     */
    synchronized boolean tick() {
        if (!suspended) {
            return false;
        }
        try {
            group.suspend();
            Long overflow = overflowedAt;
            if (!hasFreeSpace(diskFreeSpace)
                    || (overflow != null
                            && (System.nanoTime() - overflow < BACKLOG_PAUSE_NANOS
                                    || !hasFreeSpace(ledgerFreeSpace)))) {
                return true;
            }
            suspended = false;
            group.resume();
        } catch (IOException e) {
            suspended = true;
            LOG.warn("{} cannot take part in its group again yet: {}", nodeId, e.toString());
        }
        return true;
    }
}
