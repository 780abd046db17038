/**
 * Which tables and columns {@code follow} records. {@code Selection} is what a command asks for, {@code ColumnChoice}
 * is what the ledger remembers for a table, and {@code ColumnFilter} applies that to rows.
 *
 * <p>The follower filters, and not the publication: a list of columns there would break {@code DROP COLUMN}, and
 * updates under {@code REPLICA IDENTITY FULL}.
 */
@NullMarked
package io.blockdb.postgres.columns;

import org.jspecify.annotations.NullMarked;
