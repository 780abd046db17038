/**
 * Queries a connector's recorded history in PostgreSQL's terms. {@code SourceTime} maps a commit time to a ledger
 * snapshot, and {@code RecordedPart} reads the changes of a transaction, given its id. Both locate points in the ledger
 * with the binary search of {@code Boundary}.
 *
 * <p>The package reads only the ledger. It needs no connection to PostgreSQL, and works on a data directory as well as
 * on a server.
 */
@NullMarked
package io.blockdb.postgres.history;

import org.jspecify.annotations.NullMarked;
