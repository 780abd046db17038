/**
 * The follower's side of BlockDB. {@code LedgerTables} creates the tables, and {@code LedgerWriter} writes each part
 * exactly once. A check writes to a {@code LedgerOverlay} in memory instead.
 */
@NullMarked
package io.blockdb.postgres.ledger;

import org.jspecify.annotations.NullMarked;
