/** Fills the tables and the chart of the manual from the results. */
@NullMarked
package io.blockdb.bench.report;

import org.jspecify.annotations.NullMarked;
