package io.blockdb.service;

import io.blockdb.db.Commit;
import org.jspecify.annotations.Nullable;

/**
 * The result of a committed batch or transaction.
 *
 * @param commit the commit in the home ledger, which is the shard of the first write. Entries in other shards get their
 *     sequences shortly afterwards
 * @param ledger the id of the home ledger, in hex
 * @param transaction the id of the commit record in {@code _tx} if two-phase commit was used; otherwise null
 */
public record WriteResult(
        Commit commit, String ledger, @Nullable String transaction) {}
