/**
 * Makes a data directory from a backup, and proves it before anybody opens it.
 *
 * <p>Not API: it may change without notice. Programs use {@code io.blockdb.db}.
 */
@NullMarked
package io.blockdb.db.restore;

import org.jspecify.annotations.NullMarked;
