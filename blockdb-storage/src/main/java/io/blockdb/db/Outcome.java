package io.blockdb.db;

import io.blockdb.base.Internal;

/**
 * The result of one batch of a proposal.
 *
 * @hidden
 */
@Internal
public sealed interface Outcome {
    /**
     * The batch is in the ledger.
     *
     * @param commit where the batch is. {@link Commit#existing} tells whether an earlier proposal had already added it
     */
    record Committed(Commit commit) implements Outcome {}

    /** The batch was refused and changed nothing. */
    record Refused(RefusedException reason) implements Outcome {}
}
