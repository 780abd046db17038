/**
 * Resynchronises ledger tables with PostgreSQL while replication continues. A table is <i>in doubt</i>, and needs such
 * a comparison, during its initial load and after a migration or a recording gap.
 *
 * <p>{@code Comparisons} schedules the work between the stream's transactions, and emits the WAL markers that order
 * table reads against the stream. {@code TableRepair} reads one table in chunks, and writes the differences.
 * {@code TableComparison} classifies each row against its record, and also serves the consistency check.
 */
@NullMarked
package io.blockdb.postgres.compare;

import org.jspecify.annotations.NullMarked;
