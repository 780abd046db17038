package io.blockdb.cli.years;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.errorprone.annotations.FormatMethod;
import com.google.errorprone.annotations.FormatString;
import io.blockdb.cli.CliHarness;
import io.blockdb.cli.Launched;
import io.blockdb.testing.S3Server;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * One person's {@code blockdb-cli}. The current release runs in this JVM, because the story has thousands of commands.
 * A command is a format with its arguments, and is split at blanks. All paths are relative, so none has a blank.
 */
record Terminal(Release release, Map<String, String> variables) {
    /** A terminal that knows no server, and has the credentials for the buckets. */
    static Terminal offline(Release release) {
        return new Terminal(release, S3Server.VARIABLES);
    }

    Terminal with(String variable, Object value) {
        Map<String, String> more = new HashMap<>(variables);
        more.put(variable, value.toString());
        return new Terminal(release, more);
    }

    /** Runs a command that may fail. */
    @FormatMethod
    Launched.Outcome attempt(String command, Object... arguments) throws Exception {
        String[] words = String.format(Locale.ROOT, command, arguments).split(" +", -1);
        if (release == Release.PREVIOUS) {
            ProcessBuilder builder = Launched.prepare(release.program("blockdb-cli"));
            builder.command().addAll(List.of(words));
            builder.environment().putAll(variables);
            return Launched.run(builder);
        }
        CliHarness cli = new CliHarness(Path.of("")).unset("BLOCKDB_DATA_DIR");
        variables.forEach(cli::set);
        CliHarness.Result result = cli.run(words);
        return new Launched.Outcome(result.exit(), result.out(), result.err());
    }

    /** Runs a command that must succeed, and returns its output. */
    @FormatMethod
    String run(String command, Object... arguments) throws Exception {
        Launched.Outcome outcome = attempt(command, arguments);
        assertEquals(0, outcome.exit(), () -> String.format(command, arguments) + ": " + outcome);
        return outcome.out();
    }

    /** Runs a command that must say no, for a reason that contains a text. */
    @FormatMethod
    void refuse(String reason, @FormatString String command, Object... arguments) throws Exception {
        Launched.Outcome outcome = attempt(command, arguments);
        assertTrue(
                outcome.exit() == 1 && (outcome.out() + outcome.err()).contains(reason),
                () -> String.format(command, arguments) + ": expected a refusal with '" + reason + "', found "
                        + outcome);
    }

    @FormatMethod
    JsonNode json(String command, Object... arguments) throws Exception {
        return new ObjectMapper().readTree(run("%s --output json", String.format(Locale.ROOT, command, arguments)));
    }

    /** Writes the output of a command to a file, and returns that file. */
    @FormatMethod
    Path save(Path file, String command, Object... arguments) throws Exception {
        return Files.writeString(file, run(command, arguments));
    }
}
