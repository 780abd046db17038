/**
 * The evidence with which a server answers verified calls, and its comparison with the question: which block is the last one
 * of a time, and where the writes of a request are. It consists of receipts and bundles. LEDGER.md defines it, in the sections
 * Moment and Evidence of a write.
 *
 * <p>Everything here is pure. The caller connects the checkpoints of a result with those that it remembers.
 */
@NullMarked
package io.blockdb.proof.evidence;

import org.jspecify.annotations.NullMarked;
