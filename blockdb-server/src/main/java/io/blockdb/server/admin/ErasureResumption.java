package io.blockdb.server.admin;

import io.blockdb.db.Retention;
import io.blockdb.raft.calls.ReleasedTexts;
import io.blockdb.server.node.Node;
import io.blockdb.server.node.NodeShards;
import io.blockdb.service.Consistency;
import io.blockdb.service.NotServedException;
import io.blockdb.service.Task;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Resumes age-based background erasure in every shard, after a restore, recovery or repair has paused it.
 *
 * <p>Threading: thread-safe.
 */
final class ErasureResumption {
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(30);

    private final Node node;
    private final int shards;
    private final NodeShards.@Nullable ServiceLocator<WaitingErasure> remoteShards;

    /**
     * The remote interface that resumes one shard's paused erasure. Every member with a replica of the shard implements
     * it.
     */
    interface WaitingErasure {
        List<String> resume(boolean dryRun, String author) throws IOException;
    }

    ErasureResumption(Node node) {
        NodeShards all = node.shards();
        this.node = node;
        this.shards = all == null ? 1 : all.count();
        this.remoteShards = all == null
                ? null
                : all.offer(
                        WaitingErasure.class,
                        CALL_TIMEOUT,
                        shard -> (dryRun, author) -> resumeIn(node.ledger(shard), dryRun, author));
    }

    /**
     * Resumes erasure in each shard in turn, and returns a sentence for each recording gap that had paused it. After a
     * failure, calling this again resumes the remaining shards.
     *
     * @param dryRun whether to return the sentences without resuming
     */
    List<String> resume(boolean dryRun, String author) throws IOException {
        if (remoteShards == null) {
            return resumeIn(node, dryRun, author);
        }
        List<String> all = new ArrayList<>();
        for (int shard = 0; shard < shards; shard++) {
            try {
                for (String sentence : remoteShards.service().call(shard, replica -> replica.resume(dryRun, author))) {
                    all.add(sentence + " (shard " + shard + ")");
                }
            } catch (NotServedException e) {
                // Members of release 0.4.0 reject this call as unknown. If only such members hold a shard, its erasure
                // is not paused, so skip the shard.
                if (!ReleasedTexts.saysUnknownCall(e, "WaitingErasure.resume")) {
                    throw e;
                }
            }
        }
        return all;
    }

    private static List<String> resumeIn(Node ledger, boolean dryRun, String author) throws IOException {
        Task.await(ledger.awaitCurrent(Consistency.LINEARIZABLE, 0));
        Retention retention = ledger.database().retention();
        return dryRun ? retention.waitsFor() : retention.resume(author);
    }
}
