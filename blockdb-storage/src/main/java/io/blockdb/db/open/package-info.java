/**
 * Opens and closes a database, and lets a reader follow a writer in another process.
 *
 * <p>{@code DatabaseOpener} recovers, {@code LedgerReplay} fills the index, and {@code Components} joins the parts.
 * {@code ReadOnlyRefresher} follows. A read-only open changes no byte, and holds up to eight memtables of entries that
 * the index on disk lacks.
 *
 * <p>Not API: it may change without notice. Programs use {@code io.blockdb.db}.
 */
@NullMarked
package io.blockdb.db.open;

import org.jspecify.annotations.NullMarked;
