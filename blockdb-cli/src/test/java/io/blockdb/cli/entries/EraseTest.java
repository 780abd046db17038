package io.blockdb.cli.entries;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.copies.BackupWriterFile;
import io.blockdb.service.Bookkeeping;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class EraseTest {
    @TempDir
    private Path temp;

    private static final String UNSEEN = "Erasure does not affect exports, evidence files or disk snapshots\n";

    private CliHarness cli;

    @BeforeEach
    void begin() {
        cli = new CliHarness(temp.resolve("data"));
        cli.run("table", "create", "people", "--erasable").done();
        cli.run("put", "ada", "the secret of Ada", "-t", "people").done();
        cli.run("put", "bob", "what Bob said", "-t", "people").done();
    }

    private List<Path> holding(String text) throws IOException {
        try (Stream<Path> files = Files.walk(temp.resolve("data"))) {
            return files.filter(Files::isRegularFile)
                    .filter(file -> {
                        try {
                            return new String(Files.readAllBytes(file), ISO_8859_1).contains(text);
                        } catch (IOException e) {
                            throw new java.io.UncheckedIOException(e);
                        }
                    })
                    .toList();
        }
    }

    private static void assertErased(String out, CliHarness.Result result) {
        assertEquals(UNSEEN, result.err());
        assertEquals(ExitCode.DONE, result.exit());
        assertEquals(out, result.out());
    }

    @Test
    void anErasureInADirectoryWarnsThatTheContinuousBackupMayKeepTheValue() throws IOException {
        assertEquals("", cli.run("erase", "--pending").err());
        BackupWriterFile.onDisk(temp.resolve("data"))
                .write(new BackupWriterFile.Content("id", "s3://books/db", "", "", false, "", ""));

        String erased = cli.run("erase", "ada", "-t", "people", "--revisions", "all", "--reason", "17")
                .err();
        assertTrue(erased.contains("the continuous backup s3://books/db may still have the value"), erased);
        String pending = cli.run("erase", "--pending").err();
        assertTrue(pending.contains("and not its continuous backup s3://books/db"), pending);
    }

    @Test
    void anOutboxMayBringTheValueBack() {
        cli.run("table", "create", Bookkeeping.TABLE_OF_RELAY.toString()).done();
        for (String which : List.of("ada --sequence 3", "bob --revisions all")) {
            CliHarness.Result erased = cli.run(("erase -t people --reason 17 -o json " + which).split(" "));
            assertTrue(erased.out().contains("\"warnings\":[\"an outbox writes to this database"), erased.out());
            assertTrue(erased.err().startsWith("Warning: an outbox"), erased.err());
        }
    }

    @Test
    void valueIsInNoFileAfterTheCommand() throws IOException {
        assertEquals(1, holding("secret of Ada").size());
        assertErased(
                "Successfully erased the value of ada (see _erasures, sequence 5)\n",
                cli.run("erase", "ada", "-t", "people", "--sequence", "3", "--reason", "asked for", "--author", "dpo"));
        assertEquals(List.of(), holding("secret of Ada"));
        cli.run("get", "ada", "-t", "people").failed(1, "Value erased (see _erasures, sequence 5)");
        cli.run("put", "ada", "another", "-t", "people")
                .failed(
                        1,
                        "Error: the value of this key was erased (see _erasures, sequence 5); the key accepts no other");
        assertEquals("what Bob said\n", cli.run("get", "bob", "-t", "people").done());
        assertTrue(cli.run("verify").done().contains("verified successfully"));
        assertTrue(
                cli.run("history", "ada", "-t", "people", "-o", "jsonl").done().contains("\"state\":\"erased\""));
        assertTrue(cli.run("stats").done().contains("Erasures:     0 pending\n"));
        assertEquals(
                "The value of ada was already erased (see _erasures, sequence 5)\n",
                cli.run("erase", "ada", "-t", "people", "--sequence", "3", "--reason", "again")
                        .done());
    }

    @Test
    void aRenamedRedisKeyIsNamedAndNotErased() throws IOException {
        cli.run("table", "create", "redis", "--policy", "versioned", "--erasable")
                .done();
        cli.run("put", "old", "moved", "-t", "redis").done();
        try (BlockDb db = BlockDb.open(temp.resolve("data"), Options.defaults())) {
            TableName redis = TableName.of("redis");
            db.write(new WriteBatch()
                    .put(redis, "new".getBytes(ISO_8859_1), "moved".getBytes(ISO_8859_1))
                    .delete(redis, "old".getBytes(ISO_8859_1)));
        }
        CliHarness.Result erased =
                cli.run("erase", "new", "-t", "redis", "--revisions", "all", "--reason", "17", "-o", "json");
        assertEquals(0, erased.exit());
        assertTrue(erased.err().startsWith("Warning: the key 'old' may have the value too"), erased.err());
        assertTrue(erased.out().matches("(?s).*\"warnings\": ?\\[\\s*\"the key 'old' .*"), erased.out());
        assertTrue(cli.run("history", "old", "-t", "redis").done().contains("moved"));
    }

    @Test
    void erasuresAreListed() {
        assertEquals("", cli.run("erase", "--list", "-o", "table").done());
        cli.run("erase", "bob", "-t", "people", "--sequence", "4", "--reason", "why not", "-o", "json")
                .done();
        String csv = cli.run("erase", "--list", "-o", "csv").done();
        assertTrue(
                csv.startsWith(
                        "key,encoding,table,sequence_number,erasure_sequence,timestamp,author,reason,state\nbob,"),
                csv);
        assertTrue(csv.contains(",people,4,5,"), csv);
        assertTrue(csv.endsWith(",why not,done\n"), csv);
        assertEquals(
                "",
                cli.run("erase", "--pending", "-o", "csv")
                        .done()
                        .lines()
                        .skip(1)
                        .findAny()
                        .orElse(""));
    }

    @Test
    void oneCommandErasesTheRevisionsOfARecord() throws IOException {
        cli.run("table", "create", "notes", "--policy", "versioned", "--erasable")
                .done();
        for (String value : List.of("old note 1", "old note 2", "newest note")) {
            cli.run("put", "ada", value, "-t", "notes").done();
        }
        for (String wrong : List.of(
                "--revisions all",
                "--revisions some --reason asked",
                "--revisions all --sequence 6 --reason asked",
                "--revisions all --list",
                "--revisions all --due")) {
            assertEquals(
                    ExitCode.USAGE,
                    cli.run(("erase ada -t notes " + wrong).split(" ")).exit(),
                    wrong);
        }
        assertEquals(
                ExitCode.USAGE, cli.run("erase", "--list", "--revisions", "all").exit());
        assertEquals(
                ExitCode.USAGE, cli.run("erase", "--due", "--revisions", "all").exit());
        cli.run("erase nobody -t notes --revisions all --reason asked".split(" "))
                .failed(1, "Key not found");

        assertErased(
                "Erased 2 values of ada; it has 1 value left\n",
                cli.run("erase ada -t notes --revisions older --reason asked".split(" ")));
        assertEquals(List.of(), holding("old note"));
        assertEquals(1, holding("newest note").size());
        String json = cli.run("erase ada -t notes --revisions all --reason asked -o json".split(" "))
                .done();
        assertTrue(json.contains("\"table\":\"notes\",\"erased\":1,\"remaining\":0,\"erasure_sequence\":11,"), json);
        assertEquals(List.of(), holding("newest note"));
    }

    @Test
    void aTableThatIsNotErasableIsReportedBeforeTheMissingSequence() {
        String why =
                " is not erasable. A value can be erased only if its table was erasable when the value was written";
        cli.run("put", "plain", "v").done();
        cli.run("erase", "plain").failed(ExitCode.USAGE, "Error: table 'default'" + why);

        assertEquals(
                ExitCode.DONE,
                cli.run("table", "alter", "people", "--erasable", "off").exit());
        CliHarness.Result formerly = cli.run("erase", "ada", "-t", "people");
        assertEquals(ExitCode.USAGE, formerly.exit());
        assertTrue(formerly.err().startsWith("Error: table 'people'" + why), formerly.err());
        assertTrue(formerly.err().contains("\n  --sequence 3  "), formerly.err());
        assertEquals(
                ExitCode.DONE,
                cli.run("erase", "ada", "-t", "people", "--sequence", "3", "--reason", "17")
                        .exit());
    }

    @Test
    void missingValuesAreReported() {
        CliHarness.Result asked = cli.run("erase", "ada", "-t", "people", "--reason", "asked for");
        assertEquals(ExitCode.USAGE, asked.exit());
        assertTrue(
                asked.err().startsWith("Error: --sequence is missing. The entries of ada are:\n  --sequence 3  2"),
                asked.err());
        assertTrue(asked.err().endsWith("Z  present\n"), asked.err());
        cli.run("erase", "nobody", "-t", "people").failed(1, "Key not found");
        assertEquals(ExitCode.USAGE, cli.run("erase").exit());
        assertEquals(ExitCode.USAGE, cli.run("erase", "ada", "--sequence", "3").exit());
        assertEquals(ExitCode.USAGE, cli.run("erase", "ada", "--list").exit());
        CliHarness.Result other = cli.run("erase", "bob", "-t", "people", "--sequence", "3", "--reason", "asked for");
        assertEquals(ExitCode.NO, other.exit());
        assertTrue(other.err().contains("another key"), other.err());
        assertEquals("", cli.run("erase", "--list", "-o", "table").done());
        CliHarness none = new CliHarness(temp.resolve("none"));
        none.run("erase", "ada", "-t", "people", "--sequence", "3", "--reason", "asked for")
                .failed(3, "Error: No database at " + temp.resolve("none"));
        assertFalse(Files.exists(temp.resolve("none")));
    }

    @Test
    void copiesAreListedAndPurgedOnRequest() throws IOException {
        Path quarantine = Files.createDirectories(temp.resolve("data").resolve("quarantine"));
        Path torn = Files.writeString(quarantine.resolve("0000000001.seg-from-96"), "the secret of Ada");
        CliHarness.Result named = cli.run("erase", "ada", "-t", "people", "--sequence", "3", "--reason", "asked for");
        assertEquals(ExitCode.DONE, named.exit());
        assertEquals("A copy may remain in " + torn + "; --purge-copies removes it\n" + UNSEEN, named.err());
        CliHarness.Result purged =
                cli.run("erase", "ada", "-t", "people", "--sequence", "3", "--reason", "asked for", "--purge-copies");
        assertEquals("Removed " + torn + "\n", purged.err());
        assertFalse(Files.exists(torn));
        assertEquals(List.of(), holding("secret of Ada"));
    }

    @Test
    @Tag("gate")
    void eraseAndBackupReportValuesLeftInABackup() throws IOException {
        Path backup = temp.resolve("backup");
        cli.run("backup", backup.toString()).done();
        CliHarness.Result erased = cli.run("erase", "ada", "-t", "people", "--sequence", "3", "--reason", "asked for");
        assertEquals(
                "A copy may remain in the backup " + backup + "; erasures do not change backups\n" + UNSEEN,
                erased.err());
        CliHarness.Result again = cli.run("backup", backup.toString());
        assertTrue(again.err().contains("but still in the files of the backup: 1 value."), again.err());
        assertEquals("", cli.run("backup", backup.toString()).err());
        cli.run("-d", backup.toString(), "get", "ada", "-t", "people")
                .failed(1, "Value erased (see _erasures, sequence 5)");
        assertEquals(ExitCode.DONE, cli.run("-d", backup.toString(), "verify").exit());
        CliHarness restored = new CliHarness(temp.resolve("restored"));
        assertEquals(ExitCode.DONE, restored.run("restore", backup.toString()).exit());
        assertEquals(ExitCode.DONE, restored.run("verify").exit());
        assertEquals(
                "", new String(restored.run("erase", "--pending", "-o", "table").outBytes(), ISO_8859_1));
    }
}
