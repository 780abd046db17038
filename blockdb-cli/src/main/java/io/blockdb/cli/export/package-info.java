/**
 * The {@code export} command, which writes a database's records to a file that {@code import} can read.
 *
 * <p>{@link ExportCommand} opens an {@link ExportTarget}. {@link Exporter} reads the records of one snapshot, and an
 * {@link ExportRowWriter} formats them as JSON Lines, CSV or TSV. With {@code --definitions}, {@link DefinitionsExport}
 * adds checkpoints, legal holds, constraints, indexes and grants, for moving to a new database. With {@code --proofs},
 * the engine writes the whole ledger in a format that can be verified offline.
 */
@NullMarked
package io.blockdb.cli.export;

import org.jspecify.annotations.NullMarked;
