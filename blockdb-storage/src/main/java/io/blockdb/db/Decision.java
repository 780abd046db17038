package io.blockdb.db;

import io.blockdb.base.Internal;

/**
 * The result of validating a batch, before its block is written.
 *
 * @hidden
 */
@Internal
public sealed interface Decision {
    /**
     * The batch is accepted, and adds entries.
     *
     * @param firstEntry the index of the batch's first entry in the new block
     * @param entries the number of entries that its operations add, not counting the entry for its request id
     */
    record Added(int firstEntry, int entries) implements Decision {}

    /**
     * The batch repeats one that is already in the ledger or earlier in the new block, and adds nothing.
     *
     * @param sequence the sequence of the earlier batch's first entry
     * @param entries the number of that batch's entries, not counting the entry for its request id
     */
    record Existing(long sequence, int entries) implements Decision {}

    /** The batch is rejected, and adds nothing. */
    record Refused(RefusedException reason) implements Decision {}
}
