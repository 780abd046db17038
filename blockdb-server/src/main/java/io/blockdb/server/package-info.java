/**
 * The server: its command, its start and stop, and how it joins a cluster.
 *
 * <p>Each of its parts may use those before it: {@code config}, {@code security.tls}, {@code node}, {@code security},
 * {@code metrics}, {@code feed}, {@code anchors}, {@code ledgers}, {@code transactions}, {@code net}, and the faces
 * {@code redis}, {@code grpc} and {@code http}. No face uses another.
 */
@NullMarked
package io.blockdb.server;

import org.jspecify.annotations.NullMarked;
