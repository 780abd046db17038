/**
 * The connector's writes to BlockDB.
 *
 * <p>{@code LedgerTables} creates the tables. {@code LedgerWriter} writes each transaction part exactly once, with
 * conditional batches that {@code BatchQueue} groups into requests. {@code OwnRecords} builds the writes of the
 * position, the table states and the transaction records, and {@code TableBreaks} derives each table's recording gaps
 * from its states.
 *
 * <p>The consistency check applies changes to a {@code LedgerOverlay} in memory instead. Writer and overlay both
 * implement {@code RowStore}.
 */
@NullMarked
package io.blockdb.postgres.ledger;

import org.jspecify.annotations.NullMarked;
