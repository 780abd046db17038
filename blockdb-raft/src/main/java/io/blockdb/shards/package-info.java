/**
 * Reads and writes over several ledgers: two-phase commit, closed cuts and merged listings.
 *
 * <p>{@code TwoPhaseCoordinator} commits. The home of a transaction is the shard that decides it, and a part is what it
 * has in another shard. A cut is one height for each shard.
 */
@NullMarked
package io.blockdb.shards;

import org.jspecify.annotations.NullMarked;
