/**
 * Gives commands one interface to a database, whether it is in a local directory or on a server.
 *
 * <p>A command passes its work to a {@link DatabaseProvider}, which runs it on a {@link Database}.
 * {@link OneShotDatabaseProvider} opens a directory for each operation, as an {@link EmbeddedDatabase}. The
 * implementation for servers is in {@code backend.remote}. {@link TransactionDatabaseProvider} wraps either kind while
 * a session has an open transaction. {@link ShardDirectories} and {@link SingleShardGuard} handle the data directory of
 * a sharded cluster's member.
 */
@NullMarked
package io.blockdb.cli.backend;

import org.jspecify.annotations.NullMarked;
