package io.blockdb.cli;

import io.blockdb.cli.options.BaseCommand;
import io.blockdb.text.UsageException;
import java.io.IOException;
import picocli.CommandLine.Command;

/** {@code tx}: runs a script as one transaction, or proves a transaction. */
@Command(
        name = "tx",
        description = "Run a script as one transaction, or prove a transaction.",
        subcommands = {TxRunCommand.class, TxReceiptCommand.class},
        synopsisSubcommandLabel = "(run | receipt)",
        footer = {"", "Example:", "  blockdb-cli tx run transfer.txt"})
public final class TxCommand extends BaseCommand {
    @Override
    public Integer call() throws IOException {
        throw new UsageException("tx needs run or receipt; see 'blockdb-cli tx --help'");
    }
}
