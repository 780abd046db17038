package io.blockdb.server.feed;

import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.db.LedgerFeed;
import io.blockdb.raft.ShardService;
import io.blockdb.server.node.Node;
import io.blockdb.server.node.NodeShards;
import io.blockdb.server.node.UnavailableException;
import io.blockdb.service.Consistency;
import io.blockdb.service.NotServedException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * The {@link ShardSources} of a sharded cluster. It sends change stream requests to the shards' replicas, and serves
 * such requests for the replicas on this member.
 */
final class ClusterShardSources implements ShardSources {
    /** How long to wait for a replica's response before trying another replica. */
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(5);

    private static final long CATCH_UP_TIMEOUT_SECONDS = 4;

    private final NodeShards shards;
    private final NodeShards.ServiceLocator<ShardSource> locator;

    ClusterShardSources(NodeShards shards) {
        this.shards = shards;
        this.locator = shards.offer(ShardSource.class, CALL_TIMEOUT, shard -> new Replica(shards.node(shard)));
    }

    @Override
    public int count() {
        return shards.count();
    }

    @Override
    public LedgerId ledger(int shard) throws IOException {
        return shards.all().layout().ledger(shard);
    }

    @Override
    public <R> R call(int shard, ShardService.Call<ShardSource, R> call) throws IOException {
        try {
            return locator.service().call(shard, call);
        } catch (UnavailableException e) {
            throw notServed(e);
        }
    }

    private static NotServedException notServed(Throwable cause) {
        return new NotServedException(String.valueOf(cause.getMessage()));
    }

    private record Replica(Node node) implements ShardSource {
        @Override
        public Start start(long sequence) throws IOException {
            try {
                node.awaitCurrent(Consistency.LINEARIZABLE, 0).get(CATCH_UP_TIMEOUT_SECONDS, TimeUnit.SECONDS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new NotServedException("the server is stopping");
            } catch (ExecutionException | TimeoutException | UnavailableException e) {
                throw new NotServedException(node.nodeId() + " cannot catch up with a leader that has a majority");
            }
            return pages().start(sequence);
        }

        @Override
        public long await(long sequence) throws IOException {
            if (node.leaderId().isEmpty()) {
                // A replica without a leader may be partitioned, and would miss the entries that the other replicas
                // commit.
                throw new NotServedException(node.nodeId() + " knows no leader");
            }
            return pages().await(sequence);
        }

        @Override
        public Page read(Query query) throws IOException {
            return pages().read(query);
        }

        @Override
        public BatchPage readBatches(Query query, List<TableName> listed) throws IOException {
            return pages().readBatches(query, listed);
        }

        private FeedPageReader pages() throws NotServedException {
            try {
                return new FeedPageReader(new LedgerFeed(node.database().engine()));
            } catch (UnavailableException e) {
                throw notServed(e);
            }
        }
    }
}
