/**
 * Repairs a damaged database, and keeps the files that it replaces.
 *
 * <p>Not API: it may change without notice. Programs use {@code io.blockdb.db}.
 */
@NullMarked
package io.blockdb.db.repair;

import org.jspecify.annotations.NullMarked;
