package io.blockdb.system.manual;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.testing.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the commands of docs/internals/verify-by-hand.md, on the receipt of that page and on a new one. */
@Tag("gate")
final class VerifyByHandIT {
    private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
    private static final Path LAUNCHER = ROOT.resolve("target/blockdb/bin/blockdb-cli");
    private static final Pattern STEP =
            Pattern.compile("<!-- by-hand -->\n```sh\n(.*?)```\n\n<!-- output -->\n```\n(.*?)\n?```", Pattern.DOTALL);

    @TempDir
    private Path temp;

    private record Step(String commands, String output) {}

    @BeforeEach
    void checkTools() throws Exception {
        Program.OPENSSL.require();
        Program.PYTHON.require();
        Program.SHA256SUM.require();
    }

    private static List<Step> steps() throws IOException {
        List<Step> steps = new ArrayList<>();
        Matcher matcher = STEP.matcher(Files.readString(ROOT.resolve("docs/internals/verify-by-hand.md")));
        while (matcher.find()) {
            steps.add(new Step(matcher.group(1), matcher.group(2)));
        }
        return steps;
    }

    /** Runs commands in the folder. Returns their exit code; their output is in the file {@code output}. */
    private String run(String commands) throws IOException, InterruptedException {
        ProcessBuilder builder = new ProcessBuilder("sh", "-euc", commands)
                .directory(temp.toFile())
                .redirectErrorStream(true)
                .redirectOutput(temp.resolve("output").toFile());
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        builder.environment().put("BLOCKDB_CDS", "use");
        Process process = builder.start();
        if (!process.waitFor(120, TimeUnit.SECONDS)) {
            process.destroyForcibly();
        }
        return String.valueOf(process.waitFor());
    }

    private String output() throws IOException {
        return Files.readString(temp.resolve("output"), UTF_8).stripTrailing();
    }

    private void copySample() throws IOException {
        for (String name : List.of("receipt.json", "blockdb.vkey")) {
            Files.copy(ROOT.resolve("docs/internals/verify-by-hand").resolve(name), temp.resolve(name));
        }
    }

    /** The forged key is the end of the true one. The forged salt is the value's first three bytes. */
    @ParameterizedTest
    @ValueSource(strings = {"s/default/salaries/", "s/aW52b2ljZS0xNw==/MTc=/", "s/cGFp//; s/\"salt\":\"/&cGFp/"})
    void firstStepRejectsFieldsThatDifferFromTheEntry(String forgery) throws Exception {
        copySample();
        assertEquals("1", run("sed -i '" + forgery + "' receipt.json\n" + steps().get(0).commands), this::text);
        assertTrue(output().contains("AssertionError: another"), this::text);
    }

    @Test
    void commandsOfThePagePrintWhatItShows() throws Exception {
        copySample();
        List<Step> steps = steps();
        assertEquals(5, steps.size());
        for (Step step : steps) {
            assertEquals("0", run(step.commands), this::text);
            assertEquals(step.output, output());
        }
    }

    @Test
    @Tag("full")
    void newReceiptIsValidInEveryVerifier() throws Exception {
        String cli = "'" + LAUNCHER + "' -d db ";
        assertEquals(
                "0",
                run(cli + "put greeting hello && " + cli + "checkpoint > old.note && " + cli
                        + "put invoice-17 'paid 120 EUR' --receipt receipt.json && " + cli + "key > blockdb.vkey"),
                this::text);
        for (Step step : steps()) {
            assertEquals("0", run(step.commands), this::text);
        }
        assertTrue(output().contains("block 2 of 3 is under the signed root"), this::text);

        String python = "python3 -B '" + ROOT.resolve("tools/verify_receipt.py") + "' ";
        String key = " --key \"$(cat blockdb.vkey)\"";
        assertEquals("0", run("'" + LAUNCHER + "' check-receipt receipt.json" + key), this::text);
        assertEquals("0", run(python + "receipt receipt.json" + key), this::text);
        assertEquals("0", run(cli + "prove-consistency --from old.note > growth.json"), this::text);
        assertEquals("0", run("'" + LAUNCHER + "' check-consistency old.note growth.json" + key), this::text);
        assertEquals("0", run(python + "consistency old.note growth.json" + key), this::text);

        assertEquals(
                "1",
                run("sed 's/\"entry_index\":0/\"entry_index\":1/' receipt.json > bad.json\n" + python
                        + "receipt bad.json" + key),
                this::text);
        assertTrue(output().startsWith("REFUSED: "), this::text);
    }

    private String text() {
        try {
            return output();
        } catch (IOException e) {
            return e.toString();
        }
    }
}
