package io.blockdb.cli.entries;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.cli.fixtures.CliHarness;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code find} on a directory. */
final class FindTest {
    private static final String[] COMMAND = {"find", "invoices"};

    @TempDir
    private Path temp;

    private CliHarness cli;

    @BeforeEach
    void begin() {
        cli = new CliHarness(temp.resolve("data"));
        StringBuilder lines = new StringBuilder();
        for (int i = 0; i < 30; i++) {
            lines.append("{\"key\":\"i%02d\",\"value\":\"{\\\"customer\\\":%d,\\\"total\\\":%d}\"}\n"
                    .formatted(i, i % 3, 10 * i));
        }
        cli.input(lines.toString()).run("batch", "-", "-t", "invoices").done();
    }

    private String[] arguments(String... more) {
        String[] all = new String[COMMAND.length + more.length];
        System.arraycopy(COMMAND, 0, all, 0, COMMAND.length);
        System.arraycopy(more, 0, all, COMMAND.length, more.length);
        return all;
    }

    private String keys(String... more) {
        return cli.run(arguments(more))
                .done()
                .replaceAll("\\{\"key\":\"([^\"]*)\".*", "$1")
                .replace('\n', ' ')
                .strip();
    }

    @Test
    void printsWhatScanPrints() {
        String found = cli.run(arguments("--where", "total = 70")).done();
        assertEquals(cli.run("scan", "-t", "invoices", "--prefix", "i07").done(), found);
        assertEquals("i28 i25 i22", keys("--where", "customer = 1", "--order", "total:desc", "--limit", "3"));
        assertEquals("i01 i04", keys("--where", "customer = 1 and total < 60", "--keys-only"));
        assertEquals("", keys("--where", "customer = 1", "--at", "0"));
        assertEquals(
                "10\n", cli.run(arguments("--where", "customer = 1", "--count")).done());
        assertEquals(
                "{\"table\":\"invoices\",\"count\":30}\n",
                cli.run(arguments("--count", "-o", "json")).done());
    }

    @Test
    void usesAnIndex() {
        cli.run("index", "create", "invoices", "by_customer", "--field", "customer", "--field", "total:desc")
                .done();
        assertEquals(
                "Index by_customer already exists\n",
                cli.run("index", "create", "invoices", "by_customer", "--field", "customer, total:desc")
                        .done());
        assertTrue(cli.run("index", "list").done().contains("\"fields\":\"customer, total:desc\""));
        cli.terminals("2");
        assertEquals(
                "Note: index by_customer was used, and 5 entries read\n",
                cli.run(arguments("--where", "customer = 1", "--order", "total:desc", "--limit", "3"))
                        .err());
        assertEquals(
                "Note: no index was used, and 30 entries read\n",
                cli.run(arguments()).err());
        assertEquals(
                "Note: index by_customer was used, and 10 entries read\n",
                cli.run(arguments("--where", "customer = 1", "--count")).err());
        cli.terminals("");
        assertEquals("i28 i25 i22", keys("--where", "customer = 1", "--order", "total:desc", "--limit", "3"));
        cli.run("index", "delete", "invoices", "by_customer").done();
        assertEquals("", cli.run("index", "list").done());
        cli.run("index", "delete", "invoices", "by_customer")
                .failed(1, "Error: table 'invoices' has no index 'by_customer'");
    }

    @Test
    void deletingAUniqueIndexWarnsAndAsksAtATerminal() {
        cli.run("table", "create", "users").done();
        cli.run("index", "create", "users", "by_email", "--field", "email", "--unique")
                .done();
        cli.terminals("012").input("n\n");
        assertEquals(1, cli.run("index", "delete", "users", "by_email").exit());
        cli.terminals("");
        assertTrue(cli.run("index", "list").done().contains("by_email"));
        assertTrue(cli.run("index", "delete", "users", "by_email").err().contains("cannot get a unique index again"));
        assertFalse(cli.run("index", "list").done().contains("by_email"));
    }

    private void importBank() {
        cli.input("id,day,amount\n1,2026-03-31,900.10\n2,2026-03-01,\"12,400.00\"\n3,2026-04-01,0.20\n4,,0.0000001\n")
                .run("import", "-", "--format", "csv", "--key", "id", "-t", "bank")
                .done();
    }

    private String warnings(String where) {
        return cli.run("find", "bank", "--where", where, "--limit", "1").err();
    }

    @Test
    @Tag("gate")
    void warnsOfWhatItCannotReadAlsoWithAnIndex() {
        importBank();
        String odd =
                "Warning: amount:number has an incompatible type or format in 1 entry; for example, key '2' has the value \"12,400.00\"; store numbers like 12400.50 (for CSV, 'import --type COLUMN=number' converts them)\n";
        assertEquals(odd, warnings("amount:number > 0"));
        assertEquals(
                "Warning: amount has an incompatible type or format in 4 entries; for example, key '1' has the value \"900.10\"; amount:number parses strings as numbers\n",
                warnings("amount > 100"));
        assertEquals("Warning: no entry has the field amout (did you mean amount?)\n", warnings("amout > 100"));
        cli.run("index", "create", "bank", "by_amount", "--field", "amount:number")
                .done();
        assertEquals(odd, warnings("amount:number > 100"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            "2026-03-01T12:34:56+0000" | at:time:desc | at:timestamp
            "Sun Mar  1 12:34:56 2026" | at:epoch_s   | at:timestamp
            1772368496                 | at:timestamp | at:epoch_s
            1772368496000              | at:epoch_s   | at:epoch_ms
            "1772368496000000"         | at:time      | at:epoch_us
            1772368496000000000        | at:time      | at:epoch_ns
            """)
    void advisesAConversionThatReadsTheTime(String value, String tried, String advised) {
        cli.input("{\"id\":\"1\",\"at\":" + value + "}\n")
                .run("import", "-", "--key", "id", "-t", "log")
                .done();
        String warning = cli.run("find", "log", "--order", tried).err();
        assertTrue(warning.endsWith("; use " + advised + ", which reads it as 2026-03-01T12:34:56Z\n"), warning);
        assertEquals(
                "1\n",
                cli.run("find", "log", "--where", advised + " = 2026-03-01T12:34:56Z", "--count")
                        .done());

        warning = cli.run("find", "log", "--group-by", "at:month").err();
        assertTrue(warning.contains("; use " + advised + ":month, "), warning);
        assertEquals(
                advised + ":month,count\n2026-03,1\n",
                cli.run("find", "log", "--group-by", advised + ":month", "-o", "csv")
                        .done());
    }

    @Test
    void advisesAnImportOfCsvForAnAmbiguousDate() {
        String csv = "id,day\n1,25/03/2026\n";
        cli.input(csv)
                .run("import", "-", "--format", "csv", "--key", "id", "-t", "bank")
                .done();
        String warning = warnings("day:timestamp = 2026-03-25");
        assertTrue(warning.endsWith("(for CSV, 'import --type COLUMN=date' converts them)\n"), warning);
        cli.input(csv)
                .run("import", "-", "--format", "csv", "--key", "id", "-t", "typed", "--type", "day=date")
                .done();
        assertEquals(
                "1\n",
                cli.run("find", "typed", "--where", "day:time = 2026-03-25", "--count")
                        .done());
    }

    @Test
    void printsGroupsAndChosenFields() {
        importBank();
        assertEquals(
                "day:month,sum(amount:number),count\n2026-03,900.10,2\n2026-04,0.20,1\n,0.0000001,1\n",
                cli.run("find", "bank", "--group-by", "day:month", "--sum", "amount:number", "-o", "csv")
                        .out());
        assertEquals(
                "{\"min(total)\":0,\"max(total)\":290,\"count\":30}\n",
                cli.run(arguments("--min", "total", "--max", "total")).done());
        assertEquals(
                "key,encoding,total\ni07,text,70\n",
                cli.run(arguments("--where", "total = 70", "--fields", "total", "-o", "csv"))
                        .done());
        assertTrue(cli.run(arguments("--sum", "total", "--order", "total"))
                .err()
                .contains("cannot be combined with --order"));
    }

    @Test
    void aUniqueIndexRefusesASecondKey() {
        cli.run("index", "create", "default", "by_n", "--field", "n", "--unique")
                .done();
        assertTrue(cli.run("index", "list").done().contains("\"unique\":true"));
        cli.run("put", "a", "{\"n\":1}").done();
        assertTrue(cli.run("put", "b", "{\"n\":1}").err().contains("unique index 'by_n' of table 'default' forbids"));
    }

    @Test
    void aSumOfSeveralCurrenciesWarns() {
        cli.run("put", "--table", "paid", "1", "{\"n\":1,\"Währung\":\"EUR\"}");
        cli.run("put", "--table", "paid", "2", "{\"n\":2,\"Währung\":\"USD\"}");
        assertEquals(
                "Warning: a sum mixes currencies, because Währung has values such as EUR, USD; add that field to --group-by\n",
                cli.run("find", "paid", "--sum", "n").err());
        assertEquals(
                "",
                cli.run("find", "paid", "--sum", "n", "--group-by", "Währung").err());
    }

    @Test
    void refusesWhatItCannotRead() {
        cli.run(arguments("--where", "customer"))
                .failed(
                        2,
                        "Error: 'customer': expected =, !=, <, <=, >, >=, 'in', 'contains', 'starts with' or 'is empty' at character 9, found the end");
        cli.run(arguments("--scan-limit", "5", "--count"))
                .failed(
                        2,
                        "Error: the search stopped at its limit of 5 entries of table invoices: search for less, or"
                                + " raise the limit (--scan-limit)");
        cli.run(arguments("--count", "--order", "total"))
                .failed(2, "Error: --count counts every record: it takes no --limit, --order or --keys-only");
        assertTrue(cli.run("find", "invoice").err().contains("did you mean 'invoices'?"));
    }
}
