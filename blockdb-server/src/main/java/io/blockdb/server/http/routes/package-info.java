/**
 * The handlers of the HTTP routes. Each resource class lists its routes, and {@code Api} assembles them into a server.
 * A handler parses its request, calls a service that checks the caller's permissions, and writes the response.
 *
 * <p>{@code LedgerResolver} determines the ledger that a request addresses, and forwards the request if this member has
 * no replica of it. {@code SnapshotRead} opens the snapshot for a read, and manages pagination. {@code WriteResource}
 * commits puts, deletes and batches asynchronously, and {@code EvidenceQueue} adds their proofs.
 *
 * <p>Three features span several classes. {@code IngestResource} parses events with {@code IngestEventReader}, and
 * writes them exactly once with {@code IngestWriter} or {@code DebeziumWriter}. {@code ImportResource} imports files
 * with {@code FileImport}. {@code TransactionResource} sends each call to the member that owns its transaction, where
 * {@code TransactionCallHandler} executes it.
 */
@NullMarked
package io.blockdb.server.http.routes;

import org.jspecify.annotations.NullMarked;
