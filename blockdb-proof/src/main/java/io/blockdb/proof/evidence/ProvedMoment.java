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
 * What a {@link MomentProof} proves. That a cut is closed, and that all its late transactions are named, is the
 * server's word.
 *
 * @param ledgers in the order of the shards
 * @param late the ids of the late transactions, whose bundles are still to be checked
 */
public record ProvedMoment(List<Ledger> ledgers, List<String> late) {

    /**
     * The moment in one ledger.
     *
     * @param checkpoint shows that the block exists
     * @param height the last block of the moment
     * @param timeProved whether a time was asked for, and no later block of the checkpoint belongs to it
     * @param timestamp the time of that block, in microseconds since the Unix epoch; null if its header is not shown
     */
    public record Ledger(
            Checkpoint checkpoint,
            long height,
            boolean timeProved,
            @Nullable Long timestamp) {
        /** A moment whose block has no header. */
        public Ledger(Checkpoint checkpoint, long height, boolean timeProved) {
            this(checkpoint, height, timeProved, null);
        }

        /** The id of the ledger. */
        public LedgerId id() {
            return checkpoint.origin().ledgerId();
        }
    }

    /**
     * An entry that belongs to a moment, although its block does not.
     *
     * @param ledger its ledger
     * @param sequence its sequence there
     * @param leaf what is hashed of it
     */
    public record LateEntry(LedgerId ledger, long sequence, EntryLeaf leaf) {}

    /** Copies the lists. */
    public ProvedMoment {
        ledgers = List.copyOf(ledgers);
        late = List.copyOf(late);
    }

    /**
     * The entries that a late transaction adds to this moment, in all tables.
     *
     * @param id the id whose bundle was asked for
     * @throws ProofException if the bundle is that of another transaction, or its commit is later than the moment
     */
    public List<LateEntry> lateEntries(String id, ProvedTransaction bundle) throws ProofException {
        MomentProof.require(
                bundle.id().equals(id), "expected the bundle of transaction " + id + ", found that of " + bundle.id());
        Map<LedgerId, Long> heights = new HashMap<>();
        ledgers.forEach(ledger -> heights.put(ledger.id(), ledger.height()));
        return lateEntries(heights, bundle);
    }

    /**
     * The entries that a transaction adds to a cut, in those ledgers whose heights are given.
     *
     * @throws ProofException if its commit is later than the cut, or the cut lacks the height of its home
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
