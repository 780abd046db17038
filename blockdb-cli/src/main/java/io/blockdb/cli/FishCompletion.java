package io.blockdb.cli;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/** Generates the completion script for the fish shell, which picocli does not support. */
final class FishCompletion {
    /** The parameter labels, as shown in the help, of arguments that name a file or directory. */
    private static final Set<String> FILES = Set.of("FILE", "DIR", "BACKUP", "OLDER", "PROOF");

    private FishCompletion() {}

    /** Returns the completion script for a command and all its subcommands. */
    static String script(CommandSpec root) {
        StringBuilder script = new StringBuilder();
        script.append("# Completion of ").append(root.name()).append(" for fish.\n");
        script.append("complete -c ").append(root.name()).append(" -f\n");
        append(script, root, root, List.of());
        return script.toString();
    }

    private static void append(StringBuilder script, CommandSpec root, CommandSpec command, List<String> path) {
        String condition = condition(command, path);
        for (Map.Entry<String, CommandLine> sub : command.subcommands().entrySet()) {
            String[] description =
                    sub.getValue().getCommandSpec().usageMessage().description();
            script.append("complete -c %s -n %s -a %s -d %s\n"
                    .formatted(root.name(), quoted(condition), sub.getKey(), quoted(description[0])));
        }
        for (OptionSpec option : command.options()) {
            if (!option.hidden()) {
                script.append(option(root.name(), condition, option));
            }
        }
        for (PositionalParamSpec argument : command.positionalParameters()) {
            String values = values(argument);
            if (!values.isEmpty()) {
                script.append("complete -c %s -n %s%s\n".formatted(root.name(), quoted(condition), values));
            }
        }
        for (Map.Entry<String, CommandLine> sub : command.subcommands().entrySet()) {
            List<String> deeper = new ArrayList<>(path);
            deeper.add(sub.getKey());
            append(script, root, sub.getValue().getCommandSpec(), deeper);
        }
    }

    /**
     * Returns the fish condition that holds while the given command is being typed: the line has every word of the
     * command's path, and none of its subcommands.
     */
    private static String condition(CommandSpec command, List<String> path) {
        StringBuilder condition = new StringBuilder();
        for (String word : path) {
            condition
                    .append(condition.length() == 0 ? "" : "; and ")
                    .append("__fish_seen_subcommand_from ")
                    .append(word);
        }
        if (!command.subcommands().isEmpty()) {
            condition
                    .append(condition.length() == 0 ? "" : "; and ")
                    .append("not __fish_seen_subcommand_from ")
                    .append(String.join(" ", command.subcommands().keySet()));
        }
        return condition.toString();
    }

    private static String option(String name, String condition, OptionSpec option) {
        StringBuilder line = new StringBuilder("complete -c " + name + " -n " + quoted(condition));
        for (String each : option.names()) {
            line.append(each.startsWith("--") ? " -l " + each.substring(2) : " -s " + each.substring(1));
        }
        if (option.arity().max() > 0) {
            // Use -x unless the option names a file, because with -r fish also offers file names.
            line.append(namesFile(option) ? " -r" : " -x").append(values(option));
        }
        String[] description = option.description();
        return line + (description.length == 0 ? "" : " -d " + quoted(description[0])) + "\n";
    }

    /**
     * Returns the flags of fish's {@code complete} that offer an argument's values: its fixed choices or file names.
     * Returns an empty string if there is nothing to offer.
     */
    private static String values(ArgSpec argument) {
        if (argument.completionCandidates() != null) {
            return " -a " + quoted(String.join(" ", argument.completionCandidates()));
        }
        return namesFile(argument) ? " -F" : "";
    }

    /** Returns whether an argument names a file or directory, judging by its label. */
    static boolean namesFile(ArgSpec argument) {
        return FILES.contains(argument.paramLabel());
    }

    private static String quoted(String text) {
        return "'" + text.replace("\\", "\\\\").replace("'", "\\'") + "'";
    }
}
