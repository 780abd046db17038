package io.blockdb.proof;

import io.blockdb.base.LedgerId;
import java.util.List;

/**
 * What a bundle proves: the transaction was committed, and it has written exactly these entries.
 *
 * @param id the id of the transaction
 * @param parts the home, and then the other ledgers
 */
public record ProvedTransaction(String id, List<Part> parts) {

    /**
     * What the transaction has written in one ledger.
     *
     * @param outcome its entry in {@code _tx}, with the author, the block and the checkpoint
     * @param entries its writes, with the digests of their values; empty if it has only read here
     */
    public record Part(ProvedEntry outcome, List<EntryLeaf> entries) {

        /** The ledger. */
        public LedgerId ledger() {
            return outcome.checkpoint().origin().ledgerId();
        }

        /** The sequence of the entry with an index in {@link #entries}. */
        public long sequence(int index) {
            return outcome.sequence() - entries.size() + index;
        }
    }
}
