package io.blockdb.server.anchors;

import io.blockdb.db.BlockDb;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.ConsistencyProof;
import io.blockdb.server.node.Node;
import io.blockdb.service.Consistency;
import io.blockdb.service.Task;
import java.io.IOException;

/**
 * A checkpoint to be sent to an anchor, with the ledger from which consistency proofs are built.
 *
 * @param shard the ledger's shard number, or 0 without shards
 * @param ledger this server's replica of the ledger
 * @param checkpoint the checkpoint, which all anchors get. In a cluster, a majority of the members has signed it
 * @param accepted the block count of the newest checkpoint that this anchor is known to have accepted, or 0 if there is
 *     none
 */
public record AnchorSubmission(int shard, Node ledger, Checkpoint checkpoint, long accepted) {
    /**
     * Returns a consistency proof from the ledger's first {@code size} blocks to the checkpoint.
     *
     * @param size the block count of the anchor's newest checkpoint
     * @throws InconsistentException if the ledger has fewer than {@code size} blocks
     * @throws IOException if the ledger has enough blocks but the checkpoint does not, because another leader has sent
     *     a newer one
     */
    public ConsistencyProof proofFrom(long size) throws IOException {
        if (size > checkpoint.treeSize()) {
            BlockDb unused = databaseWithBlocks(ledger, size);
            throw new IOException("it has a newer checkpoint, of " + size + " blocks");
        }
        return ledger.database().consistency(size, checkpoint.treeSize());
    }

    /**
     * Verifies that the ledger extends {@code other}, by comparing its Merkle root at that block count.
     *
     * @throws InconsistentException if the roots differ, or the ledger is shorter
     */
    public void requireContinues(Checkpoint other) throws IOException {
        if (!databaseWithBlocks(ledger, other.treeSize())
                .engine()
                .rootAt(other.treeSize())
                .equals(other.root())) {
            throw new InconsistentException("it has a checkpoint of " + other.treeSize()
                    + " blocks, and the ledger's first blocks have another root");
        }
    }

    /**
     * Returns the database, or throws an {@link InconsistentException} if it has fewer than {@code size} blocks. A
     * replica may only be lagging, so it first catches up with the leader.
     */
    private static BlockDb databaseWithBlocks(Node ledger, long size) throws IOException {
        if (blocks(ledger) < size) {
            Task.await(ledger.awaitCurrent(Consistency.LINEARIZABLE, 0));
        }
        long blocks = blocks(ledger);
        if (blocks < size) {
            throw new InconsistentException(
                    "it has a checkpoint of " + size + " blocks, and the ledger has only " + blocks);
        }
        return ledger.database();
    }

    static long blocks(Node ledger) throws IOException {
        return ledger.database().snapshot().height() + 1;
    }
}
