package io.blockdb.cli;

import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.testing.GeneratedText;
import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Generates the manual's lists of commands, options and exit codes. */
final class CommandReferenceTest {
    @Test
    void theManualListsWhatTheProgramHas() throws IOException {
        CommandSpec program = CommandTree.whole(CliHarness.emptySession()).getCommandSpec();
        GeneratedText commands = new GeneratedText().table("command", "does", "options");
        addCommands(program, commands);
        commands.assertIn("reference/commands.md", "commands");

        GeneratedText codes = new GeneratedText().table("exit code", "means");
        program.usageMessage().exitCodeList().forEach((code, meaning) -> codes.row(code, meaning));
        codes.assertIn("reference/cli.md", "exit-codes");
    }

    private static void addCommands(CommandSpec parent, GeneratedText table) {
        for (CommandLine each : parent.subcommands().values()) {
            CommandSpec command = each.getCommandSpec();
            String arguments = command.positionalParameters().stream()
                    .map(argument -> (argument.arity().min() == 0 ? " [%s]" : " %s").formatted(argument.paramLabel()))
                    .collect(Collectors.joining());
            List<String> options = command.options().stream()
                    .filter(option -> !option.inherited() && !option.hidden() && !option.usageHelp())
                    .map(OptionSpec::longestName)
                    .sorted()
                    .toList();
            table.row(
                    "`" + command.qualifiedName().replace("blockdb-cli ", "") + arguments + "`",
                    command.usageMessage().description()[0],
                    GeneratedText.code(options));
            addCommands(command, table);
        }
    }
}
