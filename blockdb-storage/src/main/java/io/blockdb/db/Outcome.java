package io.blockdb.db;

import io.blockdb.base.Internal;

/**
 * The result of one batch of an applied proposal: committed or rejected.
 *
 * @hidden
 */
@Internal
public sealed interface Outcome {
    /**
     * The batch is in the ledger.
     *
     * @param commit the batch's location. {@link Commit#existing} is true if an earlier batch had already written the
     *     same entries
     */
    record Committed(Commit commit) implements Outcome {}

    /** The batch was rejected, and changed nothing. */
    record Refused(RefusedException reason) implements Outcome {}
}
