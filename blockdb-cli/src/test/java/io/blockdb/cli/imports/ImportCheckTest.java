package io.blockdb.cli.imports;

import static io.blockdb.cli.fixtures.CliHarness.assertSays;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.cli.fixtures.CliHarness.Result;
import io.blockdb.cli.fixtures.Site;
import java.io.IOException;
import java.nio.LongBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The check before an import: with {@code --check-first}, and at a terminal. */
@Tag("gate")
final class ImportCheckTest {
    private static final String GOOD = "id,n\n1,a\n2,b\n";
    private static final String BAD = GOOD + "1,c\n3,d\n";
    private static final String REPEATED =
            "line 4: Key '1' already exists in line 2 of the input, and table 't' is write-once:"
                    + " each row needs a unique key\n";
    private static final String NOTHING = "Note: nothing was written, because 1 line would fail";

    @TempDir
    private Path temp;

    private CliHarness cli;

    @BeforeEach
    void begin() {
        cli = new CliHarness(temp.resolve("data")).set("TERM", "dumb");
    }

    private Result load(String rows, String... options) throws IOException {
        List<String> words = new ArrayList<>(List.of("import", file("rows.csv", rows), "--key", "id", "-t", "t"));
        words.addAll(List.of(options));
        return cli.run(words.toArray(new String[0]));
    }

    private String file(String name, String content) throws IOException {
        return Files.writeString(temp.resolve(name), content).toString();
    }

    private long stored() {
        return cli.run("scan", "-t", "t", "-o", "jsonl").out().lines().count();
    }

    @Test
    void aBadFileLeavesNothing() throws IOException {
        load(BAD, "--check-first").failed(1, "Error: " + REPEATED + NOTHING);
        load(BAD, "--check-first", "--strict").failed(1, "Error: " + REPEATED + NOTHING);
        assertFalse(Files.exists(cli.directory()));
        load(GOOD, "--check-first").done();
        assertSays(0, "already imported completely", load(GOOD, "--check-first"));
        assertSays(1, NOTHING, load("id,n\n9,z\n2,other\n", "--check-first"));
        assertEquals(2, stored());
    }

    @Test
    void aResumedImportChecksOnlyTheRest() throws IOException {
        String rows = "id,n\na,1\nb,2\nTotal,3\n";
        assertSays(1, "2 rows written by this run remain in table 't'", load(rows, "--strict"));
        assertSays(1, NOTHING, load(rows, "--check-first"));
        assertSays(0, "failed 0", load(rows, "--check-first", "--skip-footer"));
        assertSays(0, "imported 1, already there 0", load(rows, "--check-first", "--skip-footer=0"));
    }

    @Test
    void spilledKeysLeaveNoFile() throws IOException {
        LongBuffer buffer = new SpillFiles(temp).allocate(1 << 20);
        int last = (1 << 17) - 1;
        assertEquals(0, buffer.get(last));
        assertEquals(7, buffer.put(last, 7).get(last));
        assertEquals(List.of(), List.of(temp.toFile().list()));
    }

    @Test
    void aPipeCannotBeCheckedFirst() {
        assertSays(2, "requires a regular file", cli.input(GOOD).run("import", "-", "--check-first"));
    }

    @Test
    void aScriptImportsAPartAndIsToldWhatRemains() throws IOException {
        cli.terminals("02").input("n\n");
        assertSays(1, "partial import: 3 rows written by this run remain in table 't'", load(BAD));
    }

    @Test
    void aTerminalAsksBeforeAPartialImport() throws IOException {
        cli.run("table", "create", "t").done();
        cli.terminals("012").input("\n");
        assertSays(1, REPEATED + "Warning: 3 lines would be written, and 1 would fail", load(BAD));
        assertSays(1, "2 lines would be written, and then the import would stop", load(BAD, "--strict"));
        cli.terminals("01");
        assertTrue(load(BAD).out().contains("Import anyway?"));
        cli.input("y\n");
        assertSays(1, NOTHING, load(BAD, "--check-first"));
        assertEquals(0, stored());
        assertSays(1, "imported 3,", load(BAD));
        cli.input("n\n");
        load("id,n\n7,x\n").done();
    }

    @Test
    void withoutAnAnswerTheImportContinues() throws IOException {
        AtomicLong seconds = new AtomicLong();
        cli.terminals("012").clock(() -> Instant.ofEpochSecond(seconds.addAndGet(30)));
        Result result = load(BAD);
        assertEquals(
                1, result.err().lines().filter("No answer: continuing."::equals).count(), result.err());
        assertEquals(3, stored());
    }

    @Test
    void aCommandThatWasTypedAheadIsNoAnswer() throws IOException {
        cli.terminals("012").input("blockdb-cli verify\n");
        assertSays(0, "No answer: continuing.", load(GOOD));
        assertEquals(2, stored());
    }

    @Test
    void aTerminalAsksBeforeATableIsCreated() throws IOException {
        cli.run("table", "create", "patients", "--erasable").done();
        String[] misspelt = {"import", file("people.csv", GOOD), "--key", "id", "-t", "patient"};
        cli.terminals("012").input("n\n");
        assertSays(1, "table 'patient' does not exist (did you mean 'patients'?)", cli.run(misspelt));
        String export = """
                {"type":"table","table":"declared","policy":"versioned"}
                {"key":"k","value":"v","table":"declared"}
                """;
        assertEquals(
                "Note: imported into table 'declared'\n",
                cli.run("import", file("export.jsonl", export)).err());
        assertSays(0, "created table 'patient'", cli.input("y\n").run(misspelt));
    }

    @Test
    void jsonWithoutAKeyGetsOneError() throws IOException {
        String path = file("events.jsonl", "{\"kind\":\"a\"}\n".repeat(30));
        for (Result result : List.of(cli.run("import", path, "--check-first"), cli.run("import", path))) {
            assertEquals(1, result.exit());
            assertEquals(
                    List.of(
                            "Error: line 1: unknown field 'kind'; unless the file is in export format, specify its key field with --key or --key-template"),
                    result.err()
                            .lines()
                            .filter(line -> line.startsWith("Error"))
                            .toList());
        }
        assertSays(
                1,
                "imported 1,",
                cli.input("{\"kind\":1}\n{\"key\":\"k\",\"value\":\"v\"}\n").run("import", "-"));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void throughAServer(int shards) throws Exception {
        try (Site site = new Site(temp.resolve("site"), shards)) {
            site.start(shards == 1 ? List.of("a") : List.of("a", "b"), Map.of());
            site.eventually("--url", site.url("a"), "table", "list");
            cli.unset("BLOCKDB_DATA_DIR").set("BLOCKDB_URL", site.url("a"));
            load(BAD, "--check-first").failed(1, "Error: " + REPEATED + NOTHING);
            assertSays(0, "created table 't'", load(GOOD, "--check-first"));
            assertSays(1, NOTHING, load("id,n\n9,z\n2,other\n", "--check-first"));
            assertEquals(2, stored());
        }
    }

    @Test
    void aWriterWhoMayNotRead() throws Exception {
        cli.run("table", "create", "v", "--policy", "versioned").done();
        cli.run("put", "k", "old", "-t", "v").done();
        cli.run("auth", "add-principal", "root", "--role", "admin").done();
        cli.run("auth", "add-principal", "app", "--role", "writer", "-t", "t").done();
        cli.run("auth", "grant", "app", "--role", "writer", "-t", "v").done();
        String token = cli.run("auth", "token", "create", "app").out().strip();
        try (Site site = new Site(temp, 1)) {
            site.start(List.of("data"), Map.of("auth.enabled", "true", "auth.require_auth_for_reads", "true"));
            cli.unset("BLOCKDB_DATA_DIR").set("BLOCKDB_URL", site.url("data")).set("BLOCKDB_TOKEN", token);
            assertSays(1, NOTHING, load(BAD, "--check-first"));
            assertSays(0, "created table 't'", load(GOOD, "--check-first"));
            assertSays(0, "Warning: not checked before the import", load("id,n\n9,z\n", "--check-first"));
            assertEquals("", cli.run("put", "10", "x", "-t", "t").err());

            String delete = "{\"type\":\"delete\",\"key\":\"k\",\"table\":\"v\"}\n";
            String forbidden = file("two.jsonl", delete + "{\"key\":\"k\",\"value\":\"v\",\"table\":\"other\"}\n");
            assertSays(
                    1,
                    "line 2: writing to table 'other' requires",
                    cli.run("import", forbidden, "--check-first", "--batch-size=1"));
            assertSays(0, "imported 1,", cli.run("import", file("one.jsonl", delete), "--check-first"));

            String export =
                    "{\"type\":\"table\",\"table\":\"old\",\"policy\":\"%s\"}\n{\"key\":\"e\",\"value\":\"v\",\"table\":\"old\"}\n";
            assertSays(
                    0,
                    "imported 1, already there 1",
                    cli.run(
                            "import",
                            file("same.jsonl", export.formatted("versioned")),
                            "--into",
                            "v",
                            "--check-first"));
            assertSays(
                    1,
                    "requires the role admin",
                    cli.run(
                            "import",
                            file("other.jsonl", export.formatted("write-once")),
                            "--into",
                            "v",
                            "--check-first"));
        }
    }
}
