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
 * What a member does while it cannot apply entries, because its disk is full or its index cannot be flushed.
 *
 * <p>A follower keeps its vote, stores further entries in its Raft log, and tries again. A leader gives up the lead by
 * leaving its group for a moment. A member leaves its group for longer if its disk has no room for the Raft log, or its
 * heap none for the entries that wait.
 *
 * <p>Threading: any thread.
 */
final class ApplyStall {
    private static final Logger LOG = LoggerFactory.getLogger(ApplyStall.class);

    /** With less free space, the Raft log may not grow. */
    private static final long LOG_ROOM_BYTES = 32L << 20;

    /** How long a member stays away after its heap was in danger. */
    private static final long BACKLOG_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(2);

    private final String nodeId;
    private final long backlogBytesMax;
    private final FreeSpace ledgerRoom;
    private final ReplicationGroup group;
    private final Proposer proposer;
    private final FreeSpace free;

    private volatile @Nullable IOException cause;

    /** Whether this member has left its group, to take part again. */
    private volatile boolean away;

    /** When this member has last left because of the entries that wait; null if that was not the reason. */
    private volatile @Nullable Long overflowedAt;

    /** Tells the free bytes on the disk. */
    @FunctionalInterface
    interface FreeSpace {
        long bytes() throws IOException;
    }

    /**
     * @param free the space of the disk
     * @param ledgerRoom the part of it that the ledger may use
     * @param backlogBytesMax how much memory the entries may take that wait
     */
    ApplyStall(
            String nodeId,
            ReplicationGroup group,
            Proposer proposer,
            FreeSpace free,
            FreeSpace ledgerRoom,
            long backlogBytesMax) {
        this.ledgerRoom = ledgerRoom;
        this.backlogBytesMax = backlogBytesMax;
        this.nodeId = nodeId;
        this.group = group;
        this.proposer = proposer;
        this.free = free;
    }

    /** Why entries cannot be applied now, or null if they can. */
    @Nullable
    IOException cause() {
        return cause;
    }

    /** An entry could not be applied. Returns whether to try again; if not, this member leaves its group. */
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
        away = (division.getInfo().isLeader() && othersCanLead) || !hasFreeSpace(free) || overflowedAt != null;
        return !away;
    }

    /** An entry was applied. */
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
            return space.bytes() > LOG_ROOM_BYTES;
        } catch (IOException e) {
            LOG.warn("the free space cannot be read: {}", e.toString());
            return true;
        }
    }

    /** Takes part in the group again as soon as possible. Returns whether this member had left it. */
    synchronized boolean tick() {
        if (!away) {
            return false;
        }
        try {
            group.suspend();
            Long overflow = overflowedAt;
            if (!hasFreeSpace(free)
                    || (overflow != null
                            && (System.nanoTime() - overflow < BACKLOG_PAUSE_NANOS || !hasFreeSpace(ledgerRoom)))) {
                return true;
            }
            away = false;
            group.resume();
        } catch (IOException e) {
            away = true;
            LOG.warn("{} cannot take part in its group again yet: {}", nodeId, e.toString());
        }
        return true;
    }
}
