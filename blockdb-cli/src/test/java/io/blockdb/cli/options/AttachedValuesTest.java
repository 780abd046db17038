package io.blockdb.cli.options;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.cli.output.ExitCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Words like {@code -dash}, which the parser splits: nothing may be stored where the user does not expect it. */
final class AttachedValuesTest {
    @TempDir
    private Path temp;

    private CliHarness.Result refused(String... arguments) {
        CliHarness cli = new CliHarness(temp.resolve("data"));
        CliHarness.Result result = cli.run(arguments);
        assertEquals(ExitCode.USAGE, result.exit(), result.err());
        assertEquals("", result.out());
        assertFalse(Files.exists(cli.directory()), "nothing was created");
        return result;
    }

    @Test
    void mistypedOptionCreatesNoDirectory() {
        String err = refused("put", "-dash-" + temp.getFileName(), "x", "y").err();
        assertTrue(err.contains("there is no directory 'ash-" + temp.getFileName() + "'"), err);
        assertTrue(err.contains("write '-d ash-" + temp.getFileName() + "'"), err);
        assertFalse(Files.exists(Path.of("ash-" + temp.getFileName())));
        refused("-dash-" + temp.getFileName(), "put", "x", "y");
        refused("put", "x", "y", "-debug");
        refused("put", "x", "y", "-data-dir=" + temp.resolve("other"));
        refused("put", "x", "y", "-dir=" + temp.resolve("other"));
        assertFalse(Files.exists(temp.resolve("other")));
    }

    @Test
    void aPathMayBeAttached() throws IOException {
        CliHarness cli = new CliHarness(temp.resolve("data"));
        Path fresh = temp.resolve("fresh");
        cli.run("put", "x", "y", "-d" + fresh).done();
        assertEquals("y\n", cli.run("get", "x", "-d", fresh.toString()).done());
        assertFalse(Files.exists(cli.directory()));

        Path here = Files.createTempDirectory(Path.of(""), "there");
        try {
            assertEquals(1, here.getNameCount());
            String err = cli.run("get", "x", "-d" + here).err();
            assertTrue(err.contains("No database at " + here), err);
        } finally {
            Files.delete(here);
        }
    }

    @Test
    void mistypedOptionCreatesNoTable() {
        String err = refused("put", "-test", "x", "y").err();
        assertTrue(err.contains("there is no table 'est'"), err);
        refused("put", "k", "v", "-table=users");
        refused("put", "k", "v", "-ttl=5");

        CliHarness cli = new CliHarness(temp.resolve("data"));
        cli.run("put", "k", "v", "-t", "users").done();
        cli.run("put", "k2", "v", "-tusers").done();
        assertEquals("v\n", cli.run("get", "k2", "-tusers").done());
    }

    /** Such values once printed the help or the version, and the exit code was 0. */
    @Test
    void valueThatBeginsLikeHelpIsNotHelp() {
        String err = refused("put", "greeting", "-hello").err();
        assertTrue(err.contains("unknown option '-hello'"), err);
        refused("put", "greeting", "-Value");
        refused("-Version");
        assertTrue(new CliHarness(temp).run("put", "-h").done().startsWith("Usage: blockdb-cli put"));
        assertTrue(new CliHarness(temp).run("-V").done().startsWith("blockdb-cli "));
    }

    @Test
    void tildeIsTheHomeDirectory() {
        CliHarness cli = new CliHarness(temp.resolve("data"));
        String missing = "no such database, " + temp.getFileName();
        String home = System.getenv("HOME");
        for (CliHarness.Result result : new CliHarness.Result[] {
            cli.run("get", "x", "-d=~/" + missing),
            cli.run("get", "x", "--data-dir", "~/" + missing),
            new CliHarness(temp).set("BLOCKDB_DATA_DIR", "~/" + missing).run("get", "x")
        }) {
            assertTrue(result.err().contains(home + "/" + missing), result.err());
        }
        assertTrue(refused("put", "x", "y", "-d", "~nobody/db").err().contains("'~nobody'"));
        cli.set("BLOCKDB_DATA_DIR", "~nobody/db");
        CliHarness.Result result = cli.run("put", "x", "y");
        assertEquals(ExitCode.USAGE, result.exit());
        assertTrue(result.err().contains("BLOCKDB_DATA_DIR"), result.err());
        assertFalse(Files.exists(Path.of("~nobody")));
    }
}
