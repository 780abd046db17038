/**
 * A client of BlockDB's server: {@link io.blockdb.client.BlockDbClient} is the entry point.
 *
 * <p>{@code client.wire} builds requests, parses answers and decides what is repeated. {@code ClientCallExecutor} runs
 * its calls over HTTP. {@code TrustedLedger} checks signed data against the history seen before. From the engine, the
 * client uses only types that need nothing but the JDK.
 */
@NullMarked
package io.blockdb.client;

import org.jspecify.annotations.NullMarked;
