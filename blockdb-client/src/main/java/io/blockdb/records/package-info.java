/**
 * Objects and their history, in a directory or on a server. Begin at {@link io.blockdb.records.Ledger}.
 *
 * <p>The database decides about every write. {@code Records} only converts calls, results and failures.
 *
 * <p>An {@link io.blockdb.records.Outbox} ties writes to the transactions of a JDBC database. {@code RowMover} has its
 * invariants.
 */
@NullMarked
package io.blockdb.records;

import org.jspecify.annotations.NullMarked;
