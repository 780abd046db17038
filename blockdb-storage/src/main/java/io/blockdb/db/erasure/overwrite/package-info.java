/**
 * Overwrites erased values in the ledger. The thread that maintains the index does this work. Also replaces
 * segments by thin files, which frees the space of these values.
 *
 * <p>Not API: it may change without notice. Programs use {@code io.blockdb.db}.
 */
@NullMarked
package io.blockdb.db.erasure.overwrite;

import org.jspecify.annotations.NullMarked;
