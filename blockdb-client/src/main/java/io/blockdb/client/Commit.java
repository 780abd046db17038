package io.blockdb.client;

import io.blockdb.base.Hash;
import io.blockdb.base.LedgerId;
import io.blockdb.base.RecordText;
import io.blockdb.base.TimeText;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The position of a committed write in the ledger, as reported by the server without proof. To prove it, call
 * {@link BlockDbClient#receipt(LedgerId, long)}.
 *
 * @param ledgerId the ledger that holds the write; with shards, the ledger of the first operation
 * @param sequence the sequence number of the first entry. The write's other entries in this ledger have the following
 *     numbers
 * @param operations the number of puts and deletes in the write; 1 for {@link Transaction#commit}, whose result is the
 *     position of the commit record
 * @param height the height of the block that contains the first entry
 * @param blockHash the hash of that block
 * @param timestamp the block's time, in microseconds since the Unix epoch
 * @param existing whether the same write was already in the ledger, so that nothing was added
 * @param transaction the id to pass to {@link BlockDbClient#bundle} if the batch spans several shards; otherwise null
 */
public record Commit(
        LedgerId ledgerId,
        long sequence,
        int operations,
        long height,
        Hash blockHash,
        long timestamp,
        boolean existing,
        @Nullable String transaction) {

    /** Creates the commit of a write to a single ledger, which has no transaction id. */
    public Commit(
            LedgerId ledgerId,
            long sequence,
            int operations,
            long height,
            Hash blockHash,
            long timestamp,
            boolean existing) {
        this(ledgerId, sequence, operations, height, blockHash, timestamp, existing, null);
    }

    /** Returns the block's {@link #timestamp} as an instant. */
    public Instant time() {
        return TimeText.instant(timestamp);
    }

    @Override
    public String toString() {
        return RecordText.of(this);
    }
}
