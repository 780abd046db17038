/**
 * The proofs that a server returns for verified reads and writes, and their checks against the client's own request.
 * They build on the receipts and state proofs of {@link io.blockdb.proof}, and LEDGER.md specifies each in the section
 * named here.
 *
 * <ul>
 *   <li>{@link io.blockdb.proof.evidence.WriteProof} proves that a batch or transaction wrote what the client sent
 *       (Evidence of a write).
 *   <li>{@link io.blockdb.proof.evidence.MomentProof} proves which block of each ledger is the last one at a given time
 *       (Point in time).
 *   <li>{@link io.blockdb.proof.evidence.TailedProof} proves a key's current value from the latest table root and the
 *       entries written since (The tail).
 *   <li>{@link io.blockdb.proof.evidence.EntryCount} and {@link io.blockdb.proof.evidence.Totals} state how many
 *       entries a table received in a range of blocks. A count is only signed, whereas totals are stored in the ledger
 *       (Count, Totals).
 * </ul>
 *
 * <p>The checks use no I/O and no clock, and keep no state. The caller must therefore check that the checkpoints of a
 * result are consistent with those that it already trusts.
 */
@NullMarked
package io.blockdb.proof.evidence;

import org.jspecify.annotations.NullMarked;
