/**
 * Adapters that connect {@code io.blockdb.postgres} to the command line, for the commands that run the connector and
 * the mirror. {@link RemoteLedgerServer} provides the BlockDB server, and {@link TerminalReporter} provides progress
 * output and cancellation.
 */
@NullMarked
package io.blockdb.cli.postgres;

import org.jspecify.annotations.NullMarked;
