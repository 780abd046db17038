/**
 * Writes the operations of an input file to the database in batches, or simulates that in a dry run. The command line
 * and the server share this package, which is not public API.
 *
 * <p>The subpackages parse a file into an {@link io.blockdb.imports.rows.OperationInput}.
 * {@link io.blockdb.imports.ImportBatcher} groups its lines into batches, and {@link io.blockdb.imports.Importer}
 * writes each batch to an {@link io.blockdb.imports.ImportTarget}. An import is not atomic: a line that cannot be
 * written is reported, and the other lines are committed.
 *
 * <p>{@link io.blockdb.imports.DatabaseTarget} writes to the database, which it accesses through
 * {@link io.blockdb.imports.ImportDatabase}. {@link io.blockdb.imports.NewKeysTarget} writes only keys that have never
 * existed. {@link io.blockdb.imports.DryRunTarget} writes nothing, and predicts the database's responses.
 * {@link io.blockdb.imports.ReportLineSelector} and {@link io.blockdb.imports.ImportJson} produce the report.
 */
@NullMarked
package io.blockdb.imports;

import org.jspecify.annotations.NullMarked;
