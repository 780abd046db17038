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
     * {@code blocks}. Recovery calls this once it has found the apparent end of the ledger, so the signature needs
     * checking only if it matters.
     *
     * @param blocks the number of blocks that recovery has found
     * @throws IOException if the signed checkpoint cannot be read
     */
    long beyond(long blocks) throws IOException;
}
