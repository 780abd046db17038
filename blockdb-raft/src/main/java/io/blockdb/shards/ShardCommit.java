package io.blockdb.shards;

import io.blockdb.db.Commit;
import io.blockdb.proof.ShardLayout;
import io.blockdb.service.WriteResult;
import org.jspecify.annotations.Nullable;

/**
 * The result of committing a batch or transaction in a sharded database.
 *
 * @param home the shard of the first write, which stores any commit record
 * @param commit the batch in the home shard. The entries in other shards get their sequence numbers shortly afterwards
 * @param transaction the transaction id; null if the batch needed no commit record. The commit record is the last entry
 *     of the home shard's batch, and has this id as its key in {@code _tx}
 */
public record ShardCommit(int home, Commit commit, @Nullable String transaction) {
    WriteResult in(ShardLayout layout) {
        return new WriteResult(commit, layout.ledger(home).toString(), transaction);
    }
}
