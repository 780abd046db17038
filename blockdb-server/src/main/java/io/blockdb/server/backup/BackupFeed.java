package io.blockdb.server.backup;

import io.blockdb.db.BackupShard;
import io.blockdb.db.BackupSource;
import io.blockdb.db.BlockDb;
import io.blockdb.db.copies.BreakList;
import io.blockdb.db.copies.ComparedLedger;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.MalformedException;
import io.blockdb.raft.ShardService;
import io.blockdb.server.node.Node;
import io.blockdb.server.node.NodeShards;
import io.blockdb.server.node.NodeStatus;
import io.blockdb.server.node.UnavailableException;
import io.blockdb.service.Consistency;
import io.blockdb.service.NotServedException;
import io.blockdb.service.Task;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;

/**
 * The source of the continuous backup: the database's ledgers, read through the cluster so that they include all
 * committed blocks. With shards, each call goes to any member that has an up-to-date replica.
 *
 * <p>Thread-safe.
 *
 * @param cuts takes consistent cross-shard snapshots
 * @param breaks reads the recording gaps of all shards
 */
record BackupFeed(List<BackupShard> shards, BackupSource.Cuts cuts, Task<BreakList> breaks) {
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);

    /**
     * The timeout of a request to sign. It is long because signing first reads back all blocks that are not signed yet.
     */
    private static final Duration SIGNING_TIMEOUT = Duration.ofMinutes(10);

    /**
     * Returns the source for a node. With shards, also registers this member's replicas, so that another member can
     * read them for its backup.
     */
    static BackupFeed of(Node node) {
        NodeShards shards = node.shards();
        if (shards != null) {
            return AnyReplica.feed(shards);
        }
        return new BackupFeed(
                List.of(new OwnLedger(node)),
                () -> List.of(current(node).engine().publishedBlocks() - 1),
                () -> node.database().shard().breakList());
    }

    /** Takes a new cross-shard snapshot, and returns each ledger as of that snapshot. */
    List<ComparedLedger> ledgers() throws IOException {
        List<Long> heights = cuts.take();
        return IntStream.range(0, shards.size())
                .mapToObj(shard -> new ComparedLedger(shard, heights.get(shard) + 1, shards.get(shard)::syncedFrames))
                .toList();
    }

    /**
     * Waits until the node's database has applied all committed blocks, and returns the database. Throws if the
     * database is read-only after a failure. A lagging or corrupt ledger lacks blocks and erasures, and would look like
     * a different history.
     */
    private static BlockDb current(Node node) throws UnavailableException {
        try {
            node.awaitCurrent(Consistency.LINEARIZABLE, 0).join();
        } catch (CompletionException e) {
            throw new UnavailableException(
                    String.valueOf(Objects.requireNonNullElse(e.getCause(), e).getMessage()));
        }
        BlockDb db = node.database();
        NodeStatus status = node.status();
        if (status.state() == NodeStatus.State.READ_ONLY) {
            throw new UnavailableException(status.cause());
        }
        return db;
    }

    /**
     * Adds the other members' signatures to this member's checkpoint. Without a majority, returns the checkpoint
     * unchanged with the reason, and the backup requests the signatures again later.
     */
    static BackupSource.Signed cosigned(Node node, BackupSource.Signed own) {
        String note = own.note();
        if (note == null || !own.notSigned().isEmpty()) {
            return own;
        }
        try {
            return new BackupSource.Signed(node.cosigned(Checkpoint.parse(note)).note(), "");
        } catch (IOException | MalformedException e) {
            return new BackupSource.Signed(note, String.valueOf(e.getMessage()));
        }
    }

    private record OwnLedger(Node node) implements BackupShard {
        @Override
        public List<byte[]> syncedFrames(long from, long end) throws IOException {
            return node.database().shardBackups().syncedFrames(from, end);
        }

        @Override
        public BackupSource.Signed sign(long blocks) throws IOException {
            return cosigned(node, node.database().shardBackups().sign(blocks));
        }
    }

    /**
     * A shard that is read from any member with a replica. The code for shards is confined to this class and
     * {@link OwnReplica}, so that a standalone server loads no Raft classes.
     */
    private record AnyReplica(NodeShards.ServiceLocator<BackupShard> offered, int shard) implements BackupShard {
        static BackupFeed feed(NodeShards shards) {
            NodeShards.ServiceLocator<BackupShard> offered =
                    shards.offer(BackupShard.class, READ_TIMEOUT, shard -> new OwnReplica(shards.node(shard)));
            return new BackupFeed(
                    IntStream.range(0, shards.count())
                            .<BackupShard>mapToObj(shard -> new AnyReplica(offered, shard))
                            .toList(),
                    () -> shards.all().reads().cut().heights(),
                    () -> shards.all().reads().breaks());
        }

        @Override
        public List<byte[]> syncedFrames(long from, long end) throws IOException {
            return offered.service().call(shard, replica -> replica.syncedFrames(from, end));
        }

        @Override
        public BackupSource.Signed sign(long blocks) throws IOException {
            ShardService<BackupShard> withSigningTimeout = offered.service().within(SIGNING_TIMEOUT);
            return withSigningTimeout.call(shard, replica -> replica.sign(blocks));
        }
    }

    private record OwnReplica(Node node) implements BackupShard {
        @Override
        public List<byte[]> syncedFrames(long from, long end) throws IOException {
            return served().syncedFrames(from, end);
        }

        @Override
        public BackupSource.Signed sign(long blocks) throws IOException {
            return cosigned(node, served().sign(blocks));
        }

        private BackupShard served() throws IOException {
            try {
                return current(node).shardBackups();
            } catch (UnavailableException e) {
                throw new NotServedException(String.valueOf(e.getMessage()));
            }
        }
    }
}
