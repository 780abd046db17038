package io.blockdb.imports;

import io.blockdb.db.Commit;
import io.blockdb.db.IndexInfo;
import io.blockdb.db.Operation;
import io.blockdb.db.TableInfo;
import io.blockdb.db.WriteBatch;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.Store;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.service.Task;
import java.io.IOException;
import java.util.List;

/**
 * What an import needs of a database. A call that the user may not make fails with the code {@code FORBIDDEN}.
 *
 * <p>Threading: one thread at a time.
 */
public interface ImportDatabase {
    /** The entries and tables, for reading. */
    Store store() throws IOException;

    /** The same, for writing. */
    default Store writable() throws IOException {
        return store();
    }

    /**
     * Writes a batch, whole or not at all, and returns when it is durable.
     *
     * @throws io.blockdb.db.RefusedException if the rules refuse it; nothing was written
     */
    default Commit write(WriteBatch batch) throws IOException {
        return Task.await(writable().write(batch, Runnable::run)).commit();
    }

    /** As {@link Store#define(Operation, String)}. */
    default Commit define(Operation definition) throws IOException {
        return writable().define(definition, "");
    }

    /** The database as it is now, or as an open transaction sees it. */
    default StoreSnapshot now() throws IOException {
        return read(ReadPoint.NOW);
    }

    /**
     * The database at a moment.
     *
     * @throws IllegalArgumentException if there is no such moment
     */
    default StoreSnapshot read(ReadPoint at) throws IOException {
        return Task.await(store().read(at));
    }

    /** The tables, sorted by name. */
    default List<TableInfo> tables() throws IOException {
        return now().tables(false).stream().map(StoreSnapshot.Table::info).toList();
    }

    /** The declared indexes, sorted by table and name. */
    List<IndexInfo> indexes() throws IOException;

    /** Whether the keys are spread over several ledgers. */
    boolean spansShards() throws IOException;
}
