package io.blockdb.client;

import io.blockdb.base.Hash;
import io.blockdb.base.LedgerId;
import io.blockdb.base.RecordText;
import io.blockdb.base.TimeText;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A write that is proved to be in the ledger. Everything here comes from the evidence.
 *
 * @param entries the place of each write, in the order in which they were sent. A transaction has one for each key,
 *     except for a key that it has put and then deleted while it was absent
 * @param transaction the id for {@link BlockDbClient#bundle}; null for a batch in one ledger
 * @param verdict the keys that have signed, and what is not proved
 */
public record ProvedCommit(List<Place> entries, @Nullable String transaction, Verdict verdict) {
    /**
     * Where a put or a delete is.
     *
     * @param key the key
     * @param ledger its ledger
     * @param sequence number of the entry in the ledger
     * @param height height of its block
     * @param blockHash hash of its block
     * @param timestamp the block's time, in microseconds since the Unix epoch
     * @param existing whether a write-once key had this value already, so that this is the place of an earlier write
     */
    public record Place(
            Key key, LedgerId ledger, long sequence, long height, Hash blockHash, long timestamp, boolean existing) {
        /** The {@link #timestamp} as an instant. */
        public Instant time() {
            return TimeText.instant(timestamp);
        }

        @Override
        public String toString() {
            return RecordText.of(this);
        }
    }

    /** Copies the list. */
    public ProvedCommit {
        entries = List.copyOf(entries);
    }

    /** Whether write-once keys had all these values already, so that nothing was added. */
    public boolean existing() {
        return !entries.isEmpty() && entries.stream().allMatch(Place::existing);
    }
}
