package io.blockdb.client;

import io.blockdb.base.LedgerId;
import io.blockdb.proof.VerifierKey;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * What a verified or proved call rests on, and what it leaves open.
 *
 * @param keys the trusted keys that have signed the evidence
 * @param heights for each ledger that was used, in the order of the shards, the newest block that the result is about
 * @param unproved what the evidence does not show
 */
public record Verdict(List<VerifierKey> keys, Map<LedgerId, Long> heights, Set<Caveat> unproved) {
    /** Something that the evidence does not show. */
    public enum Caveat {
        /** A receipt shows a real revision, and the server says that it is the newest. */
        NEWEST("Not proved: that a key has no newer entry."),
        /** The server says that the key is absent. */
        ABSENCE("Not proved: that the key is absent. That is the server's word."),
        /** Each row is real, and the server says that these are all. */
        COMPLETENESS("Not proved: that nothing is missing from the list."),
        /** The result is about the blocks up to {@link Verdict#heights}. */
        LATER_BLOCKS("Not proved: what later blocks have."),
        /** A proof of state rests on a root that the signers vouch for. */
        ROOT("Not proved: that the signers' root is true, which 'verify' checks."),
        /** The caller did not get the headers that tie the time to the height. */
        TIME("The time is unproved: the server has chosen the block."),
        /** The block of the time is the newest that the server has shown. */
        LAST_BLOCK("No later block was shown."),
        /** A cut of shards may begin a little before its time. */
        SHARD_TIME("A shard may lack the blocks of the last two seconds before that time."),
        /** No signature covers a cut of shards. */
        WHOLE_TRANSACTIONS(
                "Each shard answers after its own block. That every transaction is whole is the server's" + " word."),
        /** A row has no value, and no receipt shows an erasure. */
        WITHHELD_VALUES("Not proved: the values that are withheld."),
        /** The ledger records writes, and not what they depended on. */
        CONDITIONS("Not proved: what was read before the write, and its conditions."),
        /** A proof of state shows what was written, and the server says what was erased. */
        ERASURES("Not proved: that no further value was erased."),
        /** A moment was given as a height, and its time decides what had expired. */
        EXPIRY("Not proved: the time of the block, which decides what had expired."),
        /** A field of the conditions was missing or of another type in some values, or the server does not say so. */
        GAPS("Not proved: what the conditions would say about the values that they could not compare."),
        /** A transaction has put and then deleted a key, which has no entry, and no proof of state shows it absent. */
        DELETES("Not proved: a delete that has no entry. That its key was absent is the server's word."),
        /** The server does not show the entry before a batch, as it may not to a caller who cannot read that. */
        OTHER_WRITES("Not proved: that the batch has no other writes."),
        /** A proved diff was asked for a name. It has passed over changes of a principal, whose name no receipt has. */
        AUTHOR("Not proved: that no principal has this name. Give the principal's id, or /NAME for an end user.");

        private final String sentence;

        Caveat(String sentence) {
            this.sentence = sentence;
        }

        /** The caveat as a sentence for people. */
        public String sentence() {
            return sentence;
        }
    }
}
