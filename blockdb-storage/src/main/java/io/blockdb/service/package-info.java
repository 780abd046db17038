/**
 * The database as every face sees it, wherever its keys are. One ledger is the case of one shard. This package is not
 * API.
 *
 * <p>{@code Store} has the entries, {@code Proofs} the proofs, and {@code Maintenance} the erasures and backups. A
 * store asks its {@code Replica} for the database each time, because the database may be opened again during a request.
 */
@NullMarked
package io.blockdb.service;

import org.jspecify.annotations.NullMarked;
