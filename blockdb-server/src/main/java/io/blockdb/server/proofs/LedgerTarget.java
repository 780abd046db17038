package io.blockdb.server.proofs;

import io.blockdb.server.security.AccessGuard;
import io.blockdb.server.security.GuardedStore;
import java.io.IOException;

/**
 * Who asks, and about which ledger.
 *
 * @param guard the caller's rights
 * @param shard the ledger; 0 if there is one. This member must hold it, except for receipts and consistency proofs
 * @param all whether the request is about all ledgers, as far as it can be
 */
public record LedgerTarget(AccessGuard guard, int shard, boolean all) {
    /** The keys that the request is about. */
    public GuardedStore store() {
        return all ? guard.store() : guard.ledger(shard);
    }

    /** The id of the ledger in hex. */
    public String ledger() throws IOException {
        return guard.store().ledgers().get(shard);
    }
}
