/**
 * The Java client of a BlockDB server or cluster. The entry point is {@link io.blockdb.client.BlockDbClient}.
 * <ul>
 *   <li>Write with {@code Key} and {@code Batch}, or in a {@code Transaction}.
 *   <li>Read with {@code Scan}, {@code Find} and {@code Diff}, at an earlier point in time with {@code AsOf}, or as a
 *       change stream with {@code Watch}.
 *   <li>Check the server's responses with {@code VerifiedCalls} (inclusion proofs) and {@code ProvedReads}
 *       (completeness proofs). A {@code CheckpointStore} keeps the newest checkpoint, so that forks are detected.
 *   <li>Manage the server with {@code Admin}.
 * </ul>
 *
 * <p>A failed call throws a subclass of {@code BlockDbClientException}, which tells you whether anything may have been
 * written.
 *
 * <p>Internally, {@code client.wire} builds requests, parses responses and decides what to retry, and
 * {@code ClientCallExecutor} runs those calls over HTTP. {@code client.trust} checks proofs, and {@code TrustedLedger}
 * compares each checkpoint with the history seen before. From the storage engine, the client uses only types that need
 * nothing but the JDK.
 */
@NullMarked
package io.blockdb.client;

import org.jspecify.annotations.NullMarked;
