/**
 * Packs the sealed segments of the ledger in the background.
 *
 * <p>Not API: it may change without notice. Programs use {@code io.blockdb.db}.
 */
@NullMarked
package io.blockdb.db.packing;

import org.jspecify.annotations.NullMarked;
