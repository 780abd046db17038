package io.blockdb.db.signing;

import io.blockdb.db.Operation;
import java.io.IOException;
import java.util.List;

/** Commits operations on system tables as one batch. */
@FunctionalInterface
public interface SystemTableWriter {
    /** Returns once readers see the entries. */
    void commit(List<Operation> operations, String author) throws IOException;

    /** Commits in the name of the database itself. */
    default void commit(List<Operation> operations) throws IOException {
        commit(operations, "");
    }
}
