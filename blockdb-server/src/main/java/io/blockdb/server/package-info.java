/**
 * The server: its command, its start and stop, and how it joins a cluster.
 *
 * <p>Each of its parts may use those before it: {@code config}, {@code security.tls}, {@code node}, {@code security},
 * {@code metrics}, {@code net}, {@code feed}, {@code anchors}, {@code backup}, {@code proofs}, {@code admin},
 * {@code transactions}, and the faces {@code http}, {@code grpc} and {@code redis}. No face uses another.
 */
@NullMarked
package io.blockdb.server;

import org.jspecify.annotations.NullMarked;
