/**
 * The gRPC face. It speaks gRPC over Jetty's HTTP/2, on the port of the HTTP server. {@code GrpcServer} admits a
 * {@code GrpcCall} and runs its {@code GrpcMethod}. {@code GrpcServices} lists the methods.
 */
@NullMarked
package io.blockdb.server.grpc;

import org.jspecify.annotations.NullMarked;
