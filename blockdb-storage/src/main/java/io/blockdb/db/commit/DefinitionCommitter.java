package io.blockdb.db.commit;

import io.blockdb.db.Commit;
import io.blockdb.db.Operation;
import io.blockdb.db.RefusedException;
import java.io.IOException;
import java.util.List;

/** Commits schema changes ("definitions"), such as the creation of a table, to all ledgers of a database. */
public interface DefinitionCommitter {
    /**
     * Commits a list of schema changes atomically.
     *
     * @throws RefusedException if the changes are rejected, for example because they create a table with properties and
     *     that table exists. The entries that caused the rejection must then be visible in the database's first ledger
     */
    Commit commit(List<Operation> definitions) throws IOException;
}
