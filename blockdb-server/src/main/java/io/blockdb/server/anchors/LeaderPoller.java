package io.blockdb.server.anchors;

import io.blockdb.server.node.Node;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Asks the leader of one ledger for its news from time to time.
 *
 * <p>Threading: {@link #hurry} in any thread. The rest never waits, and runs in one thread at a time.
 */
final class LeaderPoller {
    private static final long PAUSE_MAX_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final Node node;
    private final int shard;
    private final long pauseNanos;

    private String leader = "";
    private @Nullable CompletableFuture<byte[]> open;
    private long askedAt;
    private long stampsUpTo;

    LeaderPoller(Node node, int shard, Duration interval) {
        this.node = node;
        this.shard = shard;
        this.pauseNanos = Math.min(PAUSE_MAX_NANOS, interval.toNanos());
    }

    /** The news that have arrived since the last call, or null. A leader that does not answer is asked again. */
    @Nullable
    AnchorUpdate poll(String currentLeader) throws IOException {
        CompletableFuture<byte[]> answer = open;
        if (!currentLeader.equals(leader)) {
            // The new leader may have stamps that the old one lacked.
            leader = currentLeader;
            stampsUpTo = 0;
            requestUpdate();
        } else if (answer == null) {
            if (System.nanoTime() - askedAt >= pauseNanos) {
                requestUpdate();
            }
        } else if (answer.isDone()) {
            open = null;
            return answer.isCompletedExceptionally() ? null : AnchorUpdate.decode(answer.join());
        }
        return null;
    }

    /** Null if the leader does not answer. One of an older release does not, and holds no checkpoint back. */
    @Nullable
    AnchorUpdate hurry(String currentLeader, long blocks, Duration patience) throws IOException {
        byte[] none = new byte[0];
        byte[] answer = node.ask(currentLeader, new AnchorUpdate.HurryRequest(shard, blocks).encode())
                .exceptionally(failure -> none)
                .completeOnTimeout(none, patience.toMillis(), TimeUnit.MILLISECONDS)
                .join();
        return answer.length == 0 ? null : AnchorUpdate.decode(answer);
    }

    /** The news are stored. */
    void markStored(AnchorUpdate news) {
        stampsUpTo = news.stampsUpTo();
        if (news.stamps().size() == AnchorScheduler.STAMPS_OF_PAGE) {
            requestUpdate();
        }
    }

    private void requestUpdate() {
        askedAt = System.nanoTime();
        open = leader.isEmpty() ? null : node.ask(leader, new AnchorUpdate.UpdateRequest(shard, stampsUpTo).encode());
    }
}
