package io.blockdb.ledger;

import java.io.IOException;

/**
 * Tells recovery how many blocks a signed checkpoint covers. Blocks are synced before they are signed, so a shorter
 * ledger is corrupt.
 *
 * <p>Threading: called by the thread that opens the ledger.
 */
@FunctionalInterface
public interface SignedEvidence {
    /**
     * Returns the number of signed blocks if that exceeds {@code blocks}, and otherwise any number up to
     * {@code blocks}. An implementation therefore needs to verify the checkpoint's signature only if the checkpoint
     * covers more blocks than recovery has found.
     *
     * @param blocks the number of blocks that recovery has found
     * @throws IOException if the signed checkpoint cannot be read
     */
    long beyond(long blocks) throws IOException;
}
