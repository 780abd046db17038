/**
 * Implements the commands' database interface for a server, over HTTP. These classes are loaded only if the user names
 * a server.
 *
 * <p>{@link RemoteDatabase} is the entry point. Reads, writes and transactions go through {@link RemoteStore}, with
 * {@link RemoteSnapshot} and {@link RemoteTx}, and change streams through {@link RemoteWatch}. {@link SocketTransport}
 * sends the requests, and decides when to retry. {@link RefusalTranslator} turns error responses into the engine's own
 * exceptions, so that commands behave as they do on a data directory.
 */
@NullMarked
package io.blockdb.cli.backend.remote;

import org.jspecify.annotations.NullMarked;
