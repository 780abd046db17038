package io.blockdb.cli;

import static org.junit.jupiter.api.Assertions.assertFalse;

import io.blockdb.cli.fixtures.CliHarness;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;

@Tag("gate")
final class CommandTreeTest {
    @Test
    void noArgumentNeedsAConverterThatIsLeftOut() {
        check(CommandTree.whole(CliHarness.emptySession()));
    }

    private static void check(CommandLine command) {
        String excluded = System.getProperty("picocli.converters.excludes");
        for (ArgSpec argument : command.getCommandSpec().args()) {
            for (Class<?> type : argument.auxiliaryTypes()) {
                assertFalse(
                        type.getName().matches(excluded) && argument.converters().length == 0,
                        command.getCommandName() + " needs a converter for " + argument);
            }
        }
        command.getSubcommands().values().forEach(CommandTreeTest::check);
    }
}
