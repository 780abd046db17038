package io.blockdb.shards;

import io.blockdb.db.BlockInfo;
import io.blockdb.db.Commit;
import io.blockdb.db.Operation;
import io.blockdb.db.TransactionOutcome;
import io.blockdb.proof.CommitRecord;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The entry in the system table {@code _tx} that records a transaction's outcome in one shard.
 *
 * @param shard the shard that stores the entry
 * @param outcome whether the transaction committed, and the entry's sequence number
 * @param block the block that contains the entry
 * @param decision the commit record, if this is a commit in the transaction's home shard; otherwise null
 */
public record OutcomeEntry(
        int shard,
        TransactionOutcome outcome,
        BlockInfo block,
        @Nullable CommitRecord decision) {
    /**
     * Returns the decision to send to the participants: the commit record's sequence number, or
     * {@link Operation.EndPart#ABORTED}. Valid only for the home shard's entry.
     */
    long forParts() {
        return outcome.committed() ? outcome.sequence() : Operation.EndPart.ABORTED;
    }

    /** Describes the batch that committed the transaction in its home shard, including the commit record. */
    Commit batch(boolean existing) {
        int entries = Objects.requireNonNull(decision).entries();
        return new Commit(
                outcome.sequence() - entries, entries + 1, block.height(), block.hash(), block.timestamp(), existing);
    }
}
