package io.blockdb.proof;

import io.blockdb.base.LedgerId;
import java.util.List;

/**
 * What a bundle proves: the transaction was committed, and wrote exactly these entries.
 *
 * @param id the id of the transaction
 * @param parts one part for each ledger of the transaction, beginning with the home ledger, which stores the commit
 *     record
 */
public record ProvedTransaction(String id, List<Part> parts) {

    /**
     * The entries that a transaction wrote in one ledger.
     *
     * @param outcome the transaction's entry in {@code _tx}, which gives the author, the block and the checkpoint
     * @param entries the writes, with the digests of their values; empty if the transaction only read in this ledger
     */
    public record Part(ProvedEntry outcome, List<EntryLeaf> entries) {

        /** Returns the id of the ledger that contains these entries. */
        public LedgerId ledger() {
            return outcome.checkpoint().origin().ledgerId();
        }

        /** Returns the ledger sequence of the entry at the given index of {@link #entries}. */
        public long sequence(int index) {
            return outcome.sequence() - entries.size() + index;
        }
    }
}
