/**
 * Opens and closes a database, including crash recovery, and keeps a read-only database up to date with a writer in
 * another process.
 *
 * <p>{@code Components} creates the parts of a database, and closes them in the right order. It calls
 * {@code DatabaseOpener}, which recovers the ledger and replays the unindexed blocks into the index
 * ({@code LedgerReplay}). {@code SystemTableLoader} then loads the table catalogue and the feature version.
 * {@code HeapSizing} fits the memory settings to the heap.
 *
 * <p>A read-only open changes no file. It holds up to eight memtables of entries that the SSTables lack, and
 * {@code ReadOnlyRefresher} catches up with the writer on request.
 *
 * <p>Not API: this package may change without notice. Programs use {@code io.blockdb.db}.
 */
@NullMarked
package io.blockdb.db.open;

import org.jspecify.annotations.NullMarked;
