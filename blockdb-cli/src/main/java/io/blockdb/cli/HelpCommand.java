package io.blockdb.cli;

import io.blockdb.cli.options.BaseCommand;
import io.blockdb.cli.options.TypoSuggestions;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code help}: prints the help of a command, or of the whole program. */
@Command(
        name = "help",
        description = "Show help for a command.",
        footer = {
            "",
            "Examples:",
            "  blockdb-cli help --all",
            "  blockdb-cli help put",
            "  blockdb-cli help table create"
        })
final class HelpCommand extends BaseCommand {
    /** The command names that shell completion offers after {@code help}. */
    static final class Commands extends ArrayList<String> {
        private static final long serialVersionUID = 1L;

        Commands() {
            addAll(CommandTree.names());
        }
    }

    @Parameters(
            arity = "0..*",
            paramLabel = "COMMAND",
            completionCandidates = Commands.class,
            description = "The command to describe. If omitted, the most common commands are listed.")
    private List<String> path = List.of();

    @Option(names = "--all", description = "List all commands, options, settings and exit codes.")
    private boolean all;

    @Override
    public Integer call() throws IOException {
        CommandLine command = spec().root().commandLine();
        if (all) {
            CommandTree.showAll(command);
        }
        for (String name : path) {
            CommandLine sub = command.getSubcommands().get(name);
            if (sub == null) {
                throw new UsageException(TypoSuggestions.message(command, List.of(name)));
            }
            command = sub;
        }
        StringWriter text = new StringWriter();
        command.usage(new PrintWriter(text, true), command.getColorScheme());
        out().text(text.toString());
        return ExitCode.DONE;
    }
}
