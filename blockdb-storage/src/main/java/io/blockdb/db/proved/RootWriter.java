package io.blockdb.db.proved;

import io.blockdb.db.Operation;
import java.io.IOException;

/** Writes roots to the ledger. */
@FunctionalInterface
public interface RootWriter {
    /** Returns once readers see the root. */
    void commit(Operation.AddRoot root) throws IOException;
}
