/**
 * The client side of BlockDB's HTTP protocol, shared by the Java client and the command line. It is not public API, and
 * may change in any release.
 *
 * <p>The classes named {@code …Calls}, and {@code PagedQuery}, build an {@code ApiCall} for each route: an
 * {@code ApiRequest} with the parser of its response. {@code IdempotentWriter} adds idempotency keys to the writes that
 * need them.
 *
 * <p>A {@code CancellableOperation} sends each call through {@code RetryingCall}, which decides what is retried and
 * whether a failed write may have committed. {@code ApiConnection} chooses the server, and a {@code Transport} performs
 * each attempt. Failures are reported as a {@code CallException}, with any error response as an {@code ApiProblem}.
 *
 * <p>{@code HttpSocket} and {@code SocketPool} are a blocking HTTP/1.1 client, which needs less CPU time than the
 * JDK's. {@code EventParser} reads the server-sent events of a change stream.
 */
@NullMarked
package io.blockdb.client.wire;

import org.jspecify.annotations.NullMarked;
