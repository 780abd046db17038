package io.blockdb.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.cli.fixtures.CliHarness;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Interactive mode with commands from a pipe. */
final class InteractiveTest {
    @TempDir
    private Path temp;

    private CliHarness cli;

    @BeforeEach
    void begin() {
        cli = new CliHarness(temp.resolve("data"));
    }

    @Test
    void runsCommandsInPlainText() {
        String out = cli.input("""
                        put greeting "hello world"
                        get greeting
                        # a comment

                        put 'a b' it\\'s
                        get a\\ b
                        table create t --policy versioned
                        put k größe -t t
                        scan -t t -o csv
                        exit
                        get greeting
                        """).run("interactive").done();
        assertEquals("""
                BlockDB Interactive Mode
                Successfully stored key-value pair
                hello world
                Successfully stored key-value pair
                it's
                Successfully created table t
                Successfully stored key-value pair
                key,value,encoding,table,sequence_number,state
                k,größe,text,t,5,present
                """, out);
        assertEquals("hello world\n", cli.run("get", "greeting").done());
    }

    @Test
    @Tag("gate")
    void aTransactionVerifiesOnlyKeysThatItHasNotChanged() {
        CliHarness.Result result = cli.set(
                        "XDG_STATE_HOME", temp.resolve("state").toString())
                .input("""
                        table create accounts --policy versioned
                        put ada committed-value -t accounts
                        put bob outdated-value -t accounts
                        begin
                        put bob 25 -t accounts
                        get ada -t accounts --verified
                        get bob -t accounts --verified
                        commit
                        """)
                .run("interactive");

        assertTrue(result.out().contains("committed-value"), result.err());
        assertFalse(result.out().contains("outdated-value"), result.out());
        assertTrue(
                result.err().contains("while a transaction is open: commit or rollback first\n  line 7"), result.err());
    }

    @Test
    void transactionsTakeEffectTogether() {
        String out = cli.input("""
                        table create accounts --policy versioned
                        put ada 100 -t accounts
                        begin
                        put ada 75 -t accounts
                        put bob 25 -t accounts
                        get ada -t accounts
                        scan -t accounts -o csv
                        commit
                        begin
                        delete ada -t accounts
                        delete --prefix b -t accounts --yes
                        rollback
                        scan -t accounts -o csv
                        begin
                        put ada 0 -t accounts
                        """).run("interactive").done();
        assertEquals("""
                BlockDB Interactive Mode
                Successfully created table accounts
                Successfully stored key-value pair
                Transaction begun
                Successfully stored key-value pair in the open transaction
                Successfully stored key-value pair in the open transaction
                75
                key,value,encoding,table,sequence_number,state
                ada,75,text,accounts,,present
                bob,25,text,accounts,,present
                Transaction committed in block 3
                Transaction begun
                Successfully deleted key in the open transaction
                Successfully deleted 1 key in the open transaction
                Transaction rolled back
                key,value,encoding,table,sequence_number,state
                ada,75,text,accounts,4,present
                bob,25,text,accounts,5,present
                Transaction begun
                Successfully stored key-value pair in the open transaction
                """, out);
        assertEquals("75\n", cli.run("get", "ada", "-t", "accounts").done());
    }

    @Test
    void transactionsRefuseWhatTheyCannotUndo() {
        CliHarness.Result result =
                cli.input("put a 1\ncommit\nbegin\nbegin\ntable create x\n").run("interactive");
        assertEquals(1, result.exit());
        assertEquals("""
                Error: no transaction is open: begin starts one, in interactive mode
                  line 2: commit
                Error: a transaction is open already: commit or rollback ends it
                  line 4: begin
                Error: this command does not work while a transaction is open: commit or rollback first
                  line 5: table create x
                """, result.err());
    }

    @Test
    @Tag("gate")
    void aScriptCommitsNothingAfterAFailedWrite() {
        cli.run("put", "taken", "1").done();
        for (String bad : List.of("put b 1 --ttl 1x", "put taken 2 --if-absent", "ptu b 1", "put 'b 1")) {
            CliHarness.Result result =
                    cli.input("begin\nput a 1\n" + bad + "\nput c 1\ncommit\n").run("interactive");

            assertTrue(result.err().contains("rolled back, because line 3 has failed"), result::err);
            assertEquals("1\n", cli.run("scan", "--count").done());
        }
        cli.input("begin\nget absent\nput a 1\ncommit\n").run("interactive");
        assertEquals("1\n", cli.run("get", "a").done());
    }

    @Test
    void anImportIsNoPartOfATransaction() throws IOException {
        Path rows = Files.writeString(temp.resolve("rows.csv"), "key,value\na,1\n");
        CliHarness.Result result = cli.input("put z 1\nbegin\nimport " + rows + "\nrollback\nimport " + rows)
                .run("interactive");
        assertTrue(result.err().contains("this command does not work while a transaction is open"), result::err);
        assertEquals("1\n", cli.run("get", "a").done());
    }

    @Test
    void scriptsAreCommittedAsAWhole() throws IOException {
        cli.run("table", "create", "accounts", "--policy", "versioned").done();
        Path script = temp.resolve("script");
        Files.writeString(script, "put ada 1 -t accounts\nput bob 1 -t accounts --if-absent\n");
        assertTrue(cli.run("tx", "run", script.toString()).done().endsWith("Transaction committed in block 2\n"));
        Files.writeString(script, "put ada 2 -t accounts\nput bob 2 -t accounts --if-absent\n");
        CliHarness.Result failed = cli.run("tx", "run", script.toString());
        assertEquals(1, failed.exit());
        assertTrue(failed.err().endsWith("Note: nothing was written\n"), failed::err);
        assertEquals("1\n", cli.run("get", "ada", "-t", "accounts").done());
    }

    @Test
    @Tag("gate")
    void continuesAfterAnErrorAndReportsItAtTheEnd() {
        CliHarness.Result result = cli.input(
                        "put k v\nget nope\nput k w\nbogus -x\nput \"k\nget k\nget k --atz 3\nscan --limit\nquit\n")
                .run("interactive");
        assertEquals(1, result.exit());
        assertEquals("BlockDB Interactive Mode\nSuccessfully stored key-value pair\nv\n", result.out());
        assertEquals("""
                Key not found
                  line 2: get nope
                Error: Key 'k' already exists. BlockDB is append-only and does not allow updates.
                This table is write-once. For updates, create a versioned table: 'table create NAME --policy versioned'
                  line 3: put k w
                Error: unknown command 'bogus'; see 'help'
                  line 4: bogus -x
                          ^
                Error: the quote " is not closed
                  line 5: put "k
                              ^
                Error: unknown option '--atz' (did you mean '--at'?); see 'get --help'
                  line 7: get k --atz 3
                                ^
                Error: missing required parameter for option '--limit' (N); see 'scan --help'
                  line 8: scan --limit
                                      ^
                """, result.err());
    }

    @Test
    void theDoctorOfASessionLooksAtTheSessionsDirectory() {
        Path other = temp.resolve("elsewhere");
        String out = cli.input("put k v\ndoctor -o jsonl\n")
                .run("-d", other.toString(), "interactive")
                .out();
        assertTrue(out.contains("\"check\":\"data directory\",\"state\":\"ok\",\"finding\":\"" + other), out);
        assertFalse(out.contains(cli.directory().toString()), out);
    }

    @Test
    @Tag("gate")
    void helpAndStatsAndVerify() {
        String out = cli.input("help\nstats\nverify\nhelp put\nput --help\n")
                .run("interactive")
                .done();
        assertTrue(out.contains("  put                Store a value under a key.\n"), out);
        assertTrue(out.contains("BlockDB Statistics:\n  Data directory: " + cli.directory()), out);
        assertTrue(out.contains("✓ Blockchain integrity verified successfully\n"), out);
        assertEquals(2, out.split("Usage: blockdb-cli put ", -1).length - 1, out);
    }

    @Test
    void sessionRefusesCommandsThatNeedAShell() {
        CliHarness.Result result = cli.input(
                        "interactive\nput k -\nbatch -\nget k -d /elsewhere\nstats --memtable-size 1MB\n")
                .run("interactive");
        assertEquals(1, result.exit());
        assertEquals("""
                Error: already in interactive mode
                  line 1: interactive
                Error: in a session VALUE cannot be read from standard input; use --file
                  line 2: put k -
                Error: a session reads its commands from standard input; name a file instead
                  line 3: batch -
                Error: the session has a database open: leave the session to use another directory or setting
                  line 4: get k -d /elsewhere
                Error: the session has a database open: leave the session to use another directory or setting
                  line 5: stats --memtable-size 1MB
                """, result.err());
    }

    @Test
    void aLineThatIsNotTextIsRefused() {
        CliHarness.Result result =
                cli.input(new byte[] {'g', 'e', 't', ' ', (byte) 0xff, '\n'}).run("interactive");
        assertEquals(1, result.exit());
        assertEquals("Error: the line is not valid UTF-8\n  line 1: \n", result.err());
    }

    @Test
    @Tag("gate")
    void firstWriteCreatesTheDatabase() {
        CliHarness.Result result =
                cli.input("get k\nscan\nverify\ntable list\n").run("interactive");
        assertEquals(1, result.exit());
        assertEquals(4, result.err().split("Error: No database at", -1).length - 1, result.err());
        assertFalse(Files.exists(cli.directory()));
        assertEquals(
                "BlockDB Interactive Mode\nSuccessfully stored key-value pair\nv\n",
                cli.input("put k v\nget k\n").run("interactive").done());
    }

    @Test
    void aBackslashJoinsTheNextLine() {
        assertEquals(
                "BlockDB Interactive Mode\nSuccessfully stored key-value pair\na b\n",
                cli.input("put k \\\n  'a b'\nget \\\nk").run("interactive").done());
        CliHarness.Result result = cli.input("get \\\n --bogus x\n").run("interactive");
        assertEquals("""
                Error: unknown option '--bogus'; see 'get --help'
                  line 1:  --bogus x
                           ^
                """, result.err());
    }

    @Test
    void sessionCommands() {
        CliHarness.Result result = cli.input("""
                        put k v
                        \\output csv
                        scan
                        .mode json
                        get k
                        \\output auto
                        get k
                        \\timing on
                        get k
                        .timer off
                        \\tables
                        \\outptu json
                        \\output yaml
                        \\timing maybe
                        \\q
                        get k
                        """).run("interactive");
        assertEquals(1, result.exit());
        List<String> out = result.out().lines().toList();
        assertEquals("k,v,text,default,2,present", out.get(3));
        assertTrue(out.get(4).startsWith("{\"key\":\"k\""), out.get(4));
        assertEquals(List.of("v", "v"), out.subList(5, 7));
        assertTrue(out.get(7).startsWith("{\"name\":\"default\""), out.get(7));
        assertEquals(8, out.size());
        assertTrue(result.err().replaceAll("[0-9,]+\\.[0-9]{3} ms", "N ms").equals("""
                Output is csv.
                Output is json.
                Output is auto.
                Timing is on.
                Time: N ms
                Timing is off.
                Error: unknown session command '\\outptu json' (did you mean '\\output'?)
                  line 12: \\outptu json
                Error: \\output 'yaml': there are [table, jsonl, json, csv, raw] and auto
                  line 13: \\output yaml
                Error: \\timing takes on or off, not 'maybe'
                  line 14: \\timing maybe
                """), result.err());
    }

    @Test
    void sessionHasACurrentTable() {
        String out = cli.input("""
                        put k default
                        table create "my table" --policy versioned
                        \\use "my table"
                        put k 1
                        put k 2
                        get k
                        scan --count
                        get k -t default
                        delete k
                        \\use default
                        get k
                        \\use _keys
                        put k v
                        """).run("interactive").out();
        assertEquals(
                List.of("2", "1", "default", "Successfully deleted key", "default"),
                out.lines().skip(5).toList());
        assertEquals("""
                Note: there is no table 'nope'
                Table is nope.
                Table is nope.
                """, cli.input("\\use nope\n\\use\n").run("interactive").err());
    }

    @Test
    void bailEndsTheSessionAtTheFirstFailure() {
        CliHarness.Result result = cli.input("put k v\nscan --limit x\nget k\n").run("interactive", "--bail");
        assertEquals(2, result.exit());
        assertEquals("BlockDB Interactive Mode\nSuccessfully stored key-value pair\n", result.out());
        cli.input("get k\n").run("interactive", "--bail").done();
    }
}
