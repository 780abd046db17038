package io.blockdb.imports;

import io.blockdb.db.Commit;
import io.blockdb.db.IndexInfo;
import io.blockdb.db.Operation;
import io.blockdb.db.TableInfo;
import io.blockdb.db.WriteBatch;
import io.blockdb.service.Moment;
import io.blockdb.service.ReadPoint;
import java.io.IOException;
import java.util.List;

/**
 * What an import needs of a database. A call that the user may not make fails with the code {@code FORBIDDEN}.
 *
 * <p>Threading: one thread at a time.
 */
public interface ImportDatabase {
    /** Writes a batch, whole or not at all, and returns when it is durable. */
    Commit write(WriteBatch batch) throws IOException;

    /** Creates a table. */
    Commit define(Operation definition) throws IOException;

    /** The database at a moment. */
    Moment read(ReadPoint at) throws IOException;

    /** The database as it is now. */
    Moment now() throws IOException;

    /** The tables. */
    List<TableInfo> tables() throws IOException;

    /** The declared indexes. */
    List<IndexInfo> indexes() throws IOException;

    /** Whether the keys are spread over several ledgers. */
    boolean spansShards() throws IOException;
}
