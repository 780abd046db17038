package io.blockdb.proof;

import java.util.List;
import java.util.Optional;

/**
 * What a proof of state proves: by the signers' root, these are all revisions that one page of the question asks for.
 *
 * <p>It does not prove that the root is true, which {@code verify} checks. Nor does it prove that the ledger has no
 * more blocks, or why a value is missing.
 *
 * @param revisions of a history all, oldest first; otherwise the newest of each key, also if it is a deletion or has
 *     expired. They are in the order of the keys, except among keys that share 200 bytes
 * @param nextQuestion the question for the next page, which the same ledger must answer; empty on the last page
 * @param at the answer is the state after this many blocks
 * @param root the table's root, with the shard of the ledger
 * @param checkpoint the checkpoint that covers and confirms the root; it names the ledger
 */
public record ProvedState(
        List<ProvedRevision> revisions,
        Optional<StateQuestion> nextQuestion,
        long at,
        StateRoot root,
        Checkpoint checkpoint) {

    /** Copies the list. */
    public ProvedState {
        revisions = List.copyOf(revisions);
    }
}
