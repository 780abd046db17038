package io.blockdb.system.years;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.errorprone.annotations.FormatMethod;
import com.google.errorprone.annotations.FormatString;
import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.system.fixtures.Launched;
import io.blockdb.testing.S3Server;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * One person's {@code blockdb-cli}. The current release runs in this JVM, because the story has thousands of commands.
 * The file {@code commands.log} gets each of them with its output.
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
        String line = String.format(Locale.ROOT, command, arguments).strip();
        Instant began = Instant.now();
        Launched.Outcome outcome = launch(line.split(" +", -1));
        Files.writeString(
                Path.of("commands.log"),
                "%s $ %s%n%.4000s%.4000s[exit code %d at %s]%n"
                        .formatted(began, line, outcome.out(), outcome.err(), outcome.exit(), Instant.now()),
                StandardOpenOption.CREATE,
                StandardOpenOption.APPEND);
        return outcome;
    }

    private Launched.Outcome launch(String[] words) throws Exception {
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

    /** Runs a command that must succeed. */
    @FormatMethod
    Launched.Outcome succeed(String command, Object... arguments) throws Exception {
        Launched.Outcome outcome = attempt(command, arguments);
        assertEquals(0, outcome.exit(), () -> String.format(command, arguments) + ": " + outcome);
        return outcome;
    }

    /** The same, and returns its output. */
    @FormatMethod
    String run(String command, Object... arguments) throws Exception {
        return succeed(command, arguments).out();
    }

    /** The same, and returns its messages too. */
    @FormatMethod
    Printout read(String command, Object... arguments) throws Exception {
        return Printout.of(succeed(command, arguments));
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

    static JsonNode parse(String json) {
        try {
            return new ObjectMapper().readTree(json);
        } catch (IOException e) {
            throw new UncheckedIOException(json, e);
        }
    }

    /** Writes the output of a command to a file, and returns that file. */
    @FormatMethod
    Path save(Path file, String command, Object... arguments) throws Exception {
        return Deployment.replace(file, run(command, arguments));
    }
}
