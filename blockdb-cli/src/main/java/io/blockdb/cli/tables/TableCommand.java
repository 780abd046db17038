package io.blockdb.cli.tables;

import io.blockdb.cli.options.CommandGroup;
import picocli.CommandLine.Command;

/** {@code table}: groups the subcommands that manage tables. */
@Command(
        name = "table",
        description = "Create, list and alter tables.",
        subcommands = {
            TableCreateCommand.class,
            TableListCommand.class,
            TableAlterCommand.class,
            TableImplicitCommand.class
        },
        synopsisSubcommandLabel = "create|list|alter|implicit",
        footer = {"", "Examples:", "  blockdb-cli table create sessions --policy versioned", "  blockdb-cli table list"
        })
public final class TableCommand extends CommandGroup {}
