package io.blockdb.imports;

import io.blockdb.db.Commit;
import io.blockdb.db.IndexInfo;
import io.blockdb.db.Operation;
import io.blockdb.db.TableInfo;
import io.blockdb.db.WriteBatch;
import io.blockdb.imports.rows.TableLine;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.Store;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.service.Task;
import java.io.IOException;
import java.util.List;

/**
 * The database operations that an import needs, which the command line and the server both provide. A call for which
 * the user lacks permission fails with the error code {@code FORBIDDEN}.
 *
 * <p>Implementations need not be thread-safe.
 */
public interface ImportDatabase {
    /** Returns the store to read entries and tables from. */
    Store store() throws IOException;

    /** Returns the store to write to. */
    default Store writable() throws IOException {
        return store();
    }

    /**
     * Writes a batch atomically, and returns once it is durable.
     *
     * @throws io.blockdb.db.RefusedException if the database rejects the batch; nothing was written
     */
    default Commit write(WriteBatch batch) throws IOException {
        return Task.await(writable().write(batch, Runnable::run)).commit();
    }

    /**
     * Applies one schema change, such as the creation of a table, and returns once it is durable. See
     * {@link Store#define(Operation, String)}.
     */
    default Commit define(Operation definition) throws IOException {
        return writable().define(definition, "");
    }

    /** Returns a snapshot of the database's current state, or the view of the open transaction if there is one. */
    default StoreSnapshot now() throws IOException {
        return read(ReadPoint.NOW);
    }

    /**
     * Returns whether an export's table has been created here with the same policy and erasability. Such a line changes
     * nothing, so it needs no admin. Returns false if the user may not list the table.
     */
    default boolean hasTable(TableLine line) throws IOException {
        try {
            return tables().stream()
                    .anyMatch(table -> table.name().equals(line.table())
                            && table.declared()
                            && table.policy() == line.policy()
                            && table.erasable() == line.erasable());
        } catch (IOException | RuntimeException e) {
            if (ErrorCode.of(e) != ErrorCode.FORBIDDEN) {
                throw e;
            }
            return false;
        }
    }

    /**
     * Returns a snapshot of the database at a point in time.
     *
     * @throws IllegalArgumentException if the database has no such point in time
     */
    default StoreSnapshot read(ReadPoint at) throws IOException {
        return Task.await(store().read(at));
    }

    /** Returns the database's tables, sorted by name. */
    default List<TableInfo> tables() throws IOException {
        return now().tables(false).stream().map(StoreSnapshot.Table::info).toList();
    }

    /** Returns the declared secondary indexes, sorted by table and name. */
    List<IndexInfo> indexes() throws IOException;

    /** Returns whether the database is sharded, so that its keys are spread over several ledgers. */
    boolean spansShards() throws IOException;
}
