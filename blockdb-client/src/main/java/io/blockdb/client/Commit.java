package io.blockdb.client;

import io.blockdb.base.Hash;
import io.blockdb.base.LedgerId;
import io.blockdb.base.RecordText;
import io.blockdb.base.TimeText;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The position of a write in the ledger, as the server reports it. {@link BlockDbClient#receipt(LedgerId, long)}
 * proves it.
 *
 * @param ledgerId the ledger; with shards, that of the first operation
 * @param sequence sequence number of the first entry; the other operations in this ledger have the numbers that follow
 * @param operations number of operations
 * @param height height of the block
 * @param blockHash hash of the block
 * @param timestamp the block's time, in microseconds since the Unix epoch
 * @param existing whether the same write was in the ledger already, so that nothing was added
 * @param transaction the id for {@link BlockDbClient#bundle} if the batch spans several shards; otherwise null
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

    /** A write to one ledger. */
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

    /** The {@link #timestamp} as an instant. */
    public Instant time() {
        return TimeText.instant(timestamp);
    }

    @Override
    public String toString() {
        return RecordText.of(this);
    }
}
