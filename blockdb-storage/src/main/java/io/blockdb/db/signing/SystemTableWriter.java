package io.blockdb.db.signing;

import io.blockdb.db.Operation;
import java.io.IOException;
import java.util.List;

/** Commits operations on system tables as one batch. */
@FunctionalInterface
public interface SystemTableWriter {
    /** Commits the operations as one batch by the given author, and returns once its entries are visible to readers. */
    void commit(List<Operation> operations, String author) throws IOException;

    /** Commits the operations with an empty author, which stands for the database itself. */
    default void commit(List<Operation> operations) throws IOException {
        commit(operations, "");
    }
}
