/**
 * Selects the tables and columns that the connector records.
 *
 * <p>A {@code Selection} holds the options of one command. They are merged into each table's {@code ColumnChoice},
 * which is stored in the ledger and tracks columns through renames. For a given row layout it yields a
 * {@code ColumnFilter}, which omits columns and hashes keys with the {@code HashSecret}. {@code ColumnPositions}
 * locates excluded columns in rows from the WAL, and {@code ColumnBinding} finds them again in a restored or rebuilt
 * table.
 *
 * <p>The connector filters columns itself, because a column list in the publication would break {@code DROP COLUMN},
 * and updates under {@code REPLICA IDENTITY FULL}.
 */
@NullMarked
package io.blockdb.postgres.columns;

import org.jspecify.annotations.NullMarked;
