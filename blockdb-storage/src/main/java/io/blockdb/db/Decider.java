package io.blockdb.db;

import io.blockdb.base.Internal;
import java.io.IOException;
import java.util.List;

/**
 * Decides the batches of one proposal, in order. The engine writes what it accepts.
 *
 * @hidden
 */
@Internal
public interface Decider {
    /** The result for one operation. */
    sealed interface Finding {
        /** The operation adds an entry. */
        record Adds(Planned entry) implements Finding {}

        /** An existing entry matches the operation. */
        record Stands(long sequence) implements Finding {}
    }

    /** Decides a batch. Later batches see the entries that it adds. */
    Decision decide(Batch batch) throws IOException;

    /** The tables that the accepted batches have created or changed so far. */
    List<TableInfo> tablesChanged();

    /** The level of the rules after the batches so far. */
    int level();
}
