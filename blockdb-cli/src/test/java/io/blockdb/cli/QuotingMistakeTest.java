package io.blockdb.cli;

import static io.blockdb.cli.fixtures.CliHarness.assertSays;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.blockdb.cli.fixtures.CliHarness;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class QuotingMistakeTest {
    private static List<String> warnings(String word) {
        return QuotingMistake.warnings(ShellWords.parse("put k " + word + " -t t"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{\"state\":\"open\"}",
                "[\"a\",1]",
                "{'a':1}",
                "{\"name\":\"O'Hara\"}",
                "C:\\temp",
                "\\\\host\\share"
            })
    void theAdvisedSpellingPreservesTheTypedWord(String typed) {
        String advised = warnings(typed).get(0).replaceFirst(".*, write ", "");

        assertEquals(List.of(typed), ShellWords.split(advised));
        assertEquals(List.of(), warnings(advised));
    }

    @ParameterizedTest
    @ValueSource(strings = {"'[\"O'Hara\",\"D'Arcy\"]'", "\"\\\\host\\share\"", "\"{\"name\": \"Ann Lee\"}\""})
    void theAdvisedSpellingPreservesWhatTheOuterQuotesEnclose(String typed) {
        String advised = warnings(typed).get(0).replaceFirst(".*, write ", "");

        assertEquals(List.of(typed.substring(1, typed.length() - 1)), ShellWords.split(advised));
        assertEquals(List.of(), warnings(advised));
    }

    @Test
    void jsonInDoubleQuotesIsAdvisedWithoutThem() {
        assertEquals(
                List.of(
                        "\"{\"a\":1}\" is read as {a:1}, as in a shell. To keep its quotes and backslashes, write '{\"a\":1}'"),
                warnings("\"{\"a\":1}\""));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "plain",
                "'{\"a\":1}'",
                "\"{\\\"a\\\":1}\"",
                "{\\\"a\\\":1}",
                "[1,2]",
                "a\\ b",
                "\"C:\\temp\"",
                "--where=\"a = 1\"",
                "it\\'s",
                "a\\\nb"
            })
    void deliberateQuotingGetsNoWarning(String typed) {
        assertEquals(List.of(), warnings(typed));
    }

    @Test
    @Tag("gate")
    void aScriptIsWarnedAndKeepsItsWrite(@TempDir Path temp) {
        CliHarness cli = new CliHarness(temp.resolve("data"));

        assertSays(
                0,
                "Warning: line 1: C:\\temp is read as C:temp",
                cli.input("put k C:\\temp\n").run("interactive"));
        assertEquals("C:temp", cli.run("get", "k").done().strip());
    }

    @Test
    @Tag("gate")
    void txRunAsksAtATerminalBeforeItBegins(@TempDir Path temp) throws IOException {
        CliHarness cli =
                new CliHarness(temp.resolve("data")).set("TERM", "dumb").terminals("012");
        String script = Files.writeString(temp.resolve("script"), "put a 1\nput b {\"n\":1}\n")
                .toString();

        assertSays(1, "line 2: {\"n\":1} is read as {n:1}", cli.input("n\n").run("tx", "run", script));
        assertFalse(Files.exists(cli.directory()));
        assertEquals(0, cli.input("y\n").run("tx", "run", script).exit());
    }
}
