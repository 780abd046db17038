package io.blockdb.cli.imports;

import static io.blockdb.cli.fixtures.CliHarness.assertSays;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.cli.fixtures.CliHarness.Result;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Imports in which no line fails, but which write something that the user did not intend. */
@Tag("gate")
final class ImportMistakesTest {
    private static final String OVERRIDDEN = "the file names table 'orders', so its rows go there, not to 'monday'";
    private static final String REPEATED = "2 rows have the key of an earlier row (line 3 repeats line 2)";

    @TempDir
    private Path temp;

    private CliHarness cli;

    @BeforeEach
    void createOrders() {
        cli = new CliHarness(temp.resolve("data")).set("TERM", "dumb");
        cli.run("table", "create", "orders", "--policy", "versioned").done();
        cli.run("put", "o1", "open", "-t", "orders").done();
    }

    /** Exports the table, and then changes its record. */
    private String outdatedExport(String extension) {
        String file = temp.resolve("orders." + extension).toString();
        assertEquals(
                0,
                cli.run("export", "-t", "orders", "--format", extension, "--output", file)
                        .exit());
        cli.run("put", "o1", "shipped", "-t", "orders").done();
        return file;
    }

    private String journal() throws IOException {
        return Files.writeString(temp.resolve("journal.csv"), "voucher,line\n7,1\n7,2\n8,1\n8,2\n")
                .toString();
    }

    private String order(String table) {
        return cli.run("get", "o1", "-t", table).done().strip();
    }

    @Test
    void aScriptIsWarnedOnceOfAnOverriddenTableAndKeepsItsWrites() {
        Result result = cli.run("import", outdatedExport("jsonl"), "-t", "monday", "--check-first");

        assertEquals(
                "Warning: " + OVERRIDDEN
                        + ". To import them into 'monday', use --into instead of --table\nNote: imported into table 'orders'\n",
                result.err());
        assertEquals(0, result.exit());
        assertEquals("open", order("orders"));
    }

    @Test
    void aPipeAndADryRunAreWarnedOfAnOverriddenTable() throws IOException {
        String export = outdatedExport("jsonl");

        assertSays(0, OVERRIDDEN, cli.run("import", export, "-t", "monday", "--dry-run"));
        assertSays(0, OVERRIDDEN, cli.input(Files.readString(Path.of(export))).run("import", "-", "-t", "monday"));
    }

    @Test
    void anOverriddenTableCanBeDeclinedOrStopped() {
        String export = outdatedExport("jsonl");

        assertSays(1, OVERRIDDEN, cli.run("import", export, "-t", "monday", "--stop-on-warning"));
        assertSays(1, OVERRIDDEN, cli.terminals("012").input("n\n").run("import", export, "-t", "monday"));
        assertEquals("shipped", order("orders"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"jsonl", "csv", "tsv"})
    void intoCopiesATableWithItsPolicy(String extension) {
        Result result =
                cli.run("import", outdatedExport(extension), "--into", "monday", "--stop-on-warning", "-o", "json");

        assertTrue(result.done().contains("\"tables\":[\"monday\"]"), result.out());
        assertEquals("shipped", order("orders"));
        assertEquals("open", order("monday"));
        cli.run("put", "o1", "cancelled", "-t", "monday").done();
    }

    @Test
    void intoDoesNotResumeAnImportWhoseTableWasOverridden() {
        String export = outdatedExport("jsonl");
        assertSays(0, OVERRIDDEN, cli.run("import", export, "-t", "monday"));

        cli.run("import", export, "--into", "monday").done();

        assertEquals("open", order("monday"));
    }

    @Test
    void intoRejectsAFileWithTwoTablesBeforeAnyWrite() {
        cli.run("put", "o1", "other", "-t", "returns").done();
        String export = temp.resolve("all.jsonl").toString();
        assertEquals(0, cli.run("export", "--output", export).exit());

        assertSays(2, "--into needs a file with one table", cli.run("import", export, "--into", "monday"));
        assertFalse(cli.run("table", "list").done().contains("monday"));
    }

    @Test
    void aKeyThatRepeatsInAVersionedTableCanBeDeclinedOrStopped() throws IOException {
        assertSays(1, REPEATED, cli.run("import", journal(), "--key", "voucher", "-t", "orders", "--stop-on-warning"));
        assertSays(
                1,
                REPEATED,
                cli.terminals("012").input("n\n").run("import", journal(), "--key", "voucher", "-t", "orders"));
        assertEquals(1, cli.run("get", "7", "-t", "orders").exit());

        cli.run("import", journal(), "--key-template", "{voucher}/{line}", "-t", "orders", "--stop-on-warning")
                .done();
    }

    @Test
    void checkFirstWarnsOfARepeatedKeyAndKeepsItsWrites() throws IOException {
        assertSays(0, REPEATED, cli.run("import", journal(), "--key", "voucher", "-t", "orders", "--check-first"));
        assertEquals(0, cli.run("get", "7", "-t", "orders").exit());
    }

    @Test
    void stopOnWarningCreatesNoTableImplicitly() throws IOException {
        assertSays(
                1,
                "table 'order' does not exist (did you mean 'orders'?)",
                cli.run("import", journal(), "--key-template", "{#line}", "-t", "order", "--stop-on-warning"));
    }
}
