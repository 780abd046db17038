package io.blockdb.db;

import io.blockdb.base.Hash;
import io.blockdb.base.Internal;
import io.blockdb.base.LedgerId;

/**
 * What a transaction has prepared in a ledger other than its home. It locks its keys until it ends.
 *
 * @param transaction the id of the transaction
 * @param home the ledger that decides it
 * @param age when it first began, in microseconds since the Unix epoch
 * @param author the author of its entries
 * @param sequence sequence of the entry that opened the part. The prepared entries stand directly before it
 * @param oldestOpen the lowest such sequence of all parts that were open then, this one included
 * @param digest Merkle root of the leaf data that the part writes if the transaction commits
 * @param keys what it reads and writes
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
    /** How many entries the part writes. */
    public int entries() {
        return keys.writeCount();
    }

    /** Whether its transaction began before another one. */
    public boolean isOlderThan(long otherAge, String otherTransaction) {
        return age != otherAge ? age < otherAge : transaction.compareTo(otherTransaction) < 0;
    }
}
