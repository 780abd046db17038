/**
 * Converts pgoutput messages into writes for the ledger.
 *
 * <p>{@code TransactionAssembler} groups the messages into transactions, and skips those that the ledger already has.
 * Before a change is applied, {@code MigrationWatcher} reads its table's definition from the catalog, and
 * {@code RelationDecoder} chooses its row format. {@code SourceTransaction} collapses the changes into batch-sized
 * parts with {@code NetEffect}, and {@code TriggerScope} matches them with the author trigger's messages.
 *
 * <p>After a migration, a table is <i>in doubt</i> until it has been compared with PostgreSQL. {@code Freshness} tracks
 * which of its records are up to date again. {@code PreviousVersionCheck} uses that to decide whether a change needs
 * its old row written first, or an attribution mark.
 */
@NullMarked
package io.blockdb.postgres.changes;

import org.jspecify.annotations.NullMarked;
