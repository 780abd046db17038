/**
 * The mapping from SQL rows to BlockDB records, shared by the PostgreSQL connector and the Hibernate library. It is not
 * an API for applications.
 *
 * <p>{@code RowKeys} derives a record's key from a row's key columns, and {@code JsonText} builds its JSON value.
 * {@code SecretNames} guesses which columns hold secrets.
 *
 * <p>The Hibernate library accesses the outbox through {@code RowOutbox}. It adds a {@code RowChange} for each written
 * row, with the {@code ColumnHashes} of the row's previous state, which the relay compares with the ledger's
 * {@code StoredRecord}.
 */
@NullMarked
package io.blockdb.client.rows;

import org.jspecify.annotations.NullMarked;
