/**
 * The commands {@code import} and {@code batch}, which write the operations in a file. Parsing and batching are in
 * {@code io.blockdb.imports}, which the server also uses.
 *
 * <p>{@link io.blockdb.cli.imports.BatchCommand} commits one small file atomically.
 * {@link io.blockdb.cli.imports.ImportCommand} loads input of any size in many batches, which {@code ImportReader}
 * parses on a background thread. {@link io.blockdb.cli.imports.ImportJournal} stores the progress with each batch, so
 * that {@code ImportResumption} can resume an interrupted import. {@code ImportCheck} simulates the import before it
 * starts, and {@code DryRunReport} prints the result of a dry run. {@code DefinitionsImport} imports an export that
 * includes definitions, such as legal holds and grants.
 */
@NullMarked
package io.blockdb.cli.imports;

import org.jspecify.annotations.NullMarked;
