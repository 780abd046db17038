/**
 * The database that a server serves, whether it is standalone or a cluster member.
 *
 * <p>{@link Node} is the interface that the rest of the server uses. {@link EmbeddedNode} implements it for a
 * standalone server, where {@link DatabaseSupervisor} reopens the database after a failed write or fsync.
 * {@link MemberNode} implements it for a cluster member, and {@link NodeShards} adds access to the shards. In both,
 * {@link DiskSpaceMonitor} rejects client writes before the disk is full.
 *
 * <p>{@link NodeStatus}, {@link ClusterStatus} and {@link ShardStatus} report the current state, and
 * {@link ClusterHealthBuilder} decides whether a cluster is healthy. {@link AccessPolicy} makes every member apply at
 * least the majority's authentication settings.
 */
@NullMarked
package io.blockdb.server.node;

import org.jspecify.annotations.NullMarked;
