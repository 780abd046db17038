/**
 * The gRPC face. It speaks gRPC over Jetty's HTTP/2, on the port of the HTTP server. {@code GrpcServer} admits a
 * {@code Call} and runs its {@code Method}. {@code Services} lists the methods.
 */
@NullMarked
package io.blockdb.server.grpc;

import org.jspecify.annotations.NullMarked;
