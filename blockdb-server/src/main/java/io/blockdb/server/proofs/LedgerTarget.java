package io.blockdb.server.proofs;

import io.blockdb.server.security.AccessGuard;
import io.blockdb.server.security.GuardedStore;
import java.io.IOException;

/**
 * The caller of a request, and the ledger that the request addresses.
 *
 * @param guard the caller's permissions
 * @param shard the ledger's shard number; 0 in an unsharded database. This member must store the shard, except for
 *     receipts and consistency proofs
 * @param all whether the request addresses all ledgers, as far as the operation supports that
 */
public record LedgerTarget(AccessGuard guard, int shard, boolean all) {
    /** Returns the store that the request addresses: the whole database, or this member's replica of one shard. */
    public GuardedStore store() {
        return all ? guard.store() : guard.ledger(shard);
    }

    /** Returns the id of the addressed ledger, in hex. */
    public String ledger() throws IOException {
        return guard.store().ledgers().get(shard);
    }
}
