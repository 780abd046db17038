package io.blockdb.server.anchors;

import io.blockdb.proof.Checkpoint;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * The checkpoints of one ledger that wait for the continuous backup. If a restore lost an anchored block, a witness
 * would never sign again. Each checkpoint has its own time limit, so the delays of a failing backup do not add up.
 *
 * <p>Threading: one thread at a time.
 */
final class HeldCheckpoints {
    /** Leaves time to deliver the checkpoint within the promised minute. */
    private static final Duration WAIT_MAX = Duration.ofSeconds(55);

    /** A backup with a long interval must upload before the wait ends. */
    private static final Duration URGENT_AFTER = Duration.ofSeconds(30);

    private final int shard;
    private final BackupProgress backup;
    private final Deque<Held> held = new ArrayDeque<>();

    /** A caller waits for a checkpoint with this many blocks. */
    private long wanted;

    private long released;

    private record Held(Checkpoint checkpoint, long sinceNanos) {}

    HeldCheckpoints(int shard, BackupProgress backup) {
        this.shard = shard;
        this.backup = backup;
    }

    void add(Checkpoint checkpoint, long nowNanos) {
        held.add(new Held(checkpoint, nowNanos));
    }

    /** No checkpoint waits until one with this many blocks is released. */
    void want(long blocks) {
        wanted = Math.max(wanted, blocks);
    }

    /** Removes the checkpoints that need not wait any longer, and returns the newest of them, or null. */
    @Nullable
    Checkpoint release(long nowNanos) {
        if (held.isEmpty()) {
            return null;
        }
        long safe = backup.blocks(shard, released < wanted || hasWaited(URGENT_AFTER, nowNanos));
        Checkpoint newest = null;
        while (!held.isEmpty()
                && (held.getFirst().checkpoint.treeSize() <= safe
                        || released < wanted
                        || hasWaited(WAIT_MAX, nowNanos))) {
            newest = held.removeFirst().checkpoint;
            released = newest.treeSize();
        }
        return newest;
    }

    private boolean hasWaited(Duration time, long nowNanos) {
        return nowNanos - held.getFirst().sinceNanos >= time.toNanos();
    }

    void clear() {
        held.clear();
        released = 0;
        wanted = 0;
    }
}
