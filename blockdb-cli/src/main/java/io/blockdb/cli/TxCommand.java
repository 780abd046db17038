package io.blockdb.cli;

import io.blockdb.cli.options.CommandGroup;
import picocli.CommandLine.Command;

/** {@code tx}: runs a script as one transaction, or proves a transaction. */
@Command(
        name = "tx",
        description = "Run a script as one transaction, or prove a transaction.",
        subcommands = {TxRunCommand.class, TxReceiptCommand.class},
        synopsisSubcommandLabel = "(run | receipt)",
        footer = {"", "Example:", "  blockdb-cli tx run transfer.txt"})
public final class TxCommand extends CommandGroup {}
