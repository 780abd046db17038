package io.blockdb.proof;

import java.util.List;
import java.util.Optional;

/**
 * What one page of a state proof proves: according to the table root that the signers confirm, these are all the
 * revisions that match the query within this page.
 *
 * <p>A state proof does not prove that the root is correct, which the {@code verify} command checks. Nor does it prove
 * that the ledger has no later blocks, or why a value is missing.
 *
 * @param revisions for a history, all revisions, oldest first; otherwise the newest revision of each key, even if it is
 *     a deletion or has expired. They are in key order, except among keys that share their first 200 bytes
 * @param nextQuestion the query for the next page, which must come from the same ledger; empty on the last page
 * @param at the block count of the snapshot: the result is the state after this many blocks
 * @param root the table's root, which also names the ledger's shard
 * @param checkpoint the checkpoint that covers and confirms the root; its origin identifies the ledger
 */
public record ProvedState(
        List<ProvedRevision> revisions,
        Optional<StateQuestion> nextQuestion,
        long at,
        StateRoot root,
        Checkpoint checkpoint) {

    /** Creates a result with an immutable copy of the list. */
    public ProvedState {
        revisions = List.copyOf(revisions);
    }
}
