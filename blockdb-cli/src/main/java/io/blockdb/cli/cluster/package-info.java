/**
 * The subcommands of {@code cluster}, which {@link ClusterCommand} groups.
 *
 * <p>The subcommands status, health, add, remove and balance call a running server. The subcommands recover, compare
 * and choose work on a member's data directory, after the loss of a quorum or a split brain. {@link ClusterDemoCommand}
 * starts three members on this machine.
 */
@NullMarked
package io.blockdb.cli.cluster;

import org.jspecify.annotations.NullMarked;
