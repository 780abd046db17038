/**
 * Access to the current state of the captured PostgreSQL database. Nothing in this package reads or writes the ledger.
 *
 * <p>{@code Source} holds the connections, and inspects the database's identity, timeline and replication slots.
 * {@code SourceCatalog} describes each table as a {@code SourceTable}, whose {@code SourceDefinition} changes with
 * every migration that could change rows. {@code Publication} and {@code AuthorTrigger} manage the objects that the
 * connector creates, and {@code SourceSettings} checks the server's settings. Problems that need an operator are thrown
 * as a {@code FollowException}.
 */
@NullMarked
package io.blockdb.postgres.source;

import org.jspecify.annotations.NullMarked;
