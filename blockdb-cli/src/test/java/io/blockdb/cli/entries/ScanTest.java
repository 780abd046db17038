package io.blockdb.cli.entries;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ScanTest {
    @TempDir
    private Path temp;

    private CliHarness cli;

    @BeforeEach
    void begin() {
        cli = new CliHarness(temp.resolve("data"));
        cli.input("""
                        {"key":"user/1","value":"Ada, \\"Countess\\""}
                        {"key":"user/2","value":"Grace\\nHopper"}
                        {"key":"user/größe","value":"✓"}
                        {"key":"zzz","value":"last"}
                        {"key":"AP8=","value":"/w==","encoding":"base64"}
                        """).run("batch", "-").done();
    }

    private String keys(String... arguments) {
        return cli.run(arguments)
                .done()
                .lines()
                .map(line -> line.replaceAll("\\{\"key\":\"([^\"]*)\".*", "$1"))
                .collect(Collectors.joining(" "));
    }

    @Test
    void keysAreInTheOrderOfTheirBytes() {
        assertEquals("AP8= user/1 user/2 user/größe zzz", keys("scan"));
        assertEquals("zzz user/größe user/2 user/1 AP8=", keys("scan", "--reverse"));
        assertEquals("user/1 user/2 user/größe", keys("scan", "--prefix", "user/"));
        assertEquals("user/größe user/2", keys("scan", "--prefix", "user/", "--reverse", "--limit", "2"));
        assertEquals("user/1", keys("scan", "--from", "user/1", "--to", "user/2"));
        assertEquals("user/2 user/größe zzz", keys("scan", "--from", "user/2"));
        assertEquals("AP8=", keys("scan", "--to", "u"));
        assertEquals("AP8=", keys("scan", "--prefix", "00", "--key-encoding", "hex"));
        assertEquals("AP8= user/1", keys("scan", "--limit", "2"));
        assertEquals("", keys("scan", "--prefix", "nothing"));
        assertEquals("", keys("scan", "--at", "0"));
    }

    @Test
    void keysOnlyAndCount() {
        assertEquals(
                "{\"key\":\"user/1\",\"encoding\":\"text\",\"table\":\"default\",\"sequence_number\":2}\n",
                cli.run("scan", "--keys-only", "--from", "user/1", "--limit", "1")
                        .done());
        assertEquals(
                "zzz\nuser/größe\n",
                cli.run("scan", "--keys-only", "--reverse", "--limit", "2", "-o", "raw")
                        .done());
        assertEquals("5\n", cli.run("scan", "--count").done());
        assertEquals("3\n", cli.run("scan", "--count", "--prefix", "user/").done());
        assertEquals("0\n", cli.run("scan", "--count", "--at", "0").done());
        assertEquals(
                "{\"table\":\"default\",\"count\":5}\n",
                cli.run("scan", "--count", "-o", "json").done());
        cli.run("scan", "--count", "--limit", "3")
                .failed(2, "Error: --count counts every key: it takes no --limit, --reverse or --keys-only");
    }

    /** An unreadable value does not affect commands that do not need it. */
    @Test
    @Tag("gate")
    void keysOnlyAndCountReadNoValues() throws IOException {
        byte[] value = new byte[500_000];
        try (BlockDb db = BlockDb.open(cli.directory(), Options.defaults())) {
            for (int i = 0; i < 40; i++) { // enough for a flush to the index when the database is closed
                new Random(i).nextBytes(value);
                db.put(("large" + i).getBytes(StandardCharsets.UTF_8), value);
            }
        }
        new Random(0).nextBytes(value);
        Path segment = cli.directory().resolve("ledger").resolve("0000000001.seg");
        byte[] bytes = Files.readAllBytes(segment);
        String begin = new String(value, 0, 50, StandardCharsets.ISO_8859_1);
        bytes[new String(bytes, StandardCharsets.ISO_8859_1).indexOf(begin)] ^= 1;
        Files.write(segment, bytes);
        assertEquals(3, cli.run("get", "large0").exit());
        assertEquals("45\n", cli.run("scan", "--count").done());
        assertEquals(
                "large0\n",
                cli.run("scan", "--prefix", "l", "--keys-only", "-o", "raw", "--limit", "1")
                        .done());
    }

    @Test
    void formats() {
        assertEquals("""
                KEY         VALUE
                0x00ff      0xff
                user/1      Ada, "Countess"
                user/2      Grace\\nHopper
                user/größe  ✓
                zzz         last
                """, cli.run("scan", "-o", "table").done());
        assertEquals("""
                key,value,encoding,table,sequence_number,state
                AP8=,/w==,base64,default,6,present
                user/1,"Ada, ""Countess""\",text,default,2,present
                user/2,"Grace
                Hopper",text,default,3,present
                """, cli.run("scan", "-o", "csv", "--limit", "3").done());
        assertEquals("""
                [
                {"key":"user/größe","value":"✓","encoding":"text","table":"default","sequence_number":4,\
                "state":"present"},
                {"key":"zzz","value":"last","encoding":"text","table":"default","sequence_number":5,"state":"present"}
                ]
                """, cli.run("scan", "-o", "json", "--from", "user/g").done());
        assertEquals(
                "[]\n", cli.run("scan", "-o", "json", "--prefix", "nothing").done());
    }

    @Test
    void aTerminalGetsATableThatFits() {
        cli.terminals("1").set("COLUMNS", "20").set("TERM", "dumb");
        cli.run("put", "long", "0123456789".repeat(10)).done();
        assertEquals("""
                KEY     VALUE
                0x00ff  0xff
                long    01234567890…
                user/1  Ada, "Count…
                """, cli.run("scan", "--limit", "3").done());
        cli.set("COLUMNS", "80");
        assertTrue(cli.set("TERM", "xterm").run("scan").done().startsWith("\u001b[1mKEY         VALUE\u001b[0m\n"));
        assertTrue(cli.set("NO_COLOR", "1").run("scan").done().startsWith("KEY         VALUE\n"));
    }

    @Test
    void terminalShowsAThousandRowsByDefault() {
        String lines = java.util.stream.IntStream.range(0, 1200)
                .mapToObj("{\"key\":\"n%05d\",\"value\":\"\"}\n"::formatted)
                .collect(Collectors.joining());
        cli.input(lines).run("import", "-").done();
        cli.terminals("1").set("COLUMNS", "80").set("TERM", "dumb");
        CliHarness.Result scan = cli.run("scan", "--prefix", "n");
        assertEquals(1001, scan.out().lines().count());
        assertEquals("Note: there are more rows; --limit 0 shows all of them\n", scan.err());
        assertEquals(
                1201,
                cli.run("scan", "--prefix", "n", "--limit", "0").done().lines().count());
        assertEquals(
                1200,
                cli.terminals("").run("scan", "--prefix", "n").done().lines().count());
    }

    @Test
    void noteNamesAMissingTable() {
        CliHarness.Result scan = cli.run("scan", "--table", "nope");
        assertEquals(0, scan.exit());
        assertEquals("", scan.out());
        assertEquals("Note: there is no table 'nope'\n", scan.err());
    }

    @Test
    void whatScanWritesCanBeImported() {
        String lines = cli.run("scan").done();
        CliHarness copy = new CliHarness(temp.resolve("copy"));
        assertTrue(copy.input(lines).run("import", "-").done().contains("imported 5, already there 0, failed 0"));
        assertEquals(
                lines.replaceAll("\"sequence_number\":[0-9]+", ""),
                copy.run("scan").done().replaceAll("\"sequence_number\":[0-9]+", ""));
    }
}
