package io.blockdb.client;

import io.blockdb.base.LedgerId;
import io.blockdb.proof.VerifierKey;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Describes the guarantee of a verified or proved call: the keys and blocks that its result is based on, and what
 * remains unproved.
 *
 * @param keys the trusted public keys that signed the proofs
 * @param heights the height of the newest block that the result covers, for each ledger that was used, in shard order
 * @param unproved what the proofs do not establish
 */
public record Verdict(List<VerifierKey> keys, Map<LedgerId, Long> heights, Set<Caveat> unproved) {
    /** A property of a result that its proofs do not establish. */
    public enum Caveat {
        /** A receipt proves that the revision exists, but only the server asserts that it is the key's newest. */
        NEWEST("Not proved: that a key has no newer entry."),
        /** The server asserts without proof that the key is absent. */
        ABSENCE("Not proved: that the key is absent. That is the server's word."),
        /** Each listed row is proved, but only the server asserts that the list is complete. */
        COMPLETENESS("Not proved: that nothing is missing from the list."),
        /** The result covers only the blocks up to {@link Verdict#heights}. Later blocks may have changed it. */
        LATER_BLOCKS("Not proved: what later blocks have."),
        /**
         * A state proof relies on a table root that the signers assert. Only verifying the ledger shows that this root
         * matches the entries.
         */
        ROOT("Not proved: that the signers' root is true, which 'verify' checks."),
        /**
         * The server chose the block for the requested timestamp, and the caller did not receive the block headers that
         * would prove that choice.
         */
        TIME("The time is unproved: the server has chosen the block."),
        /**
         * The block chosen for the requested timestamp is the newest block that the server has shown. No later block
         * proves that it was the last one before that time, so the server may be hiding another.
         */
        LAST_BLOCK("No later block was shown."),
        /**
         * A cross-shard snapshot may omit a shard's blocks from the last two seconds before the requested timestamp.
         */
        SHARD_TIME("A shard may lack the blocks of the last two seconds before that time."),
        /**
         * No signature covers a cross-shard snapshot as a whole, so only the server asserts that it splits no
         * transaction.
         */
        WHOLE_TRANSACTIONS(
                "Each shard answers after its own block. That every transaction is whole is the server's" + " word."),
        /** The server withheld a row's value, and no receipt shows that the value was erased. */
        WITHHELD_VALUES("Not proved: the values that are withheld."),
        /** The ledger records only writes, so the reads and conditions that a write depended on are not proved. */
        CONDITIONS("Not proved: what was read before the write, and its conditions."),
        /** A state proof shows what was written, but only the server asserts that no further values were erased. */
        ERASURES("Not proved: that no further value was erased."),
        /**
         * The read named a block by its height, so that block's timestamp is not proved. The timestamp determines which
         * records had expired.
         */
        EXPIRY("Not proved: the time of the block, which decides what had expired."),
        /**
         * The query's conditions could not be evaluated for some values, because a field was missing or had another
         * type, or the server does not report whether that happened.
         */
        GAPS("Not proved: what the conditions would say about the values that they could not compare."),
        /**
         * A transaction put and then deleted a key, and the ledger has no entry for either. That is correct only if the
         * key was absent before, and no state proof shows that it was.
         */
        DELETES("Not proved: a delete that has no entry. That its key was absent is the server's word."),
        /**
         * The server did not show the entry before the batch, as happens if the caller may not read that entry. Only
         * that entry proves where the batch begins, so the batch could contain additional writes.
         */
        OTHER_WRITES("Not proved: that the batch has no other writes."),
        /**
         * A proved diff was filtered by an author's name, and skipped changes of other principals. Receipts contain
         * only principals' ids, so nothing proves that none of those principals has that name.
         */
        AUTHOR("Not proved: that no principal has this name. Give the principal's id, or /NAME for an end user.");

        private final String sentence;

        Caveat(String sentence) {
            this.sentence = sentence;
        }

        /** Returns a sentence that explains this caveat to a user. */
        public String sentence() {
            return sentence;
        }
    }
}
