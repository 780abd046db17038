/**
 * Records and checks <i>totals</i>: a table's cumulative counts of entries and distinct keys at a given block, stored
 * in {@code _totals}. The difference between two totals lets an evidence file prove that it includes every write of a
 * period.
 *
 * <p>{@code TotalsRecorder} writes totals on request, and {@code TotalsCounter} computes them from the index. The
 * ledger accepts the numbers unchecked. So {@code TotalsChecker} recounts them before another member cosigns an entry
 * count, and {@code TotalsAudit} recomputes all of them for the verify command.
 */
@NullMarked
package io.blockdb.db.totals;

import org.jspecify.annotations.NullMarked;
