/**
 * Catches a member up by copying ledger blocks, which replaces Raft's snapshot transfer.
 *
 * <p>{@link BlockTransfer} streams and verifies blocks, and finds where two ledgers fork. Joining members use it for
 * their initial copy. {@link SnapshotInstaller} uses it for a running member whose next entries the leader has purged
 * from the Raft log, and then restarts Raft at the position that the copy has reached.
 */
@NullMarked
package io.blockdb.raft.catchup;

import org.jspecify.annotations.NullMarked;
