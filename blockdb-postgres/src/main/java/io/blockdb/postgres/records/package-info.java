/**
 * The data that a connector stores in the ledger.
 *
 * <p>Each captured row becomes a record, identified by a {@code RowKey}, read as a {@code StoredRow} and changed by a
 * {@code RowWrite}. Changes are written in batch-sized {@code Part}s, each with a transaction record in the table
 * NAME_transactions. The table NAME_position holds the WAL {@code Position}, the {@code FollowState} of the source, and
 * a {@code TableState} for each table, with its {@code Doubt} if it awaits a comparison.
 *
 * <p>{@code RowStore} is the interface through which these are read and written. {@code Takeover} converts the state of
 * release 0.3.0.
 */
@NullMarked
package io.blockdb.postgres.records;

import org.jspecify.annotations.NullMarked;
