package io.blockdb.cli.imports;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.cli.fixtures.CliHarness.Result;
import io.blockdb.testing.Sample;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A dry run shows what the import does, and changes nothing. */
@Tag("gate")
final class ImportDryRunTest {
    @TempDir
    private Path temp;

    private CliHarness cli;

    @BeforeEach
    void begin() {
        cli = new CliHarness(temp.resolve("data"));
    }

    private String file(String name, String content) throws IOException {
        return Files.writeString(temp.resolve(name), content).toString();
    }

    private Result run(String file, String options) {
        List<String> words = new ArrayList<>(List.of("import", file));
        words.addAll(List.of(options.split(" ", -1)));
        return cli.run(words.toArray(new String[0]));
    }

    @Test
    void showsHowAFileIsReadAndCreatesNothing() throws IOException {
        Path file = Files.writeString(temp.resolve("bank.csv"), """
                Account;0815

                id;booked;text;amount
                1;02.03.2026;Rent;-1.200,00
                ;;;
                2;30.02.2026;Gas;-80,00
                1;04.03.2026;Rent;-1,00
                id;booked;text;amount
                3;05.03.2026;A;1
                4;05.03.2026;B;2
                5;05.03.2026;C;3
                6;05.03.2026;D;4
                7;05.03.2026;not shown;5
                8;06.03.2026;Bäcker;
                Total;;;-1.266,00
                """, Charset.forName("windows-1252"));
        Result result = run(
                file.toString(),
                "--key id -t bank --encoding windows-1252 --type amount=number --type booked=date --decimal-comma"
                        + " --date-format dd.MM.yyyy --skip-footer --dry-run");
        assertEquals("""
                Format:     csv
                Encoding:   windows-1252
                Separator:  a semicolon
                Header:     line 3
                Columns:    id, booked (date), text, amount (number)

                line 1: skip: 'Account;0815' is above the table
                line 4: put: 1 in table bank = {"id":"1","booked":"2026-03-02","text":"Rent","amount":-1200.00}
                line 5: skip: all its cells are empty
                line 6: fail: column 'booked': expected a date, found '30.02.2026', which does not exist
                line 7: fail: Key '1' already exists in line 4 of the input, and table 'bank' is write-once: each row needs a unique key
                line 8: skip: it repeats the header
                line 9: put: 3 in table bank = {"id":"3","booked":"2026-03-05","text":"A","amount":1}
                line 10: put: 4 in table bank = {"id":"4","booked":"2026-03-05","text":"B","amount":2}
                line 11: put: 5 in table bank = {"id":"5","booked":"2026-03-05","text":"C","amount":3}
                line 12: put: 6 in table bank = {"id":"6","booked":"2026-03-05","text":"D","amount":4}
                line 14: put: 8 in table bank = {"id":"8","booked":"2026-03-06","text":"Bäcker","amount":null}
                line 15: skip: 'Total;;;-1.266,00' is a total or a footer

                Dry run, nothing was written. The import would read 9 lines: imported 7, already there 0, failed 2
                """, result.out());
        assertEquals("", result.err());
        assertEquals(1, result.exit());
        assertFalse(Files.exists(cli.directory()));
    }

    @Test
    void listsEveryFailureAlsoFromAPipe() {
        Result result = cli.input("id,name\n" + "1\n".repeat(50) + "2,x\n")
                .run("import", "-", "--format=csv", "--key=id", "--dry-run");
        assertEquals(
                50,
                result.out().lines().filter(line -> line.contains(": fail: ")).count());
    }

    @Test
    void asJson() throws IOException {
        String file = file("rows.csv", "id,n\n1,5\n2,x\n");
        assertEquals(
                """
                {"dry_run":true,"format":"csv","encoding":"UTF-8","separator":",","header_line":1,\
                "columns":{"id":"text","n":"number"},"rows":[\
                {"line":2,"action":"put","table":"default","key":"1","value":"5","encoding":"text"},\
                {"line":3,"action":"fail","reason":"column 'n': expected a number such as 1,234.50, found 'x'"}],\
                "lines":2,"imported":1,"existing":0,"failed":1,"expired":0,"tables":["default"],"stopped_at_line":0,"not_checked":[]}
                """,
                run(file, "--key id --value n --type n=number --dry-run -o json")
                        .out());
    }

    @Test
    void knowsTheRuleOfATableAndWhetherTheTableMustExist() throws IOException {
        String options = "--key id --type n=number -t ruled";
        run(file("old.csv", "id,n,c\n1,-1,A\n2,1,A\n"), options);
        cli.run("table", "alter", "ruled", "--require", "n >= 0 and c = 'A'").done();
        String file = file("rows.csv", "id,n,c\n1,-1,A\n2,-1,A\n3,1,B\n4,1,A\n5,,A\n6,1,B\n");
        String said = predicted(file, options).out();
        assertEquals("3 (c = 'A') 5 (n >= 0) 6 (c = 'A')", failedParts(said));
        assertTrue(said.contains("imported 1, already there 1, failed 4"), said);

        assertEquals(0, cli.run("table", "implicit", "off").exit());
        assertTrue(predicted(file, "--key id -t ruled").out().contains("failed 6"));
        assertTrue(predicted(file, "--key id -t typo").out().contains("'typo' was not created"));
    }

    /** The keys of the rows that fail a rule, each with the part that it fails. */
    private static String failedParts(String report) {
        return Pattern.compile("line (\\d+): fail: table '\\w+' requires (.*), which")
                .matcher(report)
                .results()
                .map(found -> (Integer.parseInt(found.group(1)) - 1) + " (" + found.group(2) + ")")
                .sorted()
                .collect(Collectors.joining(" "));
    }

    @Test
    void knowsWhereAnImportStopsAndContinues() throws IOException {
        String file = file("rows.csv", "id,name\n1,Ann\n2,Bob\n3\n1,Ann\n4,Dan\n");
        String options = "--key id --batch-size 2";
        Result strict = run(file, options + " --strict --dry-run");
        assertEquals(1, strict.exit());
        assertTrue(strict.out().endsWith("stop at line 4: imported 2, already there 0, failed 0\n"), strict.out());
        run(file, options + " --strict");
        Result rest = predicted(file, options);
        assertTrue(rest.err().startsWith("Note: this file was already imported up to line 3"), rest.err());
        assertTrue(rest.out().endsWith("read 3 lines: imported 1, already there 0, failed 2\n"), rest.out());
        predicted(file, options);
        predicted(file, options + " --restart");
    }

    @Test
    void predictsWhatTheEngineDecides() throws IOException {
        cli.run("table", "create", "erasable", "--erasable").done();
        cli.run("put", "k0", "secret", "-t", "erasable").done();
        String sequence = cli.run("get", "k0", "-t", "erasable", "-o", "json")
                .done()
                .replaceAll("(?s).*\"sequence_number\":(\\d+).*", "$1");
        cli.run("erase", "k0", "-t", "erasable", "--sequence", sequence, "--reason", "asked", "-o", "json")
                .done();
        cli.run("table", "create", "versioned", "--policy", "versioned").done();
        cli.run("table", "create", "unique", "--policy", "versioned").done();
        cli.run("index", "create", "unique", "by_n", "--field", "n", "--unique").done();
        Random random = Seed.random();
        for (int round = 0; round < Sample.size(8, 30); round++) {
            List<String> tables = List.of("default", "erasable", "versioned", "unique", "unique", "new" + round);
            StringBuilder lines = new StringBuilder();
            for (int i = 0; i < 80; i++) {
                lines.append(line(random, tables.get(random.nextInt(tables.size())), 4 + round));
            }
            predicted(
                    file("round" + round + ".jsonl", lines.toString()),
                    "--batch-size " + (1 + random.nextInt(12)) + " --unchanged "
                            + (random.nextBoolean() ? "skip" : "write"));
        }
    }

    private static String line(Random random, String table, int keys) {
        String start = "{\"table\":\"" + table + "\",";
        String key = "\"key\":\"k" + random.nextInt(keys) + "\"";
        String put = start + key + ",\"value\":\"{\\\"n\\\":" + random.nextInt(4) + "}\"";
        return switch (random.nextInt(14)) {
            case 0 ->
                start + "\"type\":\"table\",\"policy\":\"" + (random.nextBoolean() ? "versioned" : "write-once")
                        + "\"}\n";
            case 1, 2 -> start + "\"type\":\"delete\"," + key + "}\n";
            case 3 -> put + ",\"expires_at\":" + (random.nextBoolean() ? 1 : 4102444800000000L) + "}\n";
            default -> put + "}\n";
        };
    }

    /** Runs the dry run and then the import, and compares them. Returns the dry run. */
    private Result predicted(String file, String options) throws IOException {
        Map<String, String> before = cli.fingerprint();
        Result dry = run(file, options + " --dry-run");
        assertEquals(before, cli.fingerprint());
        Result real = run(file, options);
        String summary = "(?s).*: (imported \\d.*)";
        assertEquals(
                real.out().replaceAll(summary, "$1"),
                dry.out().replaceAll(summary, "$1"),
                dry.out() + dry.err() + real.err());
        assertEquals(real.exit(), dry.exit());
        for (String error : real.err()
                .lines()
                .filter(line -> line.startsWith("Error: line"))
                .toList()) {
            // Only the engine knows the sequence of the other entry in a unique index.
            String expected = error.replaceFirst("Error: (line \\d+): ", "\n$1: fail: ")
                    .replaceFirst("as the entry with.*|as key .*", "");
            assertTrue(dry.out().contains(expected), error + "\n" + dry.out());
        }
        return dry;
    }
}
