/**
 * Hashes large batches faster: on a second core ({@link io.blockdb.hashing.ParallelPrecompute}), and for checks in SIMD
 * lanes ({@link io.blockdb.hashing.HashBatch}). Every hash that the database stores, serves or signs comes from the
 * JDK. It is not API.
 */
@NullMarked
package io.blockdb.hashing;

import org.jspecify.annotations.NullMarked;
