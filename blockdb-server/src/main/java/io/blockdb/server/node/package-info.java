/**
 * The database that a server serves: what HTTP needs of one, and the one in this process.
 *
 * <p>{@code DatabaseSupervisor} opens the database again after a failed sync. {@code ClusterHealthBuilder} decides
 * whether a cluster is healthy.
 */
@NullMarked
package io.blockdb.server.node;

import org.jspecify.annotations.NullMarked;
