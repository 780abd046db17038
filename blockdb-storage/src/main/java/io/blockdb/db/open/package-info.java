/**
 * Opens a database, and lets a reader follow a writer in another process.
 *
 * <p>Not API: it may change without notice. Programs use {@code io.blockdb.db}.
 */
@NullMarked
package io.blockdb.db.open;

import org.jspecify.annotations.NullMarked;
