package io.blockdb.raft.locks;

import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/**
 * A handle for a lock request that was made to one member.
 *
 * @param reply completes with the number of blocks that the member had applied when it granted the lock. It is empty if
 *     the request was withdrawn or the connection ended, and fails if the request was rejected
 * @param withdrawal withdraws the request, unless it already has its reply
 */
record LockTicket(CompletableFuture<OptionalLong> reply, Runnable withdrawal) {}
