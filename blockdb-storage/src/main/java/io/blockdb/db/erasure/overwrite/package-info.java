/**
 * Overwrites erased values in the ledger. The thread that maintains the index does this work.
 *
 * <p>Not API: it may change without notice. Programs use {@code io.blockdb.db}.
 */
@NullMarked
package io.blockdb.db.erasure.overwrite;

import org.jspecify.annotations.NullMarked;
