package io.blockdb.service;

import io.blockdb.db.Commit;
import org.jspecify.annotations.Nullable;

/**
 * Where a batch or a transaction was committed.
 *
 * @param commit its batch in its home, which is the ledger of its first write. The entries of other ledgers get their
 *     sequences a moment later
 * @param ledger the id of the home in hex
 * @param transaction the id of its decision in {@code _tx} if it went through two-phase commit, or null
 */
public record WriteResult(
        Commit commit, String ledger, @Nullable String transaction) {}
