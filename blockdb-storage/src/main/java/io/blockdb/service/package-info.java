/**
 * The service layer, through which the command line, HTTP, gRPC and the Redis protocol access a database. It hides
 * whether the database is local, replicated, sharded or remote, and treats a single ledger as a database with one
 * shard. Apart from {@code BreakWarnings}, this package is not public API.
 *
 * <ul>
 *   <li>{@code Store} writes batches, changes the schema, begins transactions ({@code Tx}), and opens a
 *       {@code StoreSnapshot} at a {@code ReadPoint}. {@code LocalStore} implements it for one ledger. The sharded,
 *       permission-checking and remote implementations are in other modules.
 *   <li>{@code Proofs} provides checkpoints, receipts and state proofs. {@code Maintenance} provides erasure, key
 *       management and snapshot backups.
 *   <li>{@code ErrorCode} classifies every failure, so that each protocol needs only one mapping.
 *   <li>{@code ReadNotes} and {@code BreakReader} produce the warnings that a historical read may be incomplete.
 *   <li>{@code MemoryBudget} limits the memory that a server holds for its clients.
 * </ul>
 *
 * <p>A store fetches the database from its {@code Replica} for each operation, because the database may be reopened
 * during a request.
 */
@NullMarked
package io.blockdb.service;

import org.jspecify.annotations.NullMarked;
