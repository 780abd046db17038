/**
 * The command {@code follow}, which keeps the history of PostgreSQL tables. {@code Follower} drives it. Changes go from
 * {@code ChangeStream} through {@code TransactionAssembler} to {@code LedgerWriter}. {@code TableComparison} serves the
 * first copy, repairs and the check.
 */
@NullMarked
package io.blockdb.cli.follow;

import org.jspecify.annotations.NullMarked;
