package io.blockdb.proof.evidence;

import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.ProvedEntry;
import java.util.List;

/**
 * All entries of a table from a block to the end of a signed tree. It has no values, so a client may keep it.
 *
 * @param count the checkpoint that counts them
 * @param start the first block
 * @param entries by ascending sequence
 */
public record ProvedTail(Checkpoint count, long start, List<Entry> entries) {
    /**
     * An entry of the tail.
     *
     * @param key its key
     * @param sequence its number in the ledger
     * @param height the number of its block
     */
    public record Entry(byte[] key, long sequence, long height) {
        Entry(ProvedEntry proved) {
            this(proved.key().clone(), proved.sequence(), proved.height());
        }
    }

    /** The blocks that it covers. */
    public TailedProof.Known blocks() {
        return new TailedProof.Known(start, count.treeSize());
    }
}
