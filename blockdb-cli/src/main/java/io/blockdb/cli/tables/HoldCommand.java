package io.blockdb.cli.tables;

import io.blockdb.cli.options.CommandGroup;
import picocli.CommandLine.Command;

/** {@code hold}: groups the subcommands that manage legal holds. */
@Command(
        name = "hold",
        description = "Place, list and release legal holds, which prevent erasure.",
        subcommands = {HoldPlaceCommand.class, HoldListCommand.class, HoldReleaseCommand.class},
        synopsisSubcommandLabel = "place|list|release",
        footer = {
            "",
            "Examples:",
            "  blockdb-cli hold place case-17 --table people --reason \"court order\"",
            "  blockdb-cli hold list"
        })
public final class HoldCommand extends CommandGroup {}
