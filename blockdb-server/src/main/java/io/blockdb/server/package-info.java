/**
 * The server process: its command, its startup and shutdown, and joining a cluster at run time.
 *
 * <p>{@code ServerCommand} reads the arguments and settings, sets up {@code ServerLogging}, and runs a {@code Server}
 * until a signal stops it. The server holds a {@code ServerInstance}, which wires a node to the HTTP and gRPC
 * interfaces and the background tasks. {@code ClusterJoin} replaces that instance when a standalone server joins a
 * cluster. {@code StartTraining} is the workload for building the class data sharing archive.
 *
 * <p>The subpackages are layered, and each may use only those before it: {@code config}, {@code security.tls},
 * {@code node}, {@code security}, {@code metrics}, {@code net}, {@code feed}, {@code anchors}, {@code backup},
 * {@code proofs}, {@code admin}, {@code transactions}, and the protocols {@code http}, {@code grpc} and {@code redis}.
 * No protocol package uses another.
 */
@NullMarked
package io.blockdb.server;

import org.jspecify.annotations.NullMarked;
