package io.blockdb.imports;

import io.blockdb.base.TableName;
import io.blockdb.imports.rows.OperationLine;
import io.blockdb.imports.rows.TableLine;
import java.io.IOException;
import java.util.List;

/**
 * The destination of an {@link Importer}'s writes: a database, or a {@link DryRunTarget} that simulates one.
 *
 * <p>Implementations need not be thread-safe.
 */
public interface ImportTarget {
    /**
     * Creates the table, and returns true, or returns false if the table already exists.
     *
     * @throws io.blockdb.db.RefusedException if the table exists with other properties
     */
    boolean create(TableLine table) throws IOException;

    boolean isVersioned(TableName table) throws IOException;

    /**
     * Returns the list indexes, in ascending order, of the operations that would change nothing in a versioned table:
     * puts of the current value, and deletes of absent keys.
     */
    List<Integer> unchanged(List<OperationLine> operations) throws IOException;

    /**
     * Writes a batch atomically.
     *
     * @return an empty list if the batch was written now. If the database already had the whole batch, one flag per
     *     operation, which is true if this same import wrote the existing entry
     * @throws io.blockdb.db.RefusedException if the database rejects the batch
     */
    List<Boolean> write(ImportBatch batch) throws IOException;

    /**
     * Returns, for each of the given puts, whether this same import wrote the entry that a write-once table already has
     * for its key.
     */
    List<Boolean> wrote(List<OperationLine> stored) throws IOException;
}
