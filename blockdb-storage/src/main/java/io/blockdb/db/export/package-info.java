/**
 * Writes a proof export: the signed ledger in one file, which can be checked offline.
 *
 * <p>Not API: it may change without notice. Programs use {@code io.blockdb.db}.
 */
@NullMarked
package io.blockdb.db.export;

import org.jspecify.annotations.NullMarked;
