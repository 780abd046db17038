package io.blockdb.client;

import io.blockdb.base.Hash;
import io.blockdb.base.LedgerId;
import io.blockdb.base.RecordText;
import io.blockdb.base.TimeText;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of a verified write, which is proved to be in the ledger. The positions come from the checked proofs, not
 * from the server's acknowledgement.
 *
 * @param entries the position of each put and delete, in the order in which they were sent. A transaction has one
 *     position for each key. It has none for a previously absent key that it put and then deleted
 * @param transaction the id to pass to {@link BlockDbClient#bundle}; null for a batch within one ledger
 * @param verdict the keys that signed the proofs, and what remains unproved
 */
public record ProvedCommit(List<Place> entries, @Nullable String transaction, Verdict verdict) {
    /**
     * The proved position of one put or delete in the ledger.
     *
     * @param key the table and key that were written
     * @param ledger the ledger that holds the entry
     * @param sequence the entry's sequence number in that ledger
     * @param height the height of the entry's block
     * @param blockHash the hash of the entry's block
     * @param timestamp the block's time, in microseconds since the Unix epoch
     * @param existing whether a write-once key already had this value, so that this is the position of the earlier
     *     write
     */
    public record Place(
            Key key, LedgerId ledger, long sequence, long height, Hash blockHash, long timestamp, boolean existing) {
        /** Returns the block's {@link #timestamp} as an instant. */
        public Instant time() {
            return TimeText.instant(timestamp);
        }

        @Override
        public String toString() {
            return RecordText.of(this);
        }
    }

    /** Creates a result with an immutable copy of the entries. */
    public ProvedCommit {
        entries = List.copyOf(entries);
    }

    /** Returns whether the write added nothing, because all its keys are write-once and already had the same values. */
    public boolean existing() {
        return !entries.isEmpty() && entries.stream().allMatch(Place::existing);
    }
}
