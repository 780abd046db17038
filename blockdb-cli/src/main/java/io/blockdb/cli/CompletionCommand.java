package io.blockdb.cli;

import io.blockdb.cli.options.BaseCommand;
import io.blockdb.cli.output.ExitCode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ScopeType;

/** {@code completion}: prints the completion script for a shell. */
@Command(
        name = "completion",
        description = "Print a shell completion script.",
        footer = {
            "",
            "Examples:",
            "  source <(blockdb-cli completion bash)                            for the current bash or zsh session",
            "  blockdb-cli completion bash > /etc/bash_completion.d/blockdb-cli  for all bash sessions",
            "  blockdb-cli completion fish > ~/.config/fish/completions/blockdb-cli.fish"
        })
final class CompletionCommand extends BaseCommand {
    /** The shells for which a completion script can be generated. */
    enum Shell {
        BASH,
        ZSH,
        FISH;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    @Parameters(index = "0", paramLabel = "bash|zsh|fish", description = "The shell.")
    private Shell shell;

    @Override
    public Integer call() throws IOException {
        CommandLine tree = CommandTree.whole(session());
        // Zsh uses the bash script, whose first lines enable zsh's emulation of bash completion.
        out().text(shell == Shell.FISH ? FishCompletion.script(tree.getCommandSpec()) : bash(tree));
        return ExitCode.DONE;
    }

    private static String bash(CommandLine tree) {
        prepare(tree);
        return AutoComplete.bash(tree.getCommandName(), tree);
    }

    /**
     * Adjusts the options of a command and its subcommands to work around two limits of picocli's bash script. Picocli
     * completes file names only for options of type {@code Path}. It also stores an option's candidate values under the
     * option's label, so two options with the same label would both offer the second option's values.
     */
    private static void prepare(CommandLine command) {
        CommandSpec spec = command.getCommandSpec();
        for (OptionSpec option : List.copyOf(spec.options())) {
            boolean inherited = option.inherited() || option.scopeType() == ScopeType.INHERIT;
            if (inherited || option.hidden()) {
                continue;
            }
            if (FishCompletion.namesFile(option)) {
                spec.remove(option);
                spec.addOption(OptionSpec.builder(option.names())
                        .arity(option.arity().toString())
                        .paramLabel(option.paramLabel())
                        .type(Path.class)
                        .build());
            } else if (option.completionCandidates() != null) {
                spec.remove(option);
                spec.addOption(OptionSpec.builder(option)
                        .paramLabel(option.longestName())
                        .build());
            }
        }
        for (PositionalParamSpec argument : List.copyOf(spec.positionalParameters())) {
            if (FishCompletion.namesFile(argument)) {
                spec.remove(argument);
                spec.addPositional(PositionalParamSpec.builder()
                        .index(argument.index())
                        .arity(argument.arity())
                        .paramLabel(argument.paramLabel())
                        .type(Path.class)
                        .build());
            }
        }
        command.getSubcommands().values().forEach(CompletionCommand::prepare);
    }
}
