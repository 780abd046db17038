/**
 * Parses CSV, TSV and JSON files, and the sheets of workbooks, into import operations. The command line and the server
 * share this package, which is not public API.
 *
 * <p>{@link io.blockdb.imports.rows.ImportedFile} is the entry point. It takes a
 * {@link io.blockdb.imports.rows.LineSource} and the user's {@link io.blockdb.imports.rows.FileOptions}, and returns an
 * {@link io.blockdb.imports.rows.OperationInput}. {@code InputText} first converts the input to UTF-8.
 * {@code JsonOperations} then reads JSON. For CSV and TSV, {@code DialectDetector} finds the separator and the header,
 * {@code DelimitedInput} splits the rows, a {@code RowMapping} converts them, and {@code RowOperations} filters out
 * totals and footers.
 *
 * <p>Imported entries cannot be taken back, so detection does not guess. An ambiguous file is rejected with a message
 * that names the option that resolves the ambiguity.
 */
@NullMarked
package io.blockdb.imports.rows;

import org.jspecify.annotations.NullMarked;
