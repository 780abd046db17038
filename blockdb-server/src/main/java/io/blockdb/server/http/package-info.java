/**
 * The HTTP server: connections, limits, authorisation and everything else that surrounds a route's handler. The
 * handlers are in {@code routes}, and the JSON formats in {@code json}.
 *
 * <p>{@code HttpServer} configures Jetty and Javalin. {@code HttpRouter} runs the steps before and after each handler.
 * {@code FastPathHandler} calls those steps directly for put, get, batch and their proofs, and Javalin calls them for
 * all other routes. A request passes through:
 * <ol>
 *   <li>{@code KeyPath}, which encodes the key in its path before Jetty parses it;
 *   <li>the concurrency limits, and {@code HttpAuthorizer};
 *   <li>{@code RequestBodyReader}, and then the handler, while {@code RequestMemory} accounts for its memory;
 *   <li>{@code ProblemMapper} if it has failed, and finally {@code HttpResponseSender}.
 * </ol>
 *
 * <p>No thread blocks on a client: bodies are read, and long responses written, asynchronously.
 *
 * <p>With shards, {@code HttpForwarder} forwards a request about one key or ledger to a member that has a replica of
 * that ledger. Members of every release understand such requests.
 */
@NullMarked
package io.blockdb.server.http;

import org.jspecify.annotations.NullMarked;
