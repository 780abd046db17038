/**
 * Simulates the lives of up to five members on one thread. A seed repeats a history exactly.
 *
 * <p>The whole package {@code membership} runs as it does in a server, on a {@code MemoryFileSystem}. Models stand for Ratis
 * ({@code ModelGroup}), the network ({@code ModelCalls}) and the ledger ({@code ModelReplica}). While a call waits, other events
 * run inside it, as other threads would.
 *
 * <p>The cluster has one shard. Keys, the vote on clocks and the comparison of two generations are not simulated.
 */
package io.blockdb.raft.simulation;
