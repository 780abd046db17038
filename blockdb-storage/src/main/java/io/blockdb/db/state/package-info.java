/**
 * The shared state of an open database, and the read path on top of it.
 *
 * <p>{@code LedgerState} holds the ledger, the index and the commit lock. Its {@code VisibilityTracker} determines
 * which applied blocks readers see. {@code ReadViewFactory} opens a {@code ReadView}, a snapshot that serves gets and
 * histories. {@code KeyCursor} scans a view, with read-ahead by {@code ValuePrefetcher}. {@code BlockInfoCache}
 * supplies block timestamps and authors.
 *
 * <p>The other classes report on the database: {@code Breaks} on recording gaps, {@code PrincipalReader} on principals,
 * {@code EntryCounter} on entry counts for proofs, and {@code StatsReader} and {@code DiskUseReader} on statistics.
 *
 * <p>Not API: it may change without notice. Programs use {@code io.blockdb.db}.
 */
@NullMarked
package io.blockdb.db.state;

import org.jspecify.annotations.NullMarked;
