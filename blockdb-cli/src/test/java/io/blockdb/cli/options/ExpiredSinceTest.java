package io.blockdb.cli.options;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.server.Server;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.testing.Await;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A read of the past says when it leaves out a record that has expired since. */
@Tag("gate")
final class ExpiredSinceTest {
    @Test
    void theNoteNamesTheOptionOnlyIfItHelps(@TempDir Path temp) throws Exception {
        CliHarness cli = new CliHarness(temp);
        cli.run("table", "create", "t", "--policy", "versioned").done();
        cli.run("put", "kept", "{}", "-t", "t").done();
        String height = cli.run("put", "offer", "{}", "-t", "t", "--ttl", "2s", "-o", "json")
                .done()
                .replaceAll("(?s).*\"height\":(\\d+).*", "$1");
        Await.await("the expiry", () -> cli.run("get", "offer", "-t", "t").exit() == 1);
        assertNotes(cli, " --at " + height);
        try (Server server = Server.start(ServerConfig.of(
                Map.of("database.data_dir", temp.toString(), "server.port", "0", "server.shutdown_timeout", "0s")))) {
            assertNotes(
                    cli.unset("BLOCKDB_DATA_DIR").set("BLOCKDB_URL", "http://127.0.0.1:" + server.port()),
                    " --at " + height);
        }
    }

    @Test
    void anExportOfALargeTableWarnsOnlyIfItLacksARecord(@TempDir Path temp) throws Exception {
        CliHarness cli = new CliHarness(temp.resolve("data")).set("XDG_STATE_HOME", temp.toString());
        cli.run("table", "create", "t", "--policy", "versioned").done();
        String lines = IntStream.range(0, 1_500)
                .mapToObj(i -> "{\"key\":\"k" + i + "\",\"value\":\"v\"}\n")
                .collect(Collectors.joining());
        assertEquals(
                0,
                cli.input(lines)
                        .run("import", "-t", "t", "--format", "jsonl", "-")
                        .exit());
        String height = cli.run("put", "last", "{}", "-t", "t", "--ttl", "2s", "-o", "json")
                .done()
                .replaceAll("(?s).*\"height\":(\\d+).*", "$1");
        Await.await("the expiry", () -> cli.run("get", "last", "-t", "t").exit() == 1);

        assertFalse(hasNote(cli, "export --prefix k --at " + height));
        CliHarness.assertSays(0, "some records have expired", cli.run("export", "--at", height));
        CliHarness.assertSays(0, "if records have expired", cli.run("scan", "--count", "-t", "t", "--at", height));
        CliHarness.assertSays(
                1,
                "includes it, if --at is a time",
                cli.run(
                        "get",
                        "last",
                        "-t",
                        "t",
                        "--at",
                        height,
                        "--verified",
                        "--verifier-key",
                        cli.run("key").out().strip()));
    }

    private static void assertNotes(CliHarness cli, String at) {
        for (String read : List.of("get offer -t t", "scan -t t", "scan --count -t t", "find t", "find t --count")) {
            assertTrue(hasNote(cli, read + at), read);
            assertFalse(hasNote(cli, read + at + " --since-expired"), read);
            assertFalse(hasNote(cli, read), read);
        }
        assertFalse(hasNote(cli, "get never -t t" + at));
        assertFalse(hasNote(cli, "scan --prefix k -t t" + at));
        assertEquals("1\n", cli.run(("scan --count -t t" + at).split(" ")).out());
        assertEquals(
                "2\n",
                cli.run(("scan --count --since-expired -t t" + at).split(" ")).done());
    }

    private static boolean hasNote(CliHarness cli, String command) {
        return cli.run(command.split(" ")).err().contains("--since-expired includes");
    }
}
