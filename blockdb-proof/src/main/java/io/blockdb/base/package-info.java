/**
 * The value types and utilities that all other packages share. This package depends only on the JDK.
 *
 * <p>Applications use {@link io.blockdb.base.TableName} to name a table, {@link io.blockdb.base.Author} to parse an
 * entry's author, and {@link io.blockdb.base.TimeText} to convert timestamps. {@link io.blockdb.base.Hash} and
 * {@link io.blockdb.base.LedgerId} occur in results and proofs. {@link io.blockdb.base.CorruptionException} and
 * {@link io.blockdb.base.UnsupportedFormatException} report files that cannot be read.
 *
 * <p>The types marked {@code @Internal} serve the storage engine: iterators over index structures, byte readers and
 * writers, and positions in the ledger.
 */
@NullMarked
package io.blockdb.base;

import org.jspecify.annotations.NullMarked;
