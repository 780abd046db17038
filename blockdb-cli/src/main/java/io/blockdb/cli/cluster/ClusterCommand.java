package io.blockdb.cli.cluster;

import io.blockdb.cli.options.CommandGroup;
import picocli.CommandLine.Command;

/** {@code cluster}: groups the subcommands that inspect and manage a cluster. */
@Command(
        name = "cluster",
        description = "Inspect and manage a cluster, or run a demo cluster.",
        subcommands = {
            ClusterStatusCommand.class,
            ClusterHealthCommand.class,
            ClusterAddCommand.class,
            ClusterRemoveCommand.class,
            ClusterTransferLeadershipCommand.class,
            ClusterBalanceCommand.class,
            ClusterRecoverCommand.class,
            ClusterCompareCommand.class,
            ClusterChooseCommand.class,
            ClusterDemoCommand.class
        },
        synopsisSubcommandLabel = "COMMAND",
        footer = {
            "",
            "Examples:",
            "  blockdb-cli cluster demo",
            "  blockdb-cli --url http://127.0.0.1:8080 cluster status"
        })
public final class ClusterCommand extends CommandGroup {}
