/**
 * Results that the engine hands to the server and the command line.
 *
 * <p>Not API: it may change without notice. Programs use {@code io.blockdb.db}.
 */
@NullMarked
package io.blockdb.db.results;

import org.jspecify.annotations.NullMarked;
