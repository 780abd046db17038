/**
 * Creates the proofs that the server's protocols serve. The services check the caller's permissions, and work with both
 * sharded and unsharded databases.
 *
 * <p>{@code ProofService} is the entry point, and provides receipts, checkpoints, consistency proofs and state proofs.
 * It obtains them from a {@code LedgerProver}, on this member or, through {@code MemberProofCalls}, on one that stores
 * the shard. {@code WriteProofs} proves whole batches and transactions, {@code EndorsementService} adds witness
 * cosignatures and timestamps, and {@code EvidenceFiles} builds the HTML reports.
 *
 * <p>{@code BlockService} and {@code TileService} give auditors a ledger's blocks and its Merkle tree.
 */
@NullMarked
package io.blockdb.server.proofs;

import org.jspecify.annotations.NullMarked;
