package io.blockdb.db;

import io.blockdb.base.Internal;

/**
 * The decision about a batch, made before the block is written.
 *
 * @hidden
 */
@Internal
public sealed interface Decision {
    /**
     * The batch adds entries.
     *
     * @param firstEntry index of its first entry in the new block
     * @param entries number of entries that its operations add, without the one of its request id
     */
    record Added(int firstEntry, int entries) implements Decision {}

    /**
     * The same batch is already in the ledger, or in the new block.
     *
     * @param sequence sequence of its first entry
     * @param entries number of its entries, without the one of its request id
     */
    record Existing(long sequence, int entries) implements Decision {}

    /** The batch is refused. */
    record Refused(RefusedException reason) implements Decision {}
}
