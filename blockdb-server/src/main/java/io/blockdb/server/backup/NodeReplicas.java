package io.blockdb.server.backup;

import io.blockdb.db.BackupShard;
import io.blockdb.db.BackupSource;
import io.blockdb.db.BlockDb;
import io.blockdb.db.copies.ComparedLedger;
import io.blockdb.server.node.Node;
import io.blockdb.server.node.NodeShards;
import io.blockdb.server.node.UnavailableException;
import io.blockdb.service.Cut;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Implements {@link OwnReplicas} for a real node, as opposed to a simulated one. */
record NodeReplicas(Node node) implements OwnReplicas {
    private int shardCount() {
        NodeShards shards = node.shards();
        return shards == null ? 1 : shards.count();
    }

    /** Returns this member's replica of a shard, or null if it has none. Every member has a replica of shard 0. */
    private @Nullable BlockDb held(int shard) throws UnavailableException {
        if (shard == 0) {
            return node.database();
        }
        try {
            return node.ledger(shard).database();
        } catch (UnavailableException notHeld) {
            return null;
        }
    }

    @Override
    public List<Long> acknowledgedBlocks() throws IOException {
        NodeShards shards = node.shards();
        List<Long> blocks = new ArrayList<>();
        for (int shard = 0; shard < shardCount(); shard++) {
            BlockDb replica = held(shard);
            if (replica != null && !replica.engine().isWhole()) {
                throw new IOException("the ledger is corrupt, and may have writes after the corruption that the backup"
                        + " lacks. Run 'blockdb-cli verify' on the data directory");
            }
            long applied = replica == null ? 0 : replica.engine().publishedBlocks();
            blocks.add(shards == null ? applied : Math.max(applied, shards.all().committedHeight(shard) + 1));
        }
        return blocks;
    }

    @Override
    public List<ComparedLedger> ledgers() throws IOException {
        List<ComparedLedger> ledgers = new ArrayList<>();
        for (int shard = 0; shard < shardCount(); shard++) {
            BlockDb replica = held(shard);
            if (replica != null) {
                ledgers.add(
                        new ComparedLedger(shard, replica.engine().publishedBlocks(), replica.shardBackups()::frames));
            }
        }
        return ledgers;
    }

    @Override
    public BackupShard shard(int shard) {
        return new BackupShard() {
            @Override
            public List<byte[]> syncedFrames(long from, long end) throws IOException {
                return node.ledger(shard).database().shardBackups().syncedFrames(from, end);
            }

            @Override
            public BackupSource.Signed sign(long blocks) throws IOException {
                Node replica = node.ledger(shard);
                return BackupFeed.cosigned(
                        replica, replica.database().shardBackups().sign(blocks));
            }
        };
    }

    @Override
    public List<Long> closedCut(List<Long> uploaded) throws IOException {
        List<BlockDb> replicas = new ArrayList<>();
        for (int shard = 0; shard < shardCount(); shard++) {
            BlockDb replica = held(shard);
            if (replica == null || replica.engine().publishedBlocks() < uploaded.get(shard)) {
                throw new IOException("without a quorum, a member can upload only from its own replicas, and this one "
                        + (replica == null ? "has none of shard " : "is behind the backup in shard ") + shard
                        + ". Start the cluster again, wait until backup.lag_ms in /health is small, and then stop it");
            }
            replicas.add(replica);
        }
        NodeShards shards = node.shards();
        return shards == null
                ? List.of(replicas.get(0).engine().publishedBlocks() - 1)
                : shards.all()
                        .appliedCut(
                                replicas,
                                new Cut(uploaded.stream()
                                        .map(blocks -> blocks - 1)
                                        .toList()))
                        .heights();
    }
}
