/**
 * The totals of tables, from which evidence proves that a period is complete. {@code TotalsRecorder} writes them when
 * somebody asks, and {@code TotalsCounter} counts for it. {@code TotalsChecker} counts again before another member
 * signs, and {@code TotalsAudit} for verify.
 */
@NullMarked
package io.blockdb.db.totals;

import org.jspecify.annotations.NullMarked;
