package io.blockdb.server.anchors;

import io.blockdb.db.BlockDb;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.ConsistencyProof;
import io.blockdb.server.node.Node;
import io.blockdb.service.Consistency;
import io.blockdb.service.Task;
import java.io.IOException;

/**
 * A checkpoint on its way to an anchor.
 *
 * @param shard the number of its ledger; 0 if there is one
 * @param ledger this server's replica of that ledger
 * @param checkpoint signed by a majority in a cluster. All anchors get the same one
 * @param accepted the size of the newest checkpoint that this anchor is known to have accepted; 0: none
 */
public record AnchorSubmission(int shard, Node ledger, Checkpoint checkpoint, long accepted) {
    /**
     * Proves that the checkpoint continues the ledger's first blocks.
     *
     * @param size the size that the anchor has
     * @throws InconsistentException if the ledger has fewer blocks
     * @throws IOException if only the checkpoint has fewer, because another leader has sent a newer one
     */
    public ConsistencyProof proofFrom(long size) throws IOException {
        if (size > checkpoint.treeSize()) {
            BlockDb unused = databaseWithBlocks(ledger, size);
            throw new IOException("it has a newer checkpoint, of " + size + " blocks");
        }
        return ledger.database().consistency(size, checkpoint.treeSize());
    }

    /**
     * Checks that a checkpoint has the root of the ledger's first blocks.
     *
     * @throws InconsistentException if it has another one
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

    /** A replica may lag, so it catches up before a missing block counts. */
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
