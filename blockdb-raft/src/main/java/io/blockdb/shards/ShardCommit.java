package io.blockdb.shards;

import io.blockdb.db.Commit;
import io.blockdb.proof.ShardLayout;
import io.blockdb.service.WriteResult;
import org.jspecify.annotations.Nullable;

/**
 * Where a batch or a transaction was committed.
 *
 * @param home the shard of its first write
 * @param commit its batch there. The entries of other shards get their sequences a moment later
 * @param transaction id of its decision in {@code _tx}, which is the last entry of that batch; null if it needed none
 */
public record ShardCommit(int home, Commit commit, @Nullable String transaction) {
    WriteResult in(ShardLayout layout) {
        return new WriteResult(commit, layout.ledger(home).toString(), transaction);
    }
}
