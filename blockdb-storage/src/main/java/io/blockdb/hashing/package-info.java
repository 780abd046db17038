/**
 * Speeds up the hashing of large batches. Not API.
 *
 * <p>{@link io.blockdb.hashing.ParallelPrecompute} lets a second core hash or compress part of a batch that is being
 * written.
 *
 * <p>{@link io.blockdb.hashing.HashBatch} hashes many short messages at once, for verification. {@code VectorHashBatch}
 * and {@code Sha256Lanes} implement it with SIMD instructions, and {@code VectorHashing} measures whether that beats
 * the JDK on this machine. Every hash that the database stores, serves or signs comes from the JDK.
 */
@NullMarked
package io.blockdb.hashing;

import org.jspecify.annotations.NullMarked;
