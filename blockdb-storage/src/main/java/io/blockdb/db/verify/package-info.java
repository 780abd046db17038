/**
 * Verification: reads and checks every byte of a database, on request or slowly in the background.
 *
 * <p>Not API: it may change without notice. Programs use {@code io.blockdb.db}.
 */
@NullMarked
package io.blockdb.db.verify;

import org.jspecify.annotations.NullMarked;
