package io.blockdb.server.anchors;

import io.blockdb.server.node.Node;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Asks the leader of one ledger for its news from time to time, and never waits for the answer.
 *
 * <p>Threading: one thread at a time.
 */
final class Following {
    private static final long PAUSE_MAX_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final Node node;
    private final int shard;
    private final long pauseNanos;

    private String leader = "";
    private @Nullable CompletableFuture<byte[]> open;
    private long askedAt;
    private long stampsUpTo;

    Following(Node node, int shard, Duration interval) {
        this.node = node;
        this.shard = shard;
        this.pauseNanos = Math.min(PAUSE_MAX_NANOS, interval.toNanos());
    }

    /** The news that have arrived since the last call, or null. A leader that does not answer is asked again. */
    @Nullable
    LeadersNews poll(String currentLeader) throws IOException {
        CompletableFuture<byte[]> answer = open;
        if (!currentLeader.equals(leader)) {
            // The new leader may have stamps that the old one lacked.
            leader = currentLeader;
            stampsUpTo = 0;
            ask();
        } else if (answer == null) {
            if (System.nanoTime() - askedAt >= pauseNanos) {
                ask();
            }
        } else if (answer.isDone()) {
            open = null;
            return answer.isCompletedExceptionally() ? null : LeadersNews.decode(answer.join());
        }
        return null;
    }

    /** The news are stored. */
    void stored(LeadersNews news) {
        stampsUpTo = news.stampsUpTo();
        if (news.stamps().size() == Anchors.STAMPS_OF_PAGE) {
            ask();
        }
    }

    private void ask() {
        askedAt = System.nanoTime();
        open = leader.isEmpty() ? null : node.ask(leader, new LeadersNews.Question(shard, stampsUpTo).encode());
    }
}
