package io.blockdb.db;

import io.blockdb.base.Internal;
import java.io.IOException;
import java.util.List;

/**
 * Accepts or rejects the batches of one proposal, in order. The engine then appends the entries of the accepted batches
 * as one block.
 *
 * @hidden
 */
@Internal
public interface Decider {
    /** The result of validating one operation: it either adds an entry, or repeats an existing one. */
    sealed interface Finding {
        /** The operation adds the given entry. */
        record Adds(Planned entry) implements Finding {}

        /** The operation repeats the existing entry with this sequence, and adds nothing. */
        record Stands(long sequence) implements Finding {}
    }

    /** Accepts or rejects a batch. Later batches of the proposal see the entries that an accepted batch adds. */
    Decision decide(Batch batch) throws IOException;

    /** Returns the tables that the batches accepted so far have created or altered. */
    List<TableInfo> tablesChanged();

    /** Returns the ledger's feature version after the batches accepted so far. */
    int level();
}
