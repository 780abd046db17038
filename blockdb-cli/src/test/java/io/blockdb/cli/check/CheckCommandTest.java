package io.blockdb.cli.check;

import static java.nio.charset.StandardCharsets.UTF_16LE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.evidence.Verdict;
import io.blockdb.testing.Sample;
import io.blockdb.testing.Seed;
import io.blockdb.testing.lies.BodyEdit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code check} recognises each kind of proof, and claims no more than the file shows. */
final class CheckCommandTest {
    @TempDir
    private static Path temp;

    private static CliHarness cli;

    /** Runs a line in which {@code @name} is a file of the test. */
    private static CliHarness.Result run(String line) {
        return cli.run(Arrays.stream(line.split(" ", -1))
                .map(word ->
                        word.startsWith("@") ? temp.resolve(word.substring(1)).toString() : word)
                .toArray(String[]::new));
    }

    private static String succeed(String line) {
        CliHarness.Result result = run(line);
        assertEquals(ExitCode.DONE, result.exit(), line + ": " + result.err());
        return result.out();
    }

    private static void save(String name, String line) throws IOException {
        Files.writeString(temp.resolve(name), succeed(line));
    }

    private static void assertRefused(int exit, String message, String line) {
        CliHarness.Result result = run(line);
        assertEquals(exit, result.exit(), line + ": " + result.err());
        assertTrue(result.err().contains(message), result.err());
        assertEquals("", result.out());
    }

    @BeforeAll
    static void writeProofs() throws IOException {
        cli = new CliHarness(temp.resolve("data")).set("XDG_STATE_HOME", temp.toString());
        succeed("table create bills --policy versioned --proved");
        for (String record : List.of("a/1 x", "m/1 open", "m/1 paid", "m/2 open", "z/1 x")) {
            succeed("put -t bills " + record);
        }
        save("older", "checkpoint");
        save("key", "key");
        save("receipt", "receipt m/1 -t bills");
        save("growth", "prove-consistency --from @older");
        save("export", "export --proofs -");
        succeed("export --proofs @export.gz");
        succeed("evidence -t bills --prefix m/ --output @evidence");
        succeed("get m/1 -t bills --proof @get");
        succeed("history m/1 -t bills --proof @history");
        succeed("scan --prefix m/ -t bills --proof @list");
        succeed("scan -t bills --proof @all");
        assertEquals(ExitCode.NO, run("get m/3 -t bills --proof @absent").exit());
        CliHarness other = new CliHarness(temp.resolve("other"));
        other.run("put", "k", "v").done();
        other.run("checkpoint").done();
        Files.writeString(temp.resolve("stranger"), other.run("key").done());
        save("foreign", "-d @other checkpoint");
    }

    /** The operator goes back to a copy, with its private key, and writes another history. */
    @Test
    @Tag("gate")
    void aKeptCheckpointExposesARewrittenHistory() throws IOException {
        succeed("-d @true put a 1");
        save("first", "-d @true checkpoint");
        save("owner", "-d @true key");
        try (Stream<Path> files = Files.walk(temp.resolve("true"))) {
            for (Path file : files.toList()) {
                Files.copy(
                        file,
                        temp.resolve("copy").resolve(temp.resolve("true").relativize(file)),
                        StandardCopyOption.COPY_ATTRIBUTES);
            }
        }
        succeed("-d @true put b 120");
        save("closing", "-d @true checkpoint");
        Files.move(temp.resolve("true"), temp.resolve("hidden"));
        Files.move(temp.resolve("copy"), temp.resolve("true"));
        succeed("-d @true put b 910");
        save("false", "-d @true checkpoint");
        succeed("-d @true evidence -t default --output @same.html");
        save("same.json", "-d @true receipt b");
        succeed("-d @true put c 1");
        save("last", "-d @true checkpoint");
        succeed("-d @true evidence -t default --output @later.html");
        save("later.json", "-d @true receipt c");

        assertTrue(succeed("check @later.html --key @owner").contains("Not rewritten  open"));
        for (String type : List.of("html", "json")) {
            String same = "check @same." + type + " --key @owner --checkpoint ";
            String later = "check @later." + type + " --key @owner --checkpoint ";
            assertTrue(succeed(same + "@false").contains("History:   agrees with"));
            assertRefused(ExitCode.NO, "EVIDENCE OF TAMPERING", same + "@closing");
            assertRefused(ExitCode.NO, "another ledger", same + "@foreign");
            assertRefused(ExitCode.USAGE, "was not compared", later + "@closing");
            assertRefused(
                    ExitCode.NO, "does not lead", "-d @true prove-consistency --from @closing --to @later." + type);

            save("link", "-d @true prove-consistency --from @false --to @later." + type);
            assertTrue(succeed(later + "@false --consistency @link").contains("History:   agrees with"));
            assertRefused(ExitCode.NO, "does not lead", later + "@closing --consistency @link");
            assertRefused(ExitCode.USAGE, "was not compared", later + "@first --consistency @link");

            save("link", "-d @true prove-consistency --to @last --from @same." + type);
            assertTrue(succeed(same + "@last --consistency @link").contains("The file is older"));
        }
        assertRefused(ExitCode.USAGE, "needs --checkpoint", "check @same.html --key @owner --consistency @link");
    }

    @ParameterizedTest
    @CsvSource(
            quoteCharacter = '"',
            value = {
                "receipt,, The receipt is valid, --table bills",
                "older,, The checkpoint is valid, --checkpoint @older",
                "growth, --checkpoint @older, grew out of, --witnesses @key",
                "export,, The export is valid, --stamp-ca @key",
                "evidence,, ✓ bills, --prefix m/",
                "get,, Question: --table 'bills' --get 'm/1', --value @key",
                "history,, Question: --table 'bills' --history 'm/1', --witnesses @key",
                "list,, These are all 2 keys that begin with m, --checkpoint @older",
                "all,, These are all 4 keys in table bills, --stamp-ca @key",
                "absent, -t bills --get m/3, There is no key m/3, --value @key"
            })
    @Tag("gate")
    void recognisesEachKind(String file, @Nullable String question, String verdict, String foreign) throws IOException {
        String check = question == null ? "check" : "check " + question;
        String printed = succeed(check + " --key @key @" + file);
        assertTrue(
                printed.contains(verdict)
                        && printed.contains(file.equals("evidence") ? Verdict.LIMITS : "Not proved: "),
                printed);

        cli.input(("\uFEFF" + Files.readString(temp.resolve(file)).replace("\n", "\r\n")).getBytes(UTF_16LE));
        assertEquals(printed, succeed(check + " --key @key -"));

        assertRefused(ExitCode.NO, "✗", check + " --key @stranger @" + file);
        assertRefused(
                ExitCode.USAGE,
                foreign.split(" ", -1)[0] + " does not apply",
                check + " --key @key @" + file + " " + foreign);
    }

    /** Without a question a changed file may answer another one. Then the database must give the same answer to that. */
    @ParameterizedTest
    @ValueSource(strings = {"receipt", "get", "history", "list", "all"})
    @Tag("gate")
    void aGeneratedLieIsRefusedOrProvesOnlyTheTruth(String file) throws IOException {
        String honest = Files.readString(temp.resolve(file)).strip();
        List<String> others = new ArrayList<>();
        for (String other : List.of("receipt", "get", "history", "list", "all", "absent")) {
            others.add(Files.readString(temp.resolve(other)).strip());
        }
        List<BodyEdit> lies = new ArrayList<>(BodyEdit.of(honest, others));
        Collections.shuffle(lies, Seed.random());
        assertTrue(lies.size() > 50);
        for (BodyEdit lie : lies.subList(0, Math.min(lies.size(), Sample.size("blockdb.lies", 10, 40)))) {
            cli.input(lie.change().apply(honest));
            CliHarness.Result result = run("check - --key @key -o json");
            assertFalse(result.err().contains("internal error"), lie.name() + ": " + result.err());
            if (result.exit() == ExitCode.DONE) {
                Matcher asked = Pattern.compile("Question: --table 'bills' --(\\w+) '(.*)'")
                        .matcher(result.err());
                String read = asked.find()
                        ? asked.group(1).replace("prefix", "scan --prefix") + " " + asked.group(2)
                        : "get m/1";
                String truth = succeed(read + " -t bills -o json");
                assertEquals(fields("key", truth), fields("key", result.out()), lie.name());
                assertEquals(fields("sequence_number", truth), fields("sequence_number", result.out()), lie.name());
                assertTrue(fields("value", truth).containsAll(fields("value", result.out())), lie.name());
            }
        }
    }

    private static Set<JsonNode> fields(String name, String json) throws IOException {
        return new ObjectMapper()
                .readTree(json).findValues(name).stream()
                        .filter(value -> !value.isNull())
                        .collect(Collectors.toSet());
    }

    @Test
    void readsACompressedExport() {
        assertTrue(succeed("check @export.gz --key @key").contains("The export is valid"));
    }

    @Test
    void neverReplacesTheQuestionOfTheUser() {
        for (String question : List.of("-t bills", "--prefix m/", "-t bills --get a/1")) {
            assertRefused(ExitCode.NO, "not valid for this question", "check @list --key @key " + question);
        }
        assertRefused(ExitCode.USAGE, "Nothing is proved", "check @list --key @key --at-least 999");
    }

    @Test
    void asksForWhatTheFileDoesNotSay() {
        assertRefused(ExitCode.USAGE, "Nothing is proved", "check @absent --key @key");
        assertRefused(ExitCode.USAGE, "name the older checkpoint", "check @growth --key @key");
        assertRefused(ExitCode.USAGE, "one file at a time", "check @list @receipt --key @key");
    }

    @Test
    void aChangedValueIsFoundWithoutAQuestion() throws IOException {
        cli.input(Files.readString(temp.resolve("list")).replace("cGFpZA==", "b3dlZA=="));
        assertRefused(ExitCode.NO, "not the value that was written", "check - --key @key");
    }

    @Test
    void otherFilesAreNeitherProvedNorDisproved() {
        for (String text : List.of("", "a,b\n1,2\n", "{}", "<html>", "{\"state\":1", "{\"old_size\":1}", "\u001f")) {
            cli.input(text);
            assertRefused(ExitCode.COULD_NOT, "standard input cannot be read as", "check - --key @key");
        }
    }
}
