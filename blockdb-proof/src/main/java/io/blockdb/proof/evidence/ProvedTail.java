package io.blockdb.proof.evidence;

import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.ProvedEntry;
import java.util.List;

/**
 * A verified tail: all entries of one table from a given block to the end of a checkpoint. It contains no values, so a
 * client may cache it.
 *
 * @param count the checkpoint whose extension line has the signed {@link EntryCount} of these entries
 * @param start the height of the first block of the tail
 * @param entries the table's entries in those blocks, by ascending sequence
 */
public record ProvedTail(Checkpoint count, long start, List<Entry> entries) {
    /**
     * The key and ledger position of one entry in a tail.
     *
     * @param key the entry's key
     * @param sequence the entry's sequence number in the ledger
     * @param height the height of the entry's block
     */
    public record Entry(byte[] key, long sequence, long height) {
        Entry(ProvedEntry proved) {
            this(proved.key().clone(), proved.sequence(), proved.height());
        }
    }

    /**
     * Returns the range of blocks that this tail covers. A later request sends this range, so that the server can omit
     * the receipts that the client has already verified.
     */
    public TailedProof.Known blocks() {
        return new TailedProof.Known(start, count.treeSize());
    }
}
