package io.blockdb.db;

import io.blockdb.proof.VerifierKey;

/**
 * A signing key of the ledger, as recorded in the system table {@code _keys}.
 *
 * @param key the public key. Verifiers need its text form
 * @param node the name of the node that owns the key
 * @param sequence the sequence of the entry that added the key
 * @param height the height of the block that contains that entry
 * @param retiredAtHeight the height of the block that retired the key, or -1 if the key is active. Earlier signatures
 *     stay valid
 */
public record LedgerKey(VerifierKey key, String node, long sequence, long height, long retiredAtHeight) {
    /** Returns whether the key is active, that is, not retired. */
    public boolean active() {
        return retiredAtHeight < 0;
    }
}
