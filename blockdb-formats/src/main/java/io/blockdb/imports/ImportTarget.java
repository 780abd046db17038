package io.blockdb.imports;

import io.blockdb.base.TableName;
import io.blockdb.imports.rows.OperationLine;
import io.blockdb.imports.rows.TableLine;
import java.io.IOException;
import java.util.List;

/**
 * What an {@link Importer} writes to: a database, or a {@link DryRunTarget} of it.
 *
 * <p>Threading: one thread at a time.
 */
public interface ImportTarget {
    /**
     * Creates a table; false if it was already there.
     *
     * @throws io.blockdb.db.RefusedException if it exists with other properties
     */
    boolean create(TableLine table) throws IOException;

    boolean isVersioned(TableName table) throws IOException;

    /** The numbers of the operations that would change nothing in a versioned table, in ascending order. */
    List<Integer> unchanged(List<OperationLine> operations) throws IOException;

    /**
     * Writes a batch, whole or not at all.
     *
     * @return empty if it was written. If it was already there, for each operation whether this import wrote it
     * @throws io.blockdb.db.RefusedException if the rules refuse it
     */
    List<Boolean> write(ImportBatch batch) throws IOException;

    /** For each put whose key a write-once table already has, whether this import wrote that entry. */
    List<Boolean> wrote(List<OperationLine> stored) throws IOException;
}
