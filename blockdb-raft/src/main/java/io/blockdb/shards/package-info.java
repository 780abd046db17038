/**
 * Reads and writes over several ledgers: two-phase commit, closed cuts and merged listings.
 *
 * <p>{@code TwoPhaseCoordinator} commits. The home of a transaction is the shard that decides it, and a part is what it
 * has in another shard. A cut is one height for each shard.
 *
 * <p>Each shard has its own copy of every table, index, rule and hold. {@code SchemaChanges} changes them, and {@code
 * DefinitionAgreement} makes them equal again after a shard has lost blocks.
 */
@NullMarked
package io.blockdb.shards;

import org.jspecify.annotations.NullMarked;
