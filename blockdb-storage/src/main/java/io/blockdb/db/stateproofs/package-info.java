/**
 * Proofs of state: builds the runs of proved tables, writes and checks their roots, and searches them.
 *
 * <p>Not API: it may change without notice. Programs use {@code io.blockdb.db}.
 */
@NullMarked
package io.blockdb.db.stateproofs;

import org.jspecify.annotations.NullMarked;
