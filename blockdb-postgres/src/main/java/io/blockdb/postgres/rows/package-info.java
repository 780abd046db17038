/**
 * Reads rows from PostgreSQL, and converts them to ledger records.
 *
 * <p>{@code ChangeStream} reads a replication slot, and decodes pgoutput's protocol into {@code LogMessage}s.
 * {@code ChunkReader} reads a table's current rows in chunks, for initial loads and comparisons. Both deliver rows as
 * {@code Cell}s in PostgreSQL's text format. {@code RowFormat} turns them into identical keys and JSON values, using
 * {@code TypeConverters} and applying the column selection.
 */
@NullMarked
package io.blockdb.postgres.rows;

import org.jspecify.annotations.NullMarked;
