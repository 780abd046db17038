/**
 * Answers queries, and keeps the declared indexes up to date.
 *
 * <p>Not API: it may change without notice. Programs use {@code io.blockdb.db}.
 */
@NullMarked
package io.blockdb.db.search;

import org.jspecify.annotations.NullMarked;
