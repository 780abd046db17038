/**
 * Read-only reports on a connector, which work whether or not it is running.
 *
 * <p>{@code FollowStatus} quickly reports the replication lag and anything that needs an operator. {@code FollowCheck}
 * compares every row with its record at one LSN, and returns a {@code CheckReport}. Changes that the ledger still lacks
 * at that LSN are read from a temporary copy of the replication slot, and applied to a {@code LedgerOverlay} in memory
 * by the connector's own classes.
 */
@NullMarked
package io.blockdb.postgres.check;

import org.jspecify.annotations.NullMarked;
