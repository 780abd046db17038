package io.blockdb.server.anchors;

import io.blockdb.proof.Checkpoint;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * The queue of one ledger's checkpoints that are held back until the continuous backup has their blocks. If a restore
 * lost an anchored block, a witness would never cosign that ledger again. Each checkpoint has its own time limit, so
 * the delays caused by a failing backup do not accumulate.
 *
 * <p>Threading: used by one thread at a time.
 */
final class HeldCheckpoints {
    /** The longest time for which a checkpoint is held. It leaves time to deliver the checkpoint within a minute. */
    private static final Duration WAIT_MAX = Duration.ofSeconds(55);

    /**
     * The waiting time after which the backup is asked to upload early, so that a long upload interval does not outlast
     * {@link #WAIT_MAX}.
     */
    private static final Duration URGENT_AFTER = Duration.ofSeconds(30);

    private final int shard;
    private final BackupProgress backup;
    private final Deque<Held> held = new ArrayDeque<>();

    /** The largest block count that a caller has asked to have anchored without waiting for the backup. */
    private long requestedBlocks;

    private long releasedBlocks;

    private record Held(Checkpoint checkpoint, long sinceNanos) {}

    HeldCheckpoints(int shard, BackupProgress backup) {
        this.shard = shard;
        this.backup = backup;
    }

    void add(Checkpoint checkpoint, long nowNanos) {
        held.add(new Held(checkpoint, nowNanos));
    }

    /**
     * Requests that the first {@code blocks} blocks be anchored without waiting for the backup. Checkpoints are then
     * released at once, up to and including the first that covers those blocks.
     */
    void want(long blocks) {
        requestedBlocks = Math.max(requestedBlocks, blocks);
    }

    /**
     * Removes the checkpoints that no longer have to wait: those whose blocks are backed up, those requested through
     * {@link #want}, and those held for {@link #WAIT_MAX}. Returns the newest of them, or null if there is none.
     */
    @Nullable
    Checkpoint release(long nowNanos) {
        if (held.isEmpty()) {
            return null;
        }
        long backedUpBlocks =
                backup.blocks(shard, releasedBlocks < requestedBlocks || hasWaited(URGENT_AFTER, nowNanos));
        Checkpoint newest = null;
        while (!held.isEmpty()
                && (held.getFirst().checkpoint.treeSize() <= backedUpBlocks
                        || releasedBlocks < requestedBlocks
                        || hasWaited(WAIT_MAX, nowNanos))) {
            newest = held.removeFirst().checkpoint;
            releasedBlocks = newest.treeSize();
        }
        return newest;
    }

    private boolean hasWaited(Duration time, long nowNanos) {
        return nowNanos - held.getFirst().sinceNanos >= time.toNanos();
    }

    void clear() {
        held.clear();
        releasedBlocks = 0;
        requestedBlocks = 0;
    }
}
