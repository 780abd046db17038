package io.blockdb.db;

import io.blockdb.base.Hash;
import io.blockdb.base.Internal;
import io.blockdb.base.LedgerId;

/**
 * The prepared, unresolved part of a cross-shard transaction in one participant's ledger. The part locks the keys that
 * it reads and writes until two-phase commit finishes or aborts it.
 *
 * @param transaction the id of the transaction
 * @param home the ledger that stores the transaction's commit record
 * @param age when the transaction's first attempt began, in microseconds since the Unix epoch. This is its priority for
 *     wait-die
 * @param author the author of the part's entries
 * @param sequence the sequence of the entry that opened the part. The prepared writes directly precede it
 * @param oldestOpen the lowest such sequence among all parts that were open at that time, including this one
 * @param digest the Merkle root of the leaf data that the part writes if the transaction commits
 * @param keys the part's read and write sets
 * @hidden
 */
@Internal
public record OpenPart(
        String transaction,
        LedgerId home,
        long age,
        String author,
        long sequence,
        long oldestOpen,
        Hash digest,
        Footprint keys) {
    /** Returns the number of entries that the part writes if its transaction commits. */
    public int entries() {
        return keys.writeCount();
    }

    /** Returns whether this part's transaction began before another one. The transaction id breaks ties. */
    public boolean isOlderThan(long otherAge, String otherTransaction) {
        return age != otherAge ? age < otherAge : transaction.compareTo(otherTransaction) < 0;
    }
}
