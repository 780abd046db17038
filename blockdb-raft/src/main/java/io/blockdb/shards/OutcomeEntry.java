package io.blockdb.shards;

import io.blockdb.db.BlockInfo;
import io.blockdb.db.Commit;
import io.blockdb.db.Operation;
import io.blockdb.db.TransactionOutcome;
import io.blockdb.proof.CommitRecord;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The entry in {@code _tx} that ends a transaction in one shard.
 *
 * @param shard that shard
 * @param outcome what the entry says, and its sequence
 * @param block its block
 * @param decision its content if it commits the transaction in its home; otherwise null
 */
public record OutcomeEntry(
        int shard,
        TransactionOutcome outcome,
        BlockInfo block,
        @Nullable CommitRecord decision) {
    /** What the parts of the transaction are told, if this is the entry of its home. */
    long forParts() {
        return outcome.committed() ? outcome.sequence() : Operation.EndPart.ABORTED;
    }

    /** The batch of a committed transaction in its home, with the decision. */
    Commit batch(boolean existing) {
        int entries = Objects.requireNonNull(decision).entries();
        return new Commit(
                outcome.sequence() - entries, entries + 1, block.height(), block.hash(), block.timestamp(), existing);
    }
}
