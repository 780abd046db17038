package io.blockdb.proof.evidence;

import io.blockdb.base.LedgerId;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.ProvedTransaction;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What a {@link MomentProof} proves about a point in time. Two things are only asserted by the server: that a
 * cross-shard snapshot is consistent, and that its list of late transactions is complete.
 *
 * @param ledgers the snapshot's position in each ledger, in shard order
 * @param late the ids of the cross-shard transactions that commit within the snapshot but write after it; the caller
 *     must still check their bundles
 */
public record ProvedMoment(List<Ledger> ledgers, List<String> late) {

    /**
     * The verified position of a snapshot in one ledger.
     *
     * @param checkpoint the verified checkpoint, which covers the block at {@code height}
     * @param height the height of the snapshot's last block
     * @param timeProved whether a time was requested, and block timestamps prove that this is the checkpoint's last
     *     block at that time; with shards, up to {@link MomentProof#SLACK_MICROS}
     * @param timestamp the time of that block, in microseconds since the Unix epoch; null if the proof omits its header
     */
    public record Ledger(
            Checkpoint checkpoint,
            long height,
            boolean timeProved,
            @Nullable Long timestamp) {
        /** Creates a position whose block timestamp is unknown. */
        public Ledger(Checkpoint checkpoint, long height, boolean timeProved) {
            this(checkpoint, height, timeProved, null);
        }

        /** Returns the id of the ledger that the checkpoint names. */
        public LedgerId id() {
            return checkpoint.origin().ledgerId();
        }
    }

    /**
     * An entry that lies after a cross-shard snapshot in its own ledger, but belongs to the snapshot because its
     * transaction committed within it.
     *
     * @param ledger the ledger that contains the entry
     * @param sequence the entry's sequence in that ledger
     * @param leaf the entry's leaf data
     */
    public record LateEntry(LedgerId ledger, long sequence, EntryLeaf leaf) {}

    /** Creates a result with immutable copies of the lists. */
    public ProvedMoment {
        ledgers = List.copyOf(ledgers);
        late = List.copyOf(late);
    }

    /**
     * Returns a cross-shard transaction's late entries, of any table. These are the entries that lie after this
     * snapshot, although the transaction committed within the snapshot.
     *
     * @param id the transaction id for which the bundle was requested
     * @throws ProofException if the bundle belongs to another transaction, or its commit lies after the snapshot
     */
    public List<LateEntry> lateEntries(String id, ProvedTransaction bundle) throws ProofException {
        MomentProof.require(
                bundle.id().equals(id), "expected the bundle of transaction " + id + ", found that of " + bundle.id());
        Map<LedgerId, Long> heights = new HashMap<>();
        ledgers.forEach(ledger -> heights.put(ledger.id(), ledger.height()));
        return lateEntries(heights, bundle);
    }

    /**
     * Returns a transaction's entries that lie after a cross-shard snapshot, although the transaction committed within
     * the snapshot. Ledgers that are missing from {@code heights} contribute no entries.
     *
     * @param heights the height of the snapshot's last block in each ledger
     * @throws ProofException if the commit lies after the snapshot, or {@code heights} lacks the ledger of the
     *     transaction's commit record
     */
    public static List<LateEntry> lateEntries(Map<LedgerId, Long> heights, ProvedTransaction bundle)
            throws ProofException {
        ProvedTransaction.Part home = bundle.parts().get(0);
        MomentProof.require(
                home.outcome().height() <= heights.getOrDefault(home.ledger(), -1L),
                "transaction " + bundle.id() + " was committed in block "
                        + home.outcome().height() + " of ledger " + home.ledger() + ", which is not in the cut");
        List<LateEntry> entries = new ArrayList<>();
        for (ProvedTransaction.Part part : bundle.parts()) {
            if (part.outcome().height() > heights.getOrDefault(part.ledger(), Long.MAX_VALUE)) {
                for (int i = 0; i < part.entries().size(); i++) {
                    entries.add(new LateEntry(
                            part.ledger(), part.sequence(i), part.entries().get(i)));
                }
            }
        }
        return entries;
    }
}
