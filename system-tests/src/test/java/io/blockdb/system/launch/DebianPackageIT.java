package io.blockdb.system.launch;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.system.fixtures.Launched;
import io.blockdb.system.fixtures.LaunchedServer;
import io.blockdb.system.fixtures.MarkdownLinks;
import io.blockdb.testing.Program;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Builds the Debian package and uses its unpacked files. It is not installed, so its scripts do not run. */
@Tag("full")
final class DebianPackageIT {
    @TempDir
    private static Path temp;

    private static Path root;

    @BeforeAll
    static void buildAndUnpack() throws Exception {
        Program.DPKG_DEB.require();
        root = temp.resolve("root");
        run("sh \"${CLI%/bin/*}/deploy/debian/build\" && dpkg-deb --extract target/*.deb root");
    }

    private static String run(String script) throws Exception {
        Launched.Outcome outcome = Launched.script(temp, "set -e; cd \"$DIR\"; " + script);
        assertEquals(0, outcome.exit(), outcome.out() + outcome.err());
        return outcome.out();
    }

    @Test
    @Tag("soak")
    void lintianFindsNothing() throws Exception {
        Program.LINTIAN.require();
        run("lintian --fail-on error,warning target/*.deb");
    }

    @Test
    void everyLinkLeadsSomewhere() throws Exception {
        assertEquals(List.of(), MarkdownLinks.broken(root.resolve("usr/share/doc/blockdb")));
        assertEquals("", run("find -L root -type l"));
    }

    @Test
    void receiptsCanBeCheckedWithoutJava() throws Exception {
        Program.PYTHON.require();
        run("""
                PATH=$DIR/root/usr/bin:$PATH
                blockdb-cli put invoice-17 paid
                blockdb-cli receipt invoice-17 > receipt.json
                root/usr/share/blockdb/tools/verify_receipt.py receipt receipt.json --key "$(blockdb-cli key)"
                """);
    }

    @Test
    void itsSettingsLetARunningServerBeBackedUp() throws Exception {
        String settings = Files.readString(root.resolve("usr/share/blockdb/blockdb.toml"));
        try (LaunchedServer server =
                LaunchedServer.start(temp.resolve("served"), settings.replace("\"/var/", "\"" + root + "/var/"))) {
            CliHarness remote = new CliHarness(temp).unset("BLOCKDB_DATA_DIR").set("BLOCKDB_URL", server.url());
            remote.run("put", "greeting", "hello").done();
            remote.run("backup", "nightly").done();
        }
        CliHarness backup = new CliHarness(root.resolve("var/backups/blockdb/nightly"));
        assertEquals("hello\n", backup.run("get", "greeting").done());
        assertEquals(0, backup.run("verify").exit());
    }
}
