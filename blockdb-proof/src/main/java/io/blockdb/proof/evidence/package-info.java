/**
 * The evidence with which a server answers verified calls, and its comparison with the question: which block is the
 * last one of a time, where the writes of a request are, and how many entries a table got in a period. LEDGER.md
 * defines it, in the sections Moment, Evidence of a write, and Count.
 *
 * <p>Everything here is pure. The caller connects the checkpoints of a result with those that it remembers.
 */
@NullMarked
package io.blockdb.proof.evidence;

import org.jspecify.annotations.NullMarked;
