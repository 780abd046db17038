package io.blockdb.system.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.client.Batch;
import io.blockdb.client.BlockDbClient;
import io.blockdb.client.Commit;
import io.blockdb.client.Key;
import io.blockdb.proof.ShardLayout;
import io.blockdb.system.fixtures.LaunchedServer;
import io.blockdb.testing.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The commands for proofs, with a server that has two shards. */
@Tag("full")
class ShardProofsIT {
    @TempDir
    private Path temp;

    private CliHarness cli;
    private ShardLayout layout;

    private String key(int shard) {
        return IntStream.iterate(0, i -> i + 1)
                .mapToObj(i -> "k" + i)
                .filter(key -> layout.shardOf(TableName.DEFAULT, key.getBytes(UTF_8)) == shard)
                .findFirst()
                .orElseThrow();
    }

    /** Runs a command, and returns a file with its output. */
    private String saved(String... command) throws IOException {
        return Files.writeString(
                        Files.createTempFile(temp, "proof", ""),
                        cli.run(command).done())
                .toString();
    }

    private void fails(int exit, String reason, String... command) {
        CliHarness.Result result = cli.run(command);
        assertEquals(exit, result.exit(), result.err());
        assertTrue(result.err().contains(reason), result.err());
    }

    @Test
    void provesEveryShard() throws Exception {
        try (LaunchedServer server = LaunchedServer.start(
                        temp.resolve("db"), "[cluster]\nshards = 2\nraft_port = " + Ports.reserve(), Ports.reserve());
                BlockDbClient client = BlockDbClient.builder(server.url()).build()) {
            cli = new CliHarness(temp)
                    .unset("BLOCKDB_DATA_DIR")
                    .set("BLOCKDB_URL", server.url())
                    .set("HOME", temp.toString());
            layout = ShardLayout.parse(
                    cli.run("get", "layout", "--table", "_shards", "--raw").outBytes());
            String ledger = layout.ledger(1).toString();
            String keys = cli.run("key").done();
            assertEquals(layout.firstKeys().get(0) + "\n" + layout.firstKeys().get(1) + "\n", keys);
            fails(ExitCode.USAGE, ledger, "checkpoint");
            fails(ExitCode.USAGE, "--ledger", "checkpoint", "--ledger", "x");
            fails(ExitCode.COULD_NOT, "there is no ledger", "checkpoint", "--ledger", "0".repeat(32));
            String older = saved("checkpoint", "--ledger", ledger);
            Commit commit = client.write(new Batch().put(Key.of(key(1)), "one").put(Key.of(key(0)), "zero"));

            checkBundle(commit.transaction(), keys);
            cli.run("check-receipt", saved("receipt", key(1)), "--key", keys).done();
            assertEquals(
                    cli.run("receipt", key(1)).done(),
                    cli.run("receipt", "--sequence", Long.toString(commit.sequence()), "--ledger", ledger)
                            .done());
            cli.run("check-consistency", older, saved("prove-consistency", "--from", older), "--key", keys)
                    .done();
            readVerified(ledger);
            assertEquals(
                    "one\n",
                    cli.run("get", key(1), "--at", Long.toString(commit.height() + 1))
                            .done());
        }
    }

    private void checkBundle(String id, String keys) throws IOException {
        String bundle = saved("tx", "receipt", id);
        assertTrue(cli.run("check-receipt", bundle, "--key", keys).done().contains("'default': " + key(0)));
        assertTrue(cli.run("check-receipt", bundle, "--key", keys, "--output", "json")
                .done()
                .contains("\"key\":\"" + key(1)));
        fails(
                ExitCode.NO,
                "give a key",
                "check-receipt",
                bundle,
                "--key",
                layout.firstKeys().get(0).toString());
        fails(ExitCode.NO, "no ledger has a commit", "tx", "receipt", "unknown");
    }

    private void readVerified(String ledger) {
        assertEquals(
                "one\n",
                cli.run(
                                "get",
                                key(1),
                                "--verified",
                                "--verifier-key",
                                layout.firstKeys().get(0).toString())
                        .proved());
        fails(
                ExitCode.USAGE,
                "--ledger",
                "key",
                "rotate",
                "--receipt",
                temp.resolve("handover").toString());
        String rotated = cli.run("key", "rotate", "--ledger", ledger).out().strip();
        assertTrue(rotated.contains(ledger), rotated);
        assertEquals("zero\n", cli.run("get", key(0), "--verified").proved());
        fails(ExitCode.COULD_NOT, "--verifier-key", "get", key(1), "--verified");
        assertEquals(
                "one\n",
                cli.run(
                                "get",
                                key(1),
                                "--verified",
                                "--verifier-key",
                                layout.firstKeys().get(0) + "," + rotated)
                        .proved());
        cli.set("HOME", temp.resolve("newcomer").toString());
        assertEquals("one\n", cli.run("get", key(1), "--verified").out());
    }
}
