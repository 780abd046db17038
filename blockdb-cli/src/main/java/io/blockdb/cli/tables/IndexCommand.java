package io.blockdb.cli.tables;

import io.blockdb.cli.options.CommandGroup;
import picocli.CommandLine.Command;

/** {@code index}: groups the subcommands that manage secondary indexes. */
@Command(
        name = "index",
        description = "Create, list and delete secondary indexes for 'find'.",
        subcommands = {IndexCreateCommand.class, IndexListCommand.class, IndexDeleteCommand.class},
        synopsisSubcommandLabel = "create|list|delete",
        footer = {
            "",
            "Examples:",
            "  blockdb-cli index create invoices by_customer --field customer.id --field date:desc",
            "  blockdb-cli index list"
        })
public final class IndexCommand extends CommandGroup {}
