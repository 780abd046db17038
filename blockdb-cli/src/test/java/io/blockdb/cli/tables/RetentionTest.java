package io.blockdb.cli.tables;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.TablePolicy;
import io.blockdb.io.Environment;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The commands for retention rules and holds, on a directory. */
class RetentionTest {
    @TempDir
    private Path temp;

    private CliHarness cli;

    @BeforeEach
    void begin() {
        cli = new CliHarness(temp.resolve("data"));
    }

    private void says(int exit, String message, String command) {
        CliHarness.Result result = cli.run(command.split(" ", -1));
        assertEquals(exit, result.exit(), result::err);
        assertTrue(result.err().contains(message), result::err);
    }

    private String done(String command) {
        return cli.run(command.split(" ", -1)).done();
    }

    @Test
    void badInputCreatesNothing() {
        says(ExitCode.USAGE, "--keep: expected a period", "table create t --keep 6m");
        says(ExitCode.USAGE, "needs --erasable", "table create t --erase-after 1y");
        says(ExitCode.USAGE, "must be kept for 2y", "table create t --erasable --keep 2y --erase-after 1y");
        says(ExitCode.USAGE, "specify what to change", "table alter t");
        says(ExitCode.USAGE, "name of a hold", "hold place a/b --table t --reason r");
        says(ExitCode.USAGE, "takes no KEY", "erase --due --table t");
        assertFalse(Files.exists(cli.directory()));
    }

    @Test
    void aCreateWarnsIfValuesAreErasedWithinItsKeep() {
        done("table create t --erasable --keep 1y --erase-after 2y");
        String longer = "table create t --erasable --keep 10y --erase-after 11y";
        CliHarness.Result result = cli.run(longer.split(" ", -1));
        assertEquals(ExitCode.DONE, result.exit(), result::err);
        assertTrue(result.err().contains("values are still erased after 2y"), result::err);

        says(ExitCode.DONE, "", result.err().replaceAll("(?s).* run: ", "").strip());
        assertEquals("Table t already exists\n", done(longer));
        assertEquals(
                "Table t already exists. Its --erase-after stays '11y'. Its --keep stays '10y'."
                        + " Only 'table alter' changes a table, and --keep can only grow\n",
                done("table create t --erasable --keep 1y --erase-after 2y"));
    }

    @Test
    void createKeepsTheRetentionPeriodsOfAnImplicitlyCreatedTable() {
        done("put k v -t t");
        done("table alter t --keep 5y --erase-after off");
        assertTrue(done("table create t --erasable --keep 60d --erase-after 90d --output json")
                .endsWith("\"applied\":[],\"differences\":{\"erase_after\":\"off\",\"keep\":\"5y\"}}\n"));
        assertFalse(done("table list --output csv").contains("90d"));
    }

    @Test
    @Tag("gate")
    void onlyWhatIsOldAndNotHeldIsErased() throws IOException {
        Environment real = Environment.system();
        Environment past = new Environment(real.fileSystem(), () -> 1_000_000_000_000_000L, real.randomness());
        try (BlockDb db = BlockDb.open(cli.directory(), Options.defaults().withEnvironment(past))) {
            db.createTable(TableName.of("t"), TablePolicy.WRITE_ONCE, true);
            db.put(TableName.of("t"), new byte[] {'a'}, new byte[] {'1'});
            db.put(TableName.of("t"), new byte[] {'b'}, new byte[] {'2'});
        }
        assertEquals(ExitCode.DONE, cli.run("put", "c", "3", "-t", "t").exit());
        cli.terminals("012").input("n\n");
        says(ExitCode.NO, "Due now in table 't': 2 values", "table alter t --erase-after 20y");
        assertEquals(
                "Table t already exists. Applied --keep. Its --erase-after stays 'off'. Only 'table alter' changes a table\n",
                done("table create t --erasable --keep 1y --erase-after 20y"));
        done("table create p --proved");
        done("table alter p --proved=off");
        assertTrue(done("table create p --proved --output json")
                .endsWith("\"created\":false,\"applied\":[],\"differences\":{\"proved\":\"false\"}}\n"));
        assertFalse(done("table list --output csv").contains("20y"));
        says(ExitCode.DONE, ": 0 values", "table alter t --erase-after 500y --yes");
        done("table alter t --erase-after 600y");
        cli.input("y\n");
        says(ExitCode.DONE, "Erase values after 20y? [y/N]", "table alter t --erase-after 20y");
        cli.terminals("").input("");
        says(ExitCode.DONE, ": 2 values", "table alter t --keep 10y --erase-after 11y");
        assertTrue(done("table list --output csv").contains(",10y,11y"));
        done("hold place h --table t --prefix 61 --key-encoding hex --reason order");
        says(ExitCode.NO, "hold 'h' covers its key", "erase a -t t --sequence 3 --reason r");
        says(ExitCode.NO, "keeps its values for 10y", "erase c -t t --sequence 5 --reason r");
        says(ExitCode.NO, "can only grow", "table alter t --keep 9y");

        says(ExitCode.DONE, ": 1 value.", "table alter t --erase-after 3700d");
        assertEquals("Erased 1 value\n", done("erase --due"));
        assertEquals("1\n", done("get a -t t"));
        done("hold release h");
        says(ExitCode.DONE, ": 1 value.", "table alter t --erase-after 3690d");
        assertEquals("{\"erased\":1}\n", done("erase --due --output json"));
        assertEquals("3\n", done("get c -t t"));
        done("verify");
    }
}
