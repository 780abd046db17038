package io.blockdb.db.commit;

import io.blockdb.db.Commit;
import io.blockdb.db.Operation;
import io.blockdb.db.RefusedException;
import java.io.IOException;
import java.util.List;

/** Commits definitions in all ledgers of a database. */
public interface DefinitionCommitter {
    /**
     * Commits them, whole or not at all.
     *
     * @throws RefusedException also if they create a table with properties, and it exists. The database's first ledger
     *     must then show the entries that have caused the refusal
     */
    Commit commit(List<Operation> definitions) throws IOException;
}
