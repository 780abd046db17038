package io.blockdb.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.TablePolicy;
import io.blockdb.io.Environment;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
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

    private void fails(int exit, String message, String command) {
        CliHarness.Result result = cli.run(command.split(" ", -1));
        assertEquals(exit, result.exit(), result::err);
        assertTrue(result.err().contains(message), result::err);
    }

    private String done(String command) {
        return cli.run(command.split(" ", -1)).done();
    }

    @Test
    void badInputCreatesNothing() {
        fails(ExitCode.USAGE, "--keep: expected a period", "table create t --keep 6m");
        fails(ExitCode.USAGE, "needs --erasable", "table create t --erase-after 1y");
        fails(ExitCode.USAGE, "must be kept for 2y", "table create t --erasable --keep 2y --erase-after 1y");
        fails(ExitCode.USAGE, "say what to change", "table alter t");
        fails(ExitCode.USAGE, "name of a hold", "hold place a/b --table t --reason r");
        fails(ExitCode.USAGE, "takes no KEY", "erase --due --table t");
        assertFalse(Files.exists(cli.directory()));
    }

    @Test
    void onlyWhatIsOldAndNotHeldIsErased() throws IOException {
        Environment real = Environment.system();
        Environment past = new Environment(real.fileSystem(), () -> 1_000_000_000_000_000L, real.randomness());
        try (BlockDb db = BlockDb.open(cli.directory(), Options.defaults().withEnvironment(past))) {
            db.createTable(TableName.of("t"), TablePolicy.WRITE_ONCE, true);
            db.put(TableName.of("t"), new byte[] {'a'}, new byte[] {'1'});
            db.put(TableName.of("t"), new byte[] {'b'}, new byte[] {'2'});
        }
        assertEquals(ExitCode.DONE, cli.run("put", "c", "3", "-t", "t").exit());
        done("table alter t --keep 10y --erase-after 11y");
        assertTrue(done("table list --output csv").contains(",10y,11y"));
        done("hold place h --table t --prefix 61 --key-encoding hex --reason order");
        fails(ExitCode.NO, "hold 'h' covers its key", "erase a -t t --sequence 3 --reason r");
        fails(ExitCode.NO, "keeps its values for 10y", "erase c -t t --sequence 5 --reason r");
        fails(ExitCode.NO, "can only grow", "table alter t --keep 9y");

        assertEquals("Erased 1 value\n", done("erase --due"));
        assertEquals("1\n", done("get a -t t"));
        done("hold release h");
        assertEquals("{\"erased\":1}\n", done("erase --due --output json"));
        assertEquals("3\n", done("get c -t t"));
        done("verify");
    }
}
