package io.blockdb.cli.imports;

import static io.blockdb.cli.fixtures.CliHarness.partialImport;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.cli.fixtures.CliHarness;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.GZIPOutputStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Files as people, spreadsheets, banks and other programs save them are read correctly, or refused as a whole. */
final class SavedFilesTest {
    private static final Charset WINDOWS = Charset.forName("windows-1252");

    private static final String NOT_UTF8 =
            " is not UTF-8 (found 0xeb): name its encoding with --encoding, and check the"
                    + " result with --dry-run. The text there is 'Zoë' in windows-1252 and windows-1250, 'Zoл' in windows-1251,"
                    + " 'ZoÎ' in x-MacRoman, 'ZoÙ' in IBM850";

    @TempDir
    private Path temp;

    private int databases;

    private CliHarness imported;

    private CliHarness.Result run(String name, byte[] content, String... options) throws IOException {
        Path file = Files.write(temp.resolve(name), content);
        String[] arguments = new String[options.length + 2];
        arguments[0] = "import";
        arguments[1] = file.toString();
        System.arraycopy(options, 0, arguments, 2, options.length);
        imported = new CliHarness(temp.resolve("data" + databases++));
        return imported.run(arguments);
    }

    /** Asserts which keys and values a file contains, one per line. */
    private void reads(String expected, String name, byte[] content, String... options) throws IOException {
        CliHarness.Result result = run(name, content, options);
        assertEquals("", result.otherMessages());
        assertEquals(0, result.exit());
        assertEquals(expected, imported.run("scan", "-o", "raw").done());
    }

    private void reads(String expected, String name, String content, String... options) throws IOException {
        reads(expected, name, content.getBytes(StandardCharsets.UTF_8), options);
    }

    /** Asserts the message, and that nothing is written. */
    private void refuses(String message, String name, byte[] content, String... options) throws IOException {
        run(name, content, options).failed(2, "Error: " + temp.resolve(name) + ": " + message);
        assertFalse(Files.exists(imported.directory()));
    }

    private void refuses(String message, String name, String content, String... options) throws IOException {
        refuses(message, name, content.getBytes(StandardCharsets.UTF_8), options);
    }

    @Test
    void cellsOfTabSeparatedTextAreAsTyped() throws IOException {
        reads(
                "1\t{\"id\":\"1\",\"path\":\"C:\\\\temp\\\\new\"}\n2\t{\"id\":\"2\",\"path\":\"say \\\"a\\tb\\\"\\n\"}\n",
                "excel.tsv",
                "id\tpath\r\n1\tC:\\temp\\new\r\n2\t\"say \"\"a\tb\"\"\n\"\r\n",
                "--key",
                "id");
    }

    @Test
    void escapesOfDatabasesAreReadOnRequest() throws IOException {
        reads(
                "1\t{\"id\":\"1\",\"text\":\"a\\nb\\tc\\\\d\\r\\\"\"}\n2\t{\"id\":\"2\",\"text\":\"\"}\n",
                "mysql.tsv",
                "id\ttext\n1\ta\\nb\\tc\\\\d\r\"\n2\t\\N\n",
                "--key",
                "id",
                "--escapes");
    }

    @Test
    void exportSavedByAnotherProgramIsRefused() throws IOException {
        String export = "type\ttable\tkey\tvalue\tencoding\texpires_at\nput\tdefault\tk\t\"a\\tb\"\ttext\t\n";
        reads("k\t\"a\tb\"\n", "export.tsv", export);
        refuses(
                "line 2: another program saved this export and may have put the cell in quotes; --escapes treats"
                        + " quotes as part of the cell, and an export as CSV avoids this problem",
                "saved.tsv",
                export.replace("\n", "\r\n"));
        reads("k\t\"a\tb\"\n", "saved.tsv", export.replace("\n", "\r\n"), "--escapes");
        reads("k\ta;b\n", "german.csv", "type;table;key;value;encoding;expires_at\r\nput;default;k;\"a;b\";text;\r\n");
    }

    @Test
    void everyKindOfLineEnd() throws IOException {
        String expected = "1\tAnn\n2\ttwo\nlines\n3\tCid\n";
        for (String lineEnd : new String[] {"\n", "\r\n", "\r"}) {
            String rows = "id,name\n1,Ann\n2,\"two\nlines\"\n3,Cid".replace("\n", lineEnd);
            reads(expected.replace("two\n", "two" + lineEnd), "rows.csv", rows, "--key", "id", "--value", "name");
            String lines = "{\"id\":1,\"n\":\"a\"}\n\n{\"id\":2,\"n\":\"b\"}".replace("\n", lineEnd);
            reads("1\ta\n2\tb\n", "rows.jsonl", lines, "--key", "id", "--value", "n");
        }
        reads(
                "1\tAnn\n2\tBob\n3\tCid\n",
                "mixed.csv",
                "id,name\r\n1,Ann\n2,Bob\r3,Cid\r\r\n",
                "--key",
                "id",
                "--value",
                "name");
    }

    @Test
    void carriageReturnInACellDoesNotEndTheRow() throws IOException {
        CliHarness.Result result = run(
                "rows.csv",
                "id,name\n1,A\rnn\n2,Bob\n".getBytes(StandardCharsets.UTF_8),
                "--key",
                "id",
                "--value",
                "name");
        assertEquals(
                "Error: line 2: column 4: found a carriage return without a complete row after it; a cell with a carriage return needs"
                        + " quotes\n" + partialImport(1, "default"),
                result.err());
        assertEquals(1, result.exit());
        assertEquals("2\tBob\n", imported.run("scan", "-o", "raw").done());
    }

    @Test
    @Tag("gate")
    void separatorsAreRecognizedOrNamed() throws IOException {
        for (String separator : new String[] {",", ";", "|", "\t"}) {
            String rows = "id,name\n1,\"a, b; c | d\"\n"
                    .replace("id,name", "id" + separator + "name")
                    .replace("1,", "1" + separator);
            reads("1\ta, b; c | d\n", "rows.csv", rows, "--key", "id", "--value", "name");
            reads("1\ta, b; c | d\n", "rows.csv", "sep=" + separator + "\r\n" + rows, "--key", "id", "--value", "name");
        }
        reads("1\tAnn\n", "rows.csv", "id^name\n1^Ann\n", "--key", "id", "--value", "name", "--separator", "^");
        reads("1\tAnn\n", "rows.txt", "id\tname\n1\tAnn\n", "--key", "id", "--value", "name", "--separator", "tab");
        reads(
                "1\tBasel, CH\n",
                "rows.csv",
                "id, name, city\n1, Ann, \"Basel, CH\"\n",
                "--key",
                "id",
                "--value",
                "city");
        refuses(
                "the key: there is no column 'id'; the whole header is one column, 'id^name': set the character between"
                        + " columns with --separator",
                "rows.csv",
                "id^name\n1^Ann\n",
                "--key",
                "id");
    }

    @Test
    void encodings() throws IOException {
        String rows = "id,name\n1,Zoë €\n";
        byte[] windows = rows.getBytes(WINDOWS);
        reads("1\tZoë €\n", "rows.csv", "\ufeff" + rows, "--key", "id", "--value", "name");
        for (Charset charset : new Charset[] {StandardCharsets.UTF_16LE, StandardCharsets.UTF_16BE}) {
            reads("1\tZoë €\n", "rows.csv", ("\ufeff" + rows).getBytes(charset), "--key", "id", "--value", "name");
            reads("1\tZoë €\n", "rows.csv", rows.getBytes(charset), "--key", "id", "--value", "name");
        }
        reads("1\tZoë €\n", "rows.csv", windows, "--key", "id", "--value", "name", "--encoding", "windows-1252");
        String message = "line 2" + NOT_UTF8 + "; nothing was written";
        refuses(message, "rows.csv", windows, "--key", "id");
        refuses(message, "rows.jsonl", "{\"id\":1}\n{\"id\":\"Zoë\"}\n".getBytes(WINDOWS), "--key", "id");
        refuses(
                "the file begins with the byte-order mark of UTF-8: leave out --encoding windows-1252",
                "rows.csv",
                "\ufeff" + rows,
                "--key",
                "id",
                "--encoding",
                "windows-1252");
        refuses(
                "the text is UTF-8: leave out --encoding windows-1252",
                "rows.csv",
                rows,
                "--key",
                "id",
                "--encoding",
                "windows-1252");
        reads("1\ta\0b\n", "nul.csv", "id,name\n1,a\0b\n", "--key", "id", "--value", "name");
    }

    @Test
    @Tag("gate")
    void aWrongEncodingLateInALargeFileIsFoundBeforeAnythingIsWritten() throws IOException {
        StringBuilder rows = new StringBuilder("id,name\n");
        for (int i = 0; rows.length() < 1_200_000; i++) {
            rows.append(i).append(",name\n");
        }
        long lines = rows.chars().filter(c -> c == '\n').count();
        byte[] content = rows.append("last,Zoë\n").toString().getBytes(WINDOWS);
        refuses("line " + (lines + 1) + NOT_UTF8 + "; nothing was written", "large.csv", content, "--key", "id");

        // A pipe cannot be read twice. The lines before the error are written, and the rest is not read.
        CliHarness piped = new CliHarness(temp.resolve("piped"));
        CliHarness.Result result = piped.input(content).run("import", "-", "--format", "csv", "--key", "id");
        assertEquals(3, result.exit());
        assertTrue(result.err().contains("Error: line " + (lines + 1) + " is not UTF-8 (found 0xeb): "), result.err());
        assertEquals(lines - 1, piped.run("scan", "-o", "raw").done().lines().count());
        CliHarness small = new CliHarness(temp.resolve("small"));
        small.input("id\n1\nZoë\n".getBytes(WINDOWS))
                .run("import", "-", "--format", "csv", "--key", "id")
                .failed(2, "Error: standard input: line 3" + NOT_UTF8 + "; nothing was written");
        assertFalse(Files.exists(small.directory()));
    }

    @Test
    void headerIsTheRowWithTheNamedColumns() throws IOException {
        reads(
                "1\tRent\n",
                "title.csv",
                "Statement 2025,,\nid,text,amount\n1,Rent,900\n",
                "--key",
                "id",
                "--value",
                "text");
        reads(
                "12\tsh\n",
                "ps.csv",
                "#TYPE System.Process\r\n\"Name\",\"Id\"\r\n\"sh\",\"12\"\r\n",
                "--key",
                "Id",
                "--value",
                "Name");
        String bank = "Konto;0815\nVon;01.01.2025\nBis;31.01.2025\n\nKonto;Name;Betrag\n7;Jörg;-4,50\n8;Ann;2.500,00\n";
        reads("7\t-4,50\n8\t2.500,00\n", "bank.csv", bank, "--key", "Konto", "--value", "Betrag");
        reads(
                "Jörg\t7\nAnn\t8\n".lines().sorted().reduce("", (all, line) -> all + line + "\n"),
                "bank.csv",
                bank,
                "--key",
                "Name",
                "--value",
                "Konto",
                "--header-line",
                "5");
        refuses(
                "line 1 and line 2 can both be the header: name the right one with --header-line",
                "both.csv",
                "id,2025\nid,text,amount\n1,Rent,900\n2,Gas\n",
                "--key",
                "id");
    }

    @Test
    void filesWithoutAHeader() throws IOException {
        reads(
                "1\t900,50\n",
                "rows.csv",
                "1;Rent;900,50\n",
                "--columns",
                "id,text,amount",
                "--key",
                "id",
                "--value",
                "amount");
        refuses(
                "the columns can be separated by a comma or by a semicolon: name the right one with --separator",
                "rows.csv",
                "1;900,50\n",
                "--columns",
                "id,amount",
                "--key",
                "id");
        refuses(
                "the key: there is no column 'id'; the columns are 1, Rent, 900. If the file has no header, --columns"
                        + " names them",
                "rows.csv",
                "1,Rent,900\n",
                "--key",
                "id");
        refuses(
                "line 1 already has these names: leave out --columns",
                "rows.csv",
                "id,a\n1,2\n",
                "--columns",
                "id,a",
                "--key",
                "id");
        refuses(
                "--columns names 3 columns, but line 1 has 2 (set the character between them with --separator)",
                "rows.csv",
                "1,2\n",
                "--columns",
                "id,a,b",
                "--key",
                "id");
    }

    @Test
    void columnsWithoutANameAndNamesThatAreRepeated() throws IOException {
        reads("1\t{\"id\":\"1\",\"name\":\"Ann\"}\n", "rows.csv", "id,name,,\n1,Ann,,\n,,,\n", "--key", "id");
        reads("1\t{\"id\":\"1\",\"name\":\"Ann\"}\n", "rows.csv", "id,name\n1,Ann,\n", "--key", "id");
        reads("1\t{\"id\":\"1\",\"name\":\"Ann\",\"\":\"x\"}\n", "rows.csv", "id,name,\n1,Ann,x\n", "--key", "id");
        reads("7\t{\"\":\"0\",\"id\":\"7\"}\n", "pandas.csv", ",id\n0,7\n", "--key", "id");
        String repeated = "id,name,name\n1,Ann,Lee\n";
        reads("1\t{\"id\":\"1\",\"name\":\"Ann\",\"name_2\":\"Lee\"}\n", "rows.csv", repeated, "--key", "id");
        refuses(
                "--value: two columns have the name 'name'; --header-line and --columns together give the columns other"
                        + " names",
                "rows.csv",
                repeated,
                "--key",
                "id",
                "--value",
                "name");
        reads(
                "1\tLee\n",
                "rows.csv",
                repeated,
                "--key",
                "id",
                "--value",
                "b",
                "--columns",
                "id,a,b",
                "--header-line",
                "1");
    }

    @Test
    void shortRowsEmptyRowsAndRepeatedHeaders() throws IOException {
        String rows = "id,name,note\n1,Ann,x\n,,\n   \n2,Bob\nid,name,note\n";
        reads("1\tx\n2\t\n", "rows.csv", rows, "--key", "id", "--value", "note", "--pad");
        CliHarness.Result result =
                run("rows.csv", (rows + "3,Cid,x,y\n").getBytes(StandardCharsets.UTF_8), "--key", "id");
        assertEquals(1, result.exit());
        assertEquals("""
                Error: line 5: expected 3 fields as in the header, found 2 (--pad treats missing ones as empty)
                Error: line 7: expected 3 fields as in the header, found 4
                """ + partialImport(1, "default"), result.err());
    }

    @Test
    void jsonInEveryForm() throws IOException {
        String expected = "1\t{\"id\":1,\"s\":[{\"id\":9}]}\n2\t{\"id\":2}\n";
        reads(expected, "a.json", "[{\"id\":1,\"s\":[{\"id\":9}]},{\"id\":2}]", "--key", "id");
        reads(expected, "a.json", "[\n{\"id\":1,\"s\":[{\"id\":9}]},\n{\"id\":2}\n]\n", "--key", "id");
        String pretty = "{\n \"id\": 1,\n \"s\": [\n {\"id\": 9}\n ]\n}\n{\n \"id\": 2\n}\n";
        reads(expected, "a.json", pretty, "--key", "id");
        reads(expected, "a.json", "[" + pretty.replace("}\n{", "},\n{") + "]", "--key", "id");
        reads(expected, "a.json", "{\"id\":1,\"s\":[{\"id\":9}]}{\"id\":2}", "--key", "id");
        reads("0\t{\"id\":0}\n" + expected, "a.json", "{\"id\":0}\n" + pretty, "--key", "id");
        refuses(
                "line 3: not valid JSON at column 8: Unexpected end-of-input: expected close marker for Object; nothing was"
                        + " written",
                "cut.json",
                "[\n{\"id\":1},\n{\"id\":2",
                "--key",
                "id");
    }

    @Test
    void truncatedLineDoesNotAffectOthers() throws IOException {
        CliHarness.Result result = run(
                "log.jsonl",
                "{\"id\":1}\n{\"id\":2,\"na\n{\"id\":3}\n{\"id\":4,\n{\"id\":5}\n".getBytes(StandardCharsets.UTF_8),
                "--key",
                "id",
                "--value",
                "id");
        assertEquals(3, result.err().lines().count(), result.err());
        assertTrue(result.err().endsWith(partialImport(3, "default")), result.err());
        assertEquals("1\t1\n3\t3\n5\t5\n", imported.run("scan", "-o", "raw").done());
    }

    @Test
    void oneObjectThatContainsTheRows() throws IOException {
        String message =
                "expected JSON objects with the field 'id', found one object with the fields 'data' (an array),"
                        + " 'total'; if the rows are in 'data', add --array data";
        refuses(message, "answer.json", "{\"data\":[{\"id\":1}],\"total\":1}", "--key", "id");
        refuses(message, "answer.json", "{\n \"data\": [\n {\"id\": 1}\n ],\n \"total\": 1\n}\n", "--key", "id");
    }

    @Test
    void keysInNestedObjects() throws IOException {
        reads(
                "D1\t{\"metadata\":{\"id\":\"D1\"}}\nL\t{\"metadata\":{\"id\":\"N\"},\"metadata.id\":\"L\"}\n",
                "a.jsonl",
                "{\"metadata\":{\"id\":\"D1\"}}\n{\"metadata\":{\"id\":\"N\"},\"metadata.id\":\"L\"}\n",
                "--key",
                "metadata.id");
        reads(
                "m/7/true\t1.50\n",
                "a.jsonl",
                "{\"a\":{\"b\":{\"c\":7},\"d\":true},\"v\":{\"w\":1.50}}\n",
                "--key-template",
                "m/{a.b.c}/{a.d}",
                "--value",
                "v.w");
    }

    @Test
    void refusalNamesTheKindOfFile() throws IOException {
        ByteArrayOutputStream book = new ByteArrayOutputStream();
        try (ZipOutputStream zip = new ZipOutputStream(book)) {
            zip.putNextEntry(new ZipEntry("mimetype"));
        }
        refuses(
                "this is an office file such as .ods or .xlsb: open it and save it as .xlsx or CSV, then import that",
                "book.csv",
                book.toByteArray(),
                "--key",
                "id");
        refuses("this is a PDF file: look for a CSV export where you got it", "a.csv", "%PDF-1.7\n", "--key", "id");
        refuses(
                "this is a web page (HTML), such as a login page or an error; if a browser shows a table, save that as CSV",
                "a.csv",
                "\n<!DOCTYPE html>\n<html>",
                "--key",
                "id");
        refuses(
                "expected JSON objects, found 'id,name': this looks like CSV: --format csv",
                "a.txt",
                "id,name\n1,Ann\n",
                "--key",
                "id");
        refuses("this looks like JSON: --format jsonl", "a.csv", "{\"id\":1}\n", "--key", "id");
    }

    @Test
    void gzipIsRecognizedByItsContent() throws IOException {
        ByteArrayOutputStream packed = new ByteArrayOutputStream();
        try (GZIPOutputStream gzip = new GZIPOutputStream(packed)) {
            gzip.write("id,name\n1,Ann\n".getBytes(StandardCharsets.UTF_8));
        }
        reads("1\tAnn\n", "rows.csv", packed.toByteArray(), "--key", "id", "--value", "name");
    }

    @Test
    void interruptedImportOfAnyFormatContinues() throws IOException {
        StringBuilder rows = new StringBuilder("\ufeffTitle;;\r\ntype;key;value\r\n");
        StringBuilder array = new StringBuilder("[\n");
        for (int i = 0; i < 30; i++) {
            boolean late = i == 20;
            rows.append(late ? "delete;late;" : "put;é" + i + ";\"a\nb\"").append("\r\n");
            array.append(i == 0 ? "" : ",\n")
                    .append(
                            late
                                    ? "{\"type\":\"delete\",\n\"key\":\"late\"}"
                                    : "{\n\"key\":\"é" + i + "\",\"value\":\"a\"}");
        }
        goesOn("rows.csv", rows.toString().getBytes(StandardCharsets.UTF_16LE));
        goesOn("array.json", array.append("\n]").toString().getBytes(StandardCharsets.UTF_8));
    }

    /** One row deletes a key that exists only the second time. */
    private void goesOn(String name, byte[] content) throws IOException {
        Path file = Files.write(temp.resolve(name), content);
        CliHarness cli = new CliHarness(temp.resolve("of " + name));
        cli.run("table", "create", "t", "--policy", "versioned").done();
        String[] arguments = {"import", file.toString(), "-t", "t", "--strict", "--batch-size", "7"};
        assertEquals(1, cli.run(arguments).exit());
        assertEquals(14, cli.run("scan", "-t", "t").done().lines().count());
        cli.run("put", "late", "x", "-t", "t").done();
        CliHarness.Result again = cli.run(arguments);
        assertTrue(again.err().startsWith("Note: this file was already imported up to line "), again.err());
        assertTrue(again.out().endsWith(": imported 16, already there 0, failed 0\n"), again.out());
        assertEquals(29, cli.run("scan", "-t", "t").done().lines().count());
    }
}
