/**
 * The {@code follow} command, which runs the PostgreSQL connector. The connector itself is in
 * {@code io.blockdb.postgres.follow}.
 *
 * <p>{@link FollowCommand} chooses the task (run, check, status or remove) and prints its result.
 * {@link SelectionOptions} parses the tables and columns to capture, and {@link TransactionReport} prints one recorded
 * transaction.
 */
@NullMarked
package io.blockdb.cli.follow;

import org.jspecify.annotations.NullMarked;
