/**
 * What a follower stores in the ledger: the rows, a record for each {@code Part} of a transaction, and its
 * {@code Position} with the state of each table.
 */
@NullMarked
package io.blockdb.postgres.records;

import org.jspecify.annotations.NullMarked;
