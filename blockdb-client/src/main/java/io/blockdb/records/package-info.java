/**
 * Objects and their history, in a directory or on a server. Begin at {@link io.blockdb.records.Ledger}.
 *
 * <p>The database decides about every write. This package only converts calls, results and failures.
 */
@NullMarked
package io.blockdb.records;

import org.jspecify.annotations.NullMarked;
