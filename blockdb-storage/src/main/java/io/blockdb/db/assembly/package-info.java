/**
 * Builds an open database from the other parts, and closes them in the right order.
 *
 * <p>Not API: it may change without notice. Programs use {@code io.blockdb.db}.
 */
@NullMarked
package io.blockdb.db.assembly;

import org.jspecify.annotations.NullMarked;
