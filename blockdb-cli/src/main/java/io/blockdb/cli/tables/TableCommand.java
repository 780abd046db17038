package io.blockdb.cli.tables;

import io.blockdb.cli.options.BaseCommand;
import io.blockdb.text.UsageException;
import java.io.IOException;
import picocli.CommandLine.Command;

/** {@code table}: the commands about tables. */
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
public final class TableCommand extends BaseCommand {
    @Override
    public Integer call() throws IOException {
        throw new UsageException("table needs one of create, list, alter, implicit; see 'blockdb-cli table --help'");
    }
}
