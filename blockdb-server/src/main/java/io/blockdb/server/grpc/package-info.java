/**
 * The gRPC interface. It implements gRPC's framing directly on Jetty's HTTP/2, on the port of the HTTP server, so that
 * its buffers can be charged to the server's memory budget.
 *
 * <p>{@code GrpcServer} receives each HTTP/2 stream, wraps it in a {@code GrpcCall}, authenticates the caller, and runs
 * the {@code GrpcMethod} for its path. {@code GrpcServices} lists the methods, whose handlers are in classes such as
 * {@code ReadMethods} and {@code WriteMethods}. A handler converts its request with {@code GrpcArguments}, calls the
 * service layer, and converts the result with {@code GrpcMessages}. {@code GrpcStatus} maps failures to status codes.
 *
 * <p>{@code GrpcMessageReader} and {@code GrpcResponseWriter} do a call's I/O without blocking. They are confined to
 * the connection's event loop, a {@code CallLoop}, which the code also calls a lane. Without shards, gets run on that
 * loop, and writes on a second serial executor that belongs to it. Other work runs on the HTTP server's thread pool.
 * {@code CallMemory} charges each call to the memory budget.
 */
@NullMarked
package io.blockdb.server.grpc;

import org.jspecify.annotations.NullMarked;
