package io.blockdb.cli.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.db.LedgerFork;
import io.blockdb.server.Server;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.testing.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code cluster compare}, {@code cluster choose} and {@code restore --detached}, on a backup and its original. */
@Tag("gate")
class ClusterChooseTest {
    @TempDir
    private Path root;

    private CliHarness original;
    private CliHarness copy;
    private String backup;

    @BeforeEach
    void backUp() throws IOException {
        original = new CliHarness(root.resolve("original"));
        copy = new CliHarness(root.resolve("copy"));
        backup = root.resolve("backup").toString();
        original.run("put", "common", "1").done();
        Files.writeString(original.directory().resolve("MEMBERS"), "00\n127.0.0.1:" + Ports.reserve() + "\n");
        original.run("backup", backup).done();
    }

    /** The history, key and value of each record that differs. */
    private List<String> differences(CliHarness cli, String... other) {
        CliHarness.Result result = cli.run(Stream.concat(Stream.of("cluster", "compare", "-o", "csv"), Stream.of(other))
                .toArray(String[]::new));
        List<String> rows = result.out()
                .lines()
                .skip(1)
                .map(line -> line.split(",", -1))
                .filter(cells -> !cells[5].startsWith("_"))
                .map(cells -> cells[0] + " " + cells[8] + "=" + cells[9])
                .toList();
        assertEquals(rows.isEmpty() ? ExitCode.DONE : ExitCode.NO, result.exit(), result.err());
        return rows;
    }

    @Test
    void aHistoryThatWasGivenUpCanStillBeCompared() throws IOException {
        assertEquals(ExitCode.DONE, copy.run("restore", backup).exit());
        String other = original.directory().toString();
        assertEquals(List.of(), differences(copy, other));
        assertTrue(copy.run("cluster", "compare").err().contains("was not compared"));
        original.run("put", "invoice", "120").done();
        copy.run("put", "invoice", "99").done();

        Map<String, String> before = copy.fingerprint();
        assertEquals(ExitCode.USAGE, copy.run("cluster", "choose", "--yes").exit());
        assertTrue(copy.run("cluster", "choose", "--other").err().contains("--yes"));
        assertEquals(before, copy.fingerprint());
        assertEquals(
                ExitCode.DONE, copy.run("cluster", "choose", "--other", "--yes").exit());

        assertFalse(Files.exists(copy.directory().resolve("ledger")));
        CliHarness kept = new CliHarness(copy.directory().resolve("quarantine/history-1"));
        assertEquals(List.of("this invoice=99", "other invoice=120"), differences(kept, other));
        new LedgerFork(2, 1).write(kept.directory(), 0);
        assertEquals(List.of("this invoice=99"), differences(kept));
    }

    @Test
    @Timeout(120)
    void aDetachedCopyIgnoresThePeersAndTheBackupOfTheOriginal() throws IOException {
        assertEquals(ExitCode.DONE, copy.run("restore", backup, "--detached").exit());
        ServerConfig config = ServerConfig.of(Map.of(
                "database.data_dir", copy.directory().toString(),
                "database.anchor_path", root.resolve("anchor").toString(),
                "server.port", Integer.toString(Ports.reserveForMember()),
                "cluster.peers", "node2:127.0.0.1:" + Ports.reserveForMember(),
                "backup.url", root.resolve("bucket").toString()));
        try (Server server = Server.start(config)) {
            original.unset("BLOCKDB_DATA_DIR")
                    .run("--url", "http://127.0.0.1:" + server.port(), "put", "k", "v")
                    .done();
        }
        assertEquals(
                List.of(),
                Stream.of("bucket", "anchor", "copy/raft")
                        .filter(name -> Files.exists(root.resolve(name)))
                        .toList());
    }
}
