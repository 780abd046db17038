package io.blockdb.server.anchors;

import io.blockdb.server.node.Node;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Periodically fetches one ledger's {@link AnchorUpdate} from its leader.
 *
 * <p>Threading: {@link #hurry} may be called from any thread, and blocks. The other methods never block, and are used
 * by one thread at a time.
 */
final class LeaderPoller {
    private static final long PAUSE_MAX_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final Node node;
    private final int shard;
    private final long pauseNanos;

    private String leader = "";
    private @Nullable CompletableFuture<byte[]> pendingResponse;
    private long requestedAtNanos;
    private long stampsUpTo;

    LeaderPoller(Node node, int shard, Duration interval) {
        this.node = node;
        this.shard = shard;
        this.pauseNanos = Math.min(PAUSE_MAX_NANOS, interval.toNanos());
    }

    /**
     * Returns the update that has arrived since the last call, or null if there is none. Sends a new request when one
     * is due, or when the leader has changed.
     */
    @Nullable
    AnchorUpdate poll(String currentLeader) throws IOException {
        CompletableFuture<byte[]> response = pendingResponse;
        if (!currentLeader.equals(leader)) {
            // Fetch all timestamps again, because the new leader may have some that the old one lacked.
            leader = currentLeader;
            stampsUpTo = 0;
            requestUpdate();
        } else if (response == null) {
            if (System.nanoTime() - requestedAtNanos >= pauseNanos) {
                requestUpdate();
            }
        } else if (response.isDone()) {
            pendingResponse = null;
            return response.isCompletedExceptionally() ? null : AnchorUpdate.decode(response.join());
        }
        return null;
    }

    /**
     * Asks the leader to anchor {@code blocks} blocks without waiting for the backup, and returns the leader's update.
     * Returns null after a failure or timeout. A leader of an older release does not serve this request, which is
     * harmless because that leader never waits for the backup.
     */
    @Nullable
    AnchorUpdate hurry(String currentLeader, long blocks, Duration timeout) throws IOException {
        byte[] none = new byte[0];
        byte[] response = node.ask(currentLeader, new AnchorUpdate.HurryRequest(shard, blocks).encode())
                .exceptionally(failure -> none)
                .completeOnTimeout(none, timeout.toMillis(), TimeUnit.MILLISECONDS)
                .join();
        return response.length == 0 ? null : AnchorUpdate.decode(response);
    }

    /** Notes that the update has been stored. If its page of timestamps was full, requests the next page at once. */
    void markStored(AnchorUpdate update) {
        stampsUpTo = update.stampsUpTo();
        if (update.stamps().size() == AnchorScheduler.STAMPS_OF_PAGE) {
            requestUpdate();
        }
    }

    private void requestUpdate() {
        requestedAtNanos = System.nanoTime();
        pendingResponse =
                leader.isEmpty() ? null : node.ask(leader, new AnchorUpdate.UpdateRequest(shard, stampsUpTo).encode());
    }
}
