/**
 * The totals of tables, from which evidence proves that a period is complete. {@code TotalsRecorder} writes them when
 * somebody asks, {@code TotalsCounter} counts for it, and {@code TotalsAudit} counts all of them again for verify.
 */
@NullMarked
package io.blockdb.db.totals;

import org.jspecify.annotations.NullMarked;
