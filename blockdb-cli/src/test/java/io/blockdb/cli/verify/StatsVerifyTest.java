package io.blockdb.cli.verify;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.WriteBatch;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.MerkleTree;
import io.blockdb.proof.Origin;
import io.blockdb.proof.SigningKey;
import io.blockdb.proof.StateQuestion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class StatsVerifyTest {
    @TempDir
    private Path temp;

    private CliHarness cli;

    @BeforeEach
    void begin() {
        cli = new CliHarness(temp.resolve("data"));
    }

    @Test
    void statsBeginsAsDocumentedAndCreatesADatabase() {
        List<String> lines = cli.run("stats").done().lines().toList();
        assertEquals(
                List.of(
                        "BlockDB Statistics:",
                        "  Data directory: " + cli.directory(),
                        "  Memtable size limit: 64 MB",
                        "  WAL sync interval: every commit",
                        "  Compaction threshold: 4",
                        "  Blockchain batch size: 1000"),
                lines.subList(0, 6));
        assertTrue(lines.stream().anyMatch(line -> line.matches("  Blocks: +1, newest of height 0")), lines::toString);
        cli.run("get", "k").failed(1, "Key not found");
    }

    @Test
    @Tag("gate")
    void verifyBuildsRunsInTheGivenDirectory() throws IOException {
        try (BlockDb db = BlockDb.open(cli.directory(), Options.defaults())) {
            for (int first = 0; first < 70_000; first += 10_000) {
                WriteBatch batch = new WriteBatch();
                for (int i = first; i < first + 10_000; i++) {
                    batch.put(TableName.DEFAULT, ("k" + i).getBytes(UTF_8), new byte[1]);
                }
                db.write(batch);
            }
            db.provedTables().set(TableName.DEFAULT, true, "");
            db.provedTables().prove(StateQuestion.prefix(TableName.DEFAULT, new byte[0]), 1);
        }
        Path scratch = temp.resolve("scratch");
        cli.run("verify", "--temp-dir", scratch.toString())
                .failed(2, "Error: --temp-dir: " + scratch + " is not a directory that this user may write to");
        Files.setLastModifiedTime(Files.createDirectory(scratch), FileTime.fromMillis(0));
        cli.run("verify", "--temp-dir", scratch.toString()).done();
        assertTrue(Files.getLastModifiedTime(scratch).toMillis() > 0, "it was used");
        Files.delete(scratch); // Fails unless it is empty again.
    }

    @Test
    void statsExplainsItsCounts() {
        String stats = cli.run("stats").done();
        assertTrue(stats.matches("(?s).*\n  Entries: +2\n.*entry counts include system entries.*"), stats);
        assertTrue(stats.contains(" 0 created explicitly; 'table list' also shows implicit tables\n"), stats);
    }

    @Test
    void statsNotesThatItDoesNotReadTheServersConfiguration() throws IOException {
        String note = "does not read the server's configuration file";
        assertTrue(cli.set("BLOCKDB_CONFIG", "other.toml").run("stats").err().contains(note));
        cli.unset("BLOCKDB_CONFIG").run("stats").done();

        Files.writeString(temp.resolve("blockdb.toml"), "[database]\nwal_sync_interval = 1000\n");
        CliHarness.Result beside = cli.run("stats");
        assertEquals(0, beside.exit());
        assertTrue(beside.out().contains("\n  WAL sync interval: every commit\n"), beside.out());
        assertTrue(beside.err().contains(note), beside.err());
        cli.run("stats", "--output", "json").done();
    }

    @Test
    void settingsCanBeGivenOnEitherSideAndInTheEnvironment() {
        cli.set("BLOCKDB_COMPACTION_THRESHOLD", "7").set("BLOCKDB_BLOCKCHAIN_BATCH_SIZE", "5");
        String stats = cli.run(
                        "--memtable-size", "16mb", "stats", "--wal-sync-interval=1000", "--blockchain-batch-size", "50")
                .done();
        assertTrue(stats.contains("""
                          Memtable size limit: 16 MB
                          WAL sync interval: 1000 ms
                          Compaction threshold: 7
                          Blockchain batch size: 50
                        """), stats);
    }

    @Test
    void settingsAcceptTheValuesOfTheServerAndThoseOfEarlierCommands() {
        cli.set("BLOCKDB_CHECKPOINT_INTERVAL", "30s").set("BLOCKDB_WAL_SYNC_INTERVAL", "2s");
        assertTrue(cli.run("stats").done().contains("WAL sync interval: 2000 ms"));
        assertTrue(
                cli.run("stats", "--wal-sync-interval", "1099511627776").done().contains(": 1099511627776 ms"));
        cli.run("stats", "--signer", "").done();
        cli.run("stats", "--signing-key", "").failed(2, "Error: --signing-key: the name of a file is missing");
        cli.run("stats", "--vault-ca", "~ca.pem", "--signer", "command:/bin/false")
                .done();
    }

    @Test
    void statsShowUsedAndFreeDiskSpace() throws Exception {
        cli.run("put", "k", "v".repeat(5000)).done();
        Path kept = cli.directory().resolve("quarantine").resolve("old");
        Files.createDirectories(kept.getParent());
        Files.write(kept, new byte[2048]);
        String stats = cli.run("stats").done();
        assertTrue(
                stats.lines()
                        .anyMatch(line ->
                                line.matches("  Disk: +[0-9.]+ K?B: ledger [0-9.]+ K?B \\(values about [0-9]+ %\\),"
                                        + " index .*, tree .*, quarantine 2 KB")),
                stats);
        assertTrue(stats.lines().anyMatch(line -> line.matches("  Room: +[0-9.]+ [KMGT]?B can be written")), stats);
        String json = cli.run("stats", "--output", "json").done();
        assertTrue(json.contains("\"quarantine_bytes\":2048,"), json);
        assertTrue(json.contains("\"growth_bytes_per_day\":null,\"seconds_left\":null,"), json);
    }

    @Test
    void statsAsJson() {
        cli.run("put", "k", "v").done();
        String json = cli.run("stats", "--output", "json").done();
        assertTrue(json.contains("\"memtable_size_limit\":67108864,\"wal_sync_interval\":0,"), json);
        assertTrue(json.contains("\"blocks\":2,\"synced_blocks\":2,\"entries\":3,"), json);
    }

    @Test
    void verifyOfASoundDatabase() {
        cli.run("put", "k", "v").done();
        List<String> lines = cli.run("verify").done().lines().toList();
        assertEquals("Verifying blockchain integrity...", lines.get(0));
        assertEquals("✓ Blockchain integrity verified successfully", lines.get(1));
        assertTrue(cli.run("verify", "-o", "json")
                .done()
                .matches("\\{\"blockchain_valid\":true,\"blocks_verified\":2,\"entries_verified\":3,"
                        + "\"verification_time_ms\":[0-9]+,\"bytes_read\":[0-9]+,\"direct_reads\":(true|false)}\n"));
    }

    @Test
    void verifyOfAPart() {
        cli.run("put", "a", "1").done();
        cli.run("put", "b", "2").done();
        assertTrue(cli.run("verify", "--from", "1").done().contains("  2 blocks, 2 entries"));
        assertTrue(cli.run("verify", "--from", "3", "-o", "json").done().contains("\"blocks_verified\":0,"));
        String quick = cli.run("verify", "--quick").done();
        assertTrue(quick.contains("✓ No damage found in the part that was checked\n  3 blocks, no entries, "), quick);
        assertTrue(quick.endsWith("\n  Not checked: keys and values; the index\n"), quick);
        assertTrue(cli.run("verify", "--quick", "-o", "json")
                .done()
                .matches(".*\"entries_verified\":0,.*\"not_checked\":\\[\"keys and values\",\"the index\"]}\n"));
        cli.run("verify", "--from", "4").failed(2, "Error: --from: there is no block 4: the newest has height 2");
        cli.run("verify", "--from", "-1").failed(2, "Error: --from: there is no block -1");
    }

    @Test
    void verifyOfOneTableOrKey() {
        cli.run("table", "create", "t", "--policy", "versioned").done();
        cli.run("put", "k", "v", "-t", "t").done();
        cli.run("put", "k", "v").done();
        cli.run("put", "other", "v").done();
        String table = cli.run("verify", "--table", "t").done();
        assertTrue(table.contains("✓ No damage found in the part that was checked\n  5 blocks, 1 entry, "), table);
        assertTrue(table.endsWith("\n  Not checked: entries of other tables\n"), table);
        String key =
                cli.run("verify", "--key", "aw==", "--key-encoding", "base64").done();
        assertTrue(key.contains("  5 blocks, 1 entry, "), key);
        assertTrue(key.endsWith("\n  Not checked: entries of other keys\n"), key);
        assertEquals(2, cli.run("verify", "--table", "t", "--key", "absent").exit());
        cli.run("table", "create", "empty").done();
        assertEquals(
                "Note: The given table has no entries, so no entries were verified.\n",
                cli.run("verify", "--table", "empty").err());
        assertEquals("", cli.run("verify", "--table", "t", "--key", "k").err());
        cli.run("verify", "--quick", "--key", "k")
                .failed(2, "Error: --quick checks no entries: it cannot be combined with --table or --key");
        assertEquals(2, cli.run("verify", "--key", "").exit());
    }

    @Test
    void verifyAgainstARememberedCheckpoint() throws Exception {
        cli.run("put", "a", "1").done();
        Path note = temp.resolve("remembered");
        Files.writeString(note, "no note");
        CliHarness.Result none = cli.run("verify", "--checkpoint", note.toString());
        assertEquals(2, none.exit());
        assertTrue(none.err().startsWith("Error: --checkpoint " + note + " is not a checkpoint: "), none.err());
        assertEquals(2, cli.run("verify", "--verifier-key", "x").exit());
        assertEquals(
                2,
                cli.run("verify", "--from", "1", "--checkpoint", note.toString())
                        .exit());
        LedgerId other = LedgerId.of(new byte[LedgerId.LENGTH]);
        SigningKey key = SigningKey.of(new byte[SigningKey.SEED_LENGTH]);
        Checkpoint checkpoint = Checkpoint.sign(new Origin("blockdb", other), 2, MerkleTree.EMPTY_ROOT, List.of(key));
        Files.writeString(note, checkpoint.note());
        CliHarness.Result result = cli.run("verify", "--checkpoint", note.toString());
        assertEquals(1, result.exit());
        assertTrue(
                result.err().contains(note + " @0: this is not the ledger of the checkpoint: expected " + other),
                result.err());
    }

    @Test
    void verifyNamesThePlaceOfDamage() throws Exception {
        for (int i = 0; i < 5; i++) {
            cli.run("put", "k" + i, "value " + i).done();
        }
        Path segment;
        try (Stream<Path> files = Files.list(cli.directory().resolve("ledger"))) {
            segment = files.filter(file -> file.toString().endsWith(".seg"))
                    .findFirst()
                    .orElseThrow();
        }
        byte[] bytes = Files.readAllBytes(segment);
        int place = new String(bytes, java.nio.charset.StandardCharsets.ISO_8859_1).indexOf("value 2");
        bytes[place] ^= 1;
        Files.write(segment, bytes);

        CliHarness.Result result = cli.run("verify");
        assertEquals(1, result.exit());
        assertEquals("Verifying blockchain integrity...\n", result.out());
        List<String> err = result.err().lines().toList();
        assertEquals("✗ Blockchain integrity verification failed", err.get(0));
        assertTrue(err.get(1).matches("  ledger/" + segment.getFileName() + " @[0-9]+.*height 3.*"), result.err());
        CliHarness.Result json = cli.run("verify", "-o", "json");
        assertEquals(1, json.exit());
        assertTrue(json.out().contains("\"blockchain_valid\":false,\"blocks_verified\":"), json.out());
        assertTrue(
                json.out().matches("(?s).*\"expected\":\"[0-9a-f]{8}\",\"found\":\"[0-9a-f]{8}\",\"reason\".*"),
                json.out());
        assertTrue(json.out().contains("\"first_failure\":{\"file\":\"ledger/" + segment.getFileName()), json.out());
    }

    /** {@code --quick} does not read values, but the damaged one was found when the database was opened. */
    @Test
    void quickNamesTheBlockOfADamagedValue() throws Exception {
        for (int i = 0; i < 6; i++) {
            cli.run("put", "k" + i, "value " + i + " ".repeat(20_000)).done();
        }
        Path segment = cli.directory().resolve("ledger").resolve("0000000001.seg");
        byte[] bytes = Files.readAllBytes(segment);
        bytes[new String(bytes, java.nio.charset.StandardCharsets.ISO_8859_1).indexOf("value 5")] ^= 1;
        Files.write(segment, bytes);
        String whole = cli.run("verify").err();
        assertTrue(whole.contains("(height 6, sequence 7, table default, key k5)"), whole);
        String quick = cli.run("verify", "--quick").err();
        assertTrue(quick.contains("(height 6): value checksum mismatch"), quick);
    }

    @Test
    void memoryFileSystemIsNotReportedAsADisk() throws Exception {
        Path memory = Path.of("/dev/shm");
        assumeTrue(Files.isWritable(memory) && Files.getFileStore(memory).type().equals("tmpfs"));
        Path directory = Files.createTempDirectory(memory, "blockdb");
        try {
            CliHarness inMemory = new CliHarness(directory.resolve("data"));
            inMemory.run("put", "k", "v").done();
            String note = inMemory.run("verify").err();
            assertTrue(note.startsWith("Note: The data was read from memory and not from a disk"), note);
            assertTrue(inMemory.run("verify", "-o", "json").out().contains("\"direct_reads\":false,"));
        } finally {
            try (Stream<Path> files = Files.walk(directory)) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(file);
                }
            }
        }
    }

    @Test
    void commandsThatReadChangeNothing() throws Exception {
        cli.run("table", "create", "t", "--policy", "versioned").done();
        cli.run("put", "k", "v", "-t", "t").done();
        cli.run("put", "k", "v").done();
        Map<String, String> before = cli.fingerprint();
        cli.run("get", "k").done();
        cli.run("get", "k", "--at", "3", "-o", "json").done();
        cli.run("scan").done();
        cli.run("history", "k", "-t", "t").done();
        cli.run("table", "list").done();
        cli.run("verify").done();
        cli.run("stats").done();
        assertEquals(before, cli.fingerprint());
    }

    @Test
    void watchingAppendsALineEachTimeWithRates() {
        cli.run("stats", "--watch").failed(3, "Error: No database at " + cli.directory());
        cli.run("put", "k", "v").done();
        List<String> table = cli.run("stats", "--watch", "0.1", "--count", "3")
                .done()
                .lines()
                .toList();
        assertEquals(4, table.size());
        assertTrue(table.get(0).startsWith("TIME                     ENTRIES      PUTS/S"), table.get(0));
        assertTrue(table.get(1).matches("20[-0-9T:]+Z +3 +- +2 +- .*"), table.get(1));
        assertTrue(table.get(2).matches("20[-0-9T:]+Z +3 +0 +2 +0 .*"), table.get(2));
        String json =
                cli.run("stats", "--watch=0.1", "--count", "2", "-o", "json").done();
        assertTrue(json.lines().allMatch(line -> line.startsWith("{\"timestamp\":")), json);
        cli.run("stats", "--count", "2").failed(2, "Error: --count needs --watch");
        cli.run("stats", "--watch", "0").failed(2, "Error: --watch takes 0.1 to 86,400 seconds");
    }

    @Test
    void watchingShowsWhatAnotherProcessWrites() throws Exception {
        try (BlockDb db = BlockDb.open(cli.directory(), Options.defaults())) {
            String line = cli.run("stats", "--watch", "0.1", "--count", "1", "-o", "jsonl")
                    .done();
            assertTrue(line.contains("\"entries\":2,"), line);
            assertTrue(
                    line.contains(
                            "\"in_use_by\":\"process " + ProcessHandle.current().pid()),
                    line);
            db.put("k".getBytes(UTF_8), "v".getBytes(UTF_8));
            String stats = cli.run("stats").done();
            assertTrue(stats.matches("(?s).*\n  Entries: +3\n.*"), stats);
            assertTrue(
                    stats.contains(
                            "In use by:    process " + ProcessHandle.current().pid()),
                    stats);
        }
    }

    @Test
    void watchingOnATerminalReplacesTheOutput() {
        cli.run("put", "k", "v").done();
        cli.terminals("1").set("TERM", "xterm").set("COLUMNS", "60");
        String screen = cli.run("stats", "--watch", "0.1", "--count", "2").done();
        assertTrue(screen.startsWith("BlockDB Statistics:\n"), screen);
        assertTrue(screen.matches("(?s).*\u001b\\[[0-9]+A\u001b\\[JBlockDB Statistics:\n.*"), screen);
        assertTrue(screen.contains("\n  Per second: 0 puts, 0 blocks, 0 B of ledger\n"), screen);
        assertTrue(cli.input("put a b\nstats --watch 0.1 --count 1\n")
                .run("interactive")
                .done()
                .contains("  Per second: -\n"));
    }
}
