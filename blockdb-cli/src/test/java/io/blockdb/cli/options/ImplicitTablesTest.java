package io.blockdb.cli.options;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.blockdb.cli.Cli;
import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.cli.output.Streams;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Each command reports the tables that it creates implicitly, and no others. */
@Tag("gate")
final class ImplicitTablesTest {
    @TempDir
    private Path temp;

    private CliHarness cli;

    @BeforeEach
    void begin() {
        cli = new CliHarness(temp);
    }

    private static String note(String table) {
        return "Note: created table '" + table
                + "' implicitly: it is write-once, and the values written cannot be erased\n";
    }

    @Test
    void putNamesASimilarTable() {
        cli.run("table", "create", "patients", "--erasable").done();
        for (String name : List.of("patient", "PATIENTS")) {
            assertEquals(
                    note(name).strip() + " (did you mean 'patients'?)\n",
                    cli.run("put", "k", "v", "-t", name).err());
        }
        for (String name : List.of("patient", "patients", "default")) {
            assertEquals("", cli.run("put", "other", "v", "-t", name).err());
        }
    }

    @Test
    void aRejectedWriteCreatesNothing() {
        assertFalse(cli.run("put", "k", "v", "-t", "a", "--ttl", "1h").err().contains("created table"));
        assertEquals(note("a"), cli.run("put", "k", "v", "-t", "a").err());
    }

    @Test
    void filesReportEachTableOnce() {
        String rows = """
                {"key":"1","value":"v","table":"%s"}
                {"key":"2","value":"v"}
                {"key":"3","value":"v"}
                """;
        assertEquals(
                note("a") + note("b"),
                cli.input(rows.formatted("a")).run("batch", "-", "-t", "b").err());
        assertEquals(
                note("c") + note("d") + "Note: imported into tables 'c', 'd'\n",
                cli.input(rows.formatted("c"))
                        .run("import", "-", "-t", "d", "--batch-size=1")
                        .err()
                        .replaceFirst("Warning: the file names table 'c'.*\n", ""));
    }

    @Test
    void aTransactionReportsOnlyWhatItCommits() {
        String script = "begin\nput k v -t a\nrollback\nbegin\nput k v -t b\nput l v -t b\ncommit\nput k v -t a\n";
        assertEquals(note("b") + note("a"), cli.input(script).run("interactive").err());
        assertEquals(
                note("c"), cli.input("put k v -t c\n").run("tx", "run", "-").err());
    }

    @Test
    void aSessionAtATerminalAsksUntilTheTableExists() {
        ByteArrayOutputStream shown = new ByteArrayOutputStream();
        CliSession session = new CliSession(
                new Streams(
                        InputStream.nullInputStream(),
                        shown,
                        shown,
                        "012",
                        Map.of("BLOCKDB_DATA_DIR", temp.toString())),
                InstantSource.system());
        Queue<String> answers = new ArrayDeque<>(List.of("n", "y"));
        session.prompter((prompt, deadline) -> answers.remove());
        assertEquals(1, new Cli(session).run("put", "k", "declined", "-t", "a"));
        assertEquals(0, new Cli(session).run("put", "k", "accepted", "-t", "a"));
        assertEquals(0, new Cli(session).run("put", "l", "not asked", "-t", "a"));
        assertEquals(0, answers.size());
    }
}
