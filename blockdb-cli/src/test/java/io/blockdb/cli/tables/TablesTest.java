package io.blockdb.cli.tables;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.cli.fixtures.CliHarness;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class TablesTest {
    @TempDir
    private Path temp;

    private CliHarness cli;

    @BeforeEach
    void begin() {
        cli = new CliHarness(temp.resolve("data"));
    }

    @Test
    void aScriptWhoseCommitIsRejectedSaysThatNothingWasWritten() {
        cli.run("table", "create", "t", "--require", "n > 0").done();
        var result = cli.input("put a '{\"n\": 1}' -t t\nput b '{}' -t t\n").run("tx", "run", "-");
        assertEquals(1, result.exit());
        assertEquals(
                "Error: table 't' requires n > 0, which is not true of the value\nNote: nothing was written\n",
                result.err());
    }

    @Test
    void aRuleIsSetListedAndRemoved() {
        assertEquals(2, cli.run("table", "create", "t", "--require", "n >").exit());
        cli.run("table", "create", "t", "--require", "n > 0").done();
        cli.run("put", "k", "{}", "--table", "t")
                .failed(1, "Error: table 't' requires n > 0, which is not true of the value");
        assertEquals("""
                name,policy,erasable,declared,entries,entries_estimated,require
                default,write-once,false,false,0,false,
                t,write-once,false,true,0,false,n > 0
                """, cli.run("table", "list", "--output", "csv").done());
        cli.run("table", "alter", "t", "--require", "").done();
        cli.run("put", "k", "{}", "--table", "t").done();
    }

    @Test
    void switchingImplicitTablesOffNamesThoseThatAreLeftOut() {
        cli.run("put", "k", "v", "--table", "used").done();
        CliHarness.Result off = cli.run("table", "implicit", "off");
        assertEquals("Implicit tables are now off\n", off.out());
        assertEquals("Note: table 'used' rejects writes until you run 'table create' for it\n", off.err());
        assertEquals("Note: implicit tables are off\n", cli.run("table", "list").err());
        assertEquals(1, cli.run("put", "k", "v", "--table", "typo").exit());
        cli.run("table", "implicit", "on").done();
        cli.run("put", "k", "v", "--table", "typo").done();
    }

    @Test
    void createListAndAlter() {
        assertEquals(
                "Successfully created table sessions\n",
                cli.run("table", "create", "sessions", "--policy", "versioned").done());
        assertEquals(
                "Table sessions already exists\n",
                cli.run("table", "create", "sessions", "--policy", "versioned").done());
        cli.run("table", "create", "sessions")
                .failed(1, "Error: table 'sessions' exists and is versioned; the policy of a table never changes");
        assertEquals(
                "Successfully altered table sessions\n",
                cli.run("table", "alter", "sessions", "--erasable", "on").done());
        cli.run("put", "k", "v", "--table", "implicit").done();
        assertEquals("""
                NAME      POLICY      ERASABLE  CREATED BY    ENTRIES
                default   write-once  no        -             0
                implicit  write-once  no        first write   1
                sessions  versioned   yes       table create  0
                """, cli.run("table", "list", "-o", "table").done());
        assertEquals("""
                name,policy,erasable,declared,entries,entries_estimated
                default,write-once,false,false,0,false
                implicit,write-once,false,false,1,false
                sessions,versioned,true,true,0,false
                """, cli.run("table", "list", "--output", "csv").done());
        assertTrue(
                cli.run("table", "list", "-o", "json")
                        .done()
                        .endsWith(
                                "{\"name\":\"sessions\",\"policy\":\"versioned\",\"erasable\":true,\"declared\":true,\"entries\":0,\"entries_estimated\":false}\n]\n"));
    }

    @Test
    void alteringAMissingTableIsRefused() {
        cli.run("put", "k", "v").done();
        CliHarness.Result result = cli.run("table", "alter", "nope", "--erasable", "off");
        assertEquals(1, result.exit());
        assertTrue(result.err().startsWith("Error: "), result.err());
    }

    @Test
    void deletingAMissingKeyCreatesNothing() {
        cli.run("delete", "k", "-t", "t").failed(3, "Error: No database at " + cli.directory());
        cli.run("put", "k", "v").done();
        cli.run("delete", "k", "-t", "t").failed(1, "Error: there is no table 't'");
    }

    @Test
    void deletesOnlyInVersionedTables() {
        cli.run("table", "create", "t", "--policy", "versioned").done();
        cli.run("put", "k", "v", "-t", "t").done();
        assertEquals(
                "Successfully deleted key\n", cli.run("delete", "k", "-t", "t").done());
        cli.run("get", "k", "-t", "t").failed(1, "Key not found");
        cli.run("delete", "k", "-t", "t").failed(1, "Key not found");
        cli.run("put", "k", "v").done();
        CliHarness.Result refused = cli.run("delete", "k");
        assertEquals(1, refused.exit());
        assertTrue(refused.err().contains("write-once"), refused.err());
        assertEquals("v\n", cli.run("get", "k").done());
    }

    private String sequenceOf(String key) {
        return cli.run("get", key, "-t", "t", "--output", "json")
                .done()
                .replaceAll("(?s).*\"sequence_number\":(\\d+).*", "$1");
    }

    @Test
    void aKeyIsWrittenOnlyIfItIsAsExpected() {
        cli.run("table", "create", "t", "--policy", "versioned").done();
        cli.run("put", "k", "1", "-t", "t", "--if-absent").done();
        String first = sequenceOf("k");
        cli.run("put", "k", "2", "-t", "t", "--if-absent")
                .failed(1, "Error: key 'k' of table 't' exists, at sequence " + first + "; nothing was written");
        cli.run("put", "k", "2", "-t", "t", "--if-sequence", first).done();
        String second = sequenceOf("k");
        String changed = "Error: key 'k' of table 't' is at sequence " + second + ", expected sequence " + first
                + "; nothing was written";
        cli.run("put", "k", "3", "-t", "t", "--if-sequence", first).failed(1, changed);
        cli.run("delete", "k", "-t", "t", "--if-sequence", first).failed(1, changed);
        cli.run("delete", "k", "-t", "t", "--if-sequence", second).done();
        cli.run("put", "k", "3", "-t", "t", "--if-sequence", "1", "--if-absent")
                .failed(2, "Error: --if-sequence and --if-absent are mutually exclusive");
        cli.run("delete", "--prefix", "k", "-t", "t", "--if-sequence", "1").failed(2, "Error: --if-sequence needs KEY");
    }

    @Test
    void historyShowsEveryRevisionNewestFirst() {
        cli.run("table", "create", "t", "--policy", "versioned").done();
        cli.run("put", "k", "one", "-t", "t").done();
        cli.run("put", "k", "two", "-t", "t", "--ttl", "100d").done();
        cli.run("delete", "k", "-t", "t").done();
        List<String> lines = cli.run("history", "k", "-t", "t", "--output", "table")
                .done()
                .lines()
                .toList();
        assertEquals(4, lines.size());
        assertTrue(lines.get(0).matches("SEQUENCE +HEIGHT +TIME +STATE +VALUE"), lines.get(0));
        assertTrue(lines.get(1).matches(" +5 +4  20[0-9T:.-]+Z +deleted +-"), lines.get(1));
        assertTrue(lines.get(2).matches(" +4 +3  20[0-9T:.-]+Z +present +two"), lines.get(2));
        assertTrue(lines.get(3).matches(" +3 +2  20[0-9T:.-]+Z +present +one"), lines.get(3));
        List<String> json = cli.run("history", "k", "-t", "t").done().lines().toList();
        assertTrue(
                json.get(1).matches(".*\"expires_at\":[0-9]+,\"value\":\"two\",\"encoding\":\"text\"}"), json.get(1));
        cli.run("history", "nope").failed(1, "Key not found");
    }

    @Test
    void onlyVersionedTablesHaveExpiringEntries() {
        CliHarness.Result refused = cli.run("put", "k", "v", "--ttl", "10m");
        assertEquals(1, refused.exit());
        assertTrue(refused.err().contains("write-once"), refused.err());
        cli.run("get", "k").failed(1, "Key not found");
    }
}
