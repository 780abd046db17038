/**
 * Turns the messages of the log into parts for the ledger ({@code TransactionAssembler}). {@code MigrationWatcher}
 * notices migrations first, and {@code PreviousVersionCheck} decides which changes get a mark.
 */
@NullMarked
package io.blockdb.postgres.changes;

import org.jspecify.annotations.NullMarked;
