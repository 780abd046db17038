package io.blockdb.cli.export;

import static io.blockdb.cli.fixtures.CliHarness.partialImport;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.Position;
import io.blockdb.base.TableName;
import io.blockdb.cli.backend.EmbeddedDatabase;
import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.db.Batch;
import io.blockdb.db.BlockDb;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Operation;
import io.blockdb.db.Options;
import io.blockdb.db.Proposal;
import io.blockdb.db.Revision;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.imports.rows.DataFormat;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.testing.Seed;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ExportTest {
    private static final TableName VERSIONS = TableName.of("versions, \"all\" of them");
    private static final TableName SECRETS = TableName.of("secrets");
    private static final long FAR = 4_000_000_000_000_000L;

    private final long seed = Seed.value();
    private final Random random = new Random(seed);
    private final String reproduce = "-Dblockdb.seed=" + seed;

    @TempDir
    private Path temp;

    private CliHarness cli;

    @BeforeEach
    void begin() {
        cli = new CliHarness(temp.resolve("data"));
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private byte[] randomBytes(int longest) {
        byte[] bytes = new byte[random.nextInt(longest)];
        String alphabet = "a,\"\n\r\t\\{}é€ ";
        if (random.nextInt(3) == 0) {
            random.nextBytes(bytes);
            return bytes;
        }
        StringBuilder text = new StringBuilder();
        for (int i = 0; i < bytes.length; i++) {
            text.append(alphabet.charAt(random.nextInt(alphabet.length())));
        }
        return bytes(text.toString());
    }

    /** Tables of all kinds, with keys and values of all kinds, some of them deleted, replaced, expired or erased. */
    private void fill(Path directory) throws IOException {
        try (BlockDb db = BlockDb.open(directory, Options.defaults())) {
            db.createTable(VERSIONS, TablePolicy.VERSIONED, false);
            db.createTable(SECRETS, TablePolicy.WRITE_ONCE, true);
            db.createTable(TableName.of("empty"), TablePolicy.VERSIONED, true);
            List<byte[]> keys = new ArrayList<>();
            for (int i = 0; i < 150; i++) {
                byte[] key = randomBytes(12);
                byte[] unique = new byte[key.length + 2];
                unique[0] = (byte) i;
                unique[1] = (byte) random.nextInt(256);
                System.arraycopy(key, 0, unique, 2, key.length);
                keys.add(unique);
                db.put(unique, randomBytes(40));
                db.put(TableName.of("written"), bytes("k" + i), randomBytes(40));
                db.put(SECRETS, unique, randomBytes(40));
                db.write(new WriteBatch().put(VERSIONS, unique, randomBytes(40), random.nextBoolean() ? FAR + i : 0));
            }
            for (int i = 0; i < 40; i++) {
                byte[] key = keys.get(random.nextInt(keys.size()));
                db.put(VERSIONS, key, randomBytes(5000));
                if (random.nextBoolean()) {
                    db.delete(VERSIONS, key);
                }
            }
            for (int block = 0; block < 20; block++) {
                WriteBatch many = new WriteBatch();
                for (int i = 0; i < 200; i++) {
                    byte[] key = bytes("one of many, " + block + "-" + i);
                    many.put(VERSIONS, key, bytes("so that there is more than some memtables hold"));
                }
                db.write(many);
            }
            Revision erased = db.find(SECRETS, keys.get(7));
            List<Operation> erase = List.of(new Operation.Erase(erased.sequence(), "asked for"));
            db.engine()
                    .apply(new Proposal(
                            Position.NONE, FAR - 1, null, List.of(new Batch("", erase, List.of(new byte[0]), null))));
            db.engine().sync();
        }
    }

    /** The tables of a database, and their keys with value and expiry. */
    private static List<String> answers(Path directory) throws IOException {
        List<String> answers = new ArrayList<>();
        try (BlockDb db = BlockDb.open(directory, Options.defaults().withReadOnly(true))) {
            for (var table : db.tables()) {
                answers.add(table.toString());
                try (var cursor = db.cursor(table.name(), KeyRange.all())) {
                    while (cursor.next()) {
                        Revision revision = cursor.revision();
                        if (revision.state() == Revision.State.PRESENT) {
                            answers.add(Arrays.toString(revision.key()) + " " + Arrays.toString(revision.value()) + " "
                                    + revision.expiresAt());
                        }
                    }
                }
            }
        }
        return answers;
    }

    @Test
    @Tag("gate")
    void importOfAnExportGivesTheSameAnswers() throws IOException {
        fill(cli.directory());
        List<String> expected = answers(cli.directory());
        for (String name : List.of("all.jsonl", "all.csv", "all.tsv", "all.csv.gz", "all.jsonl.gz")) {
            Path file = temp.resolve(name);
            CliHarness.Result exported = cli.run("export", "--output", file.toString());
            assertEquals(0, exported.exit(), exported.err());
            assertEquals("Note: 1 key left out: the value was erased\n", exported.err());
            assertTrue(
                    exported.out().matches("Exported [0-9,]+ keys of 5 tables as of block [0-9]+ to .*\n"),
                    exported.out());
            CliHarness copy = new CliHarness(temp.resolve("copy of " + name));
            copy.run("import", file.toString()).done();
            assertEquals(expected, answers(copy.directory()), () -> name + "; " + reproduce);
        }
        try (Stream<Path> files = Files.list(temp)) {
            assertFalse(files.anyMatch(path -> path.toString().endsWith(".part")));
        }
    }

    @Test
    @Tag("gate")
    void exportWorksWithoutTheIndex() throws IOException {
        fill(cli.directory());
        List<String> expected = answers(cli.directory());
        try (Stream<Path> index = Files.walk(cli.directory().resolve("index"))) {
            for (Path path : index.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(path);
            }
        }
        Map<String, String> before = cli.fingerprint();
        Path file = temp.resolve("all.csv");
        CliHarness.Result exported = cli.set("BLOCKDB_MEMTABLE_SIZE", "64KB").run("export", "-o", file.toString());
        assertEquals(0, exported.exit(), exported.err());
        assertEquals("""
                Note: the index is missing or far behind, so the ledger is read instead
                Note: the export omits any holds, rules, retention, indexes and grants; an admin can include them with --definitions
                Note: 1 key left out: the value was erased
                """, exported.err());
        assertEquals(before, cli.fingerprint());
        CliHarness copy = new CliHarness(temp.resolve("copy"));
        copy.run("import", file.toString()).done();
        assertEquals(expected, answers(copy.directory()), reproduce);
    }

    @Test
    void documentedForms() {
        cli.run("table", "create", "t", "--policy", "versioned", "--erasable").done();
        cli.run("put", "k\"1", "a,b\n", "-t", "t").done();
        cli.run("put", "AP8=", "", "--key-encoding", "base64").done();
        assertEquals("""
                {"type":"table","table":"t","policy":"versioned","erasable":true}
                {"table":"default","key":"AP8=","value":"","encoding":"base64"}
                {"table":"t","key":"k\\"1","value":"a,b\\n","encoding":"text"}
                """, cli.run("export").done());
        assertEquals("""
                type,table,key,value,encoding,expires_at
                table,t,,versioned erasable,text,
                put,default,AP8=,,base64,
                put,t,"k""1","a,b
                ",text,
                """, cli.run("export", "--format", "csv").done());
        assertEquals("""
                type\ttable\tkey\tvalue\tencoding\texpires_at
                table\tt\t\tversioned erasable\ttext\t
                put\tt\tk"1\ta,b\\n\ttext\t
                """, cli.run("export", "--format", "tsv", "-t", "t").done());
    }

    @Test
    void everyCommandWithCsvWritesItForSpreadsheets() {
        cli.run("put", "=key", " =1+1;@b").done();
        for (String command : List.of("export", "scan", "find", "diff", "history =key")) {
            String csv =
                    cli.run((command + " --for-spreadsheet").split(" ", -1)).done();
            assertTrue(csv.startsWith("\ufeff") && csv.endsWith("\r\n") && csv.contains("' =1+1;'@b"), csv);
        }
        assertTrue(cli.run("scan", "-o", "csv").done().contains(", =1+1;@b"));
        cli.run("scan", "--for-spreadsheet", "-o", "json").failed(2, "Error: --for-spreadsheet writes CSV, not json");
    }

    @Test
    void spreadsheetKeepsLeadingZerosAndLongNumbers() {
        cli.run("put", "007", "-1234567890123456").done();
        cli.run("put", "008", "{\"code\":\"0042\",\"long\":1234567890123456,\"short\":123456789012345}")
                .done();
        for (String command : List.of("export", "scan", "find", "diff", "log", "history 007")) {
            String csv =
                    cli.run((command + " --for-spreadsheet").split(" ", -1)).out();
            assertTrue(csv.contains("'-1234567890123456,") && !csv.contains("''"), csv);
            assertTrue(command.startsWith("history") || csv.contains("'007,"), csv);
        }
        assertTrue(cli.run("find", "--fields", "code,long,short", "--for-spreadsheet")
                .out()
                .endsWith("'008,text,'0042,'1234567890123456,123456789012345\r\n"));
        cli.run("put", "12E3", "-0012").done();
        assertTrue(cli.run("scan", "--for-spreadsheet").out().matches("(?s).*'12E3,[^\n]*'-0012.*"));
        assertFalse(cli.run("scan", "-o", "csv").done().contains("'"));
    }

    @Test
    void spreadsheetDoesNotReadValuesAsFormulas() throws IOException {
        List<String> values = List.of(
                "=1+2",
                "+41 79 1",
                "@x",
                "\tx",
                "\rx",
                "-1+2",
                "-a",
                "-1.",
                "-3.20",
                "-1,234.50",
                "3-1",
                "",
                "Zoë",
                "a\"b");
        cli.run("table", "create", "t", "--policy", "versioned").done();
        for (int i = 0; i < values.size(); i++) {
            cli.run("put", "-t", "t", "--", "k%02d".formatted(i), values.get(i)).done();
        }
        cli.run("put", "=k", "v", "-t", "t", "--ttl", "100").done();
        String csv = cli.run("export", "--for-spreadsheet").done();
        assertTrue(csv.startsWith("\ufefftable,key,value,encoding,expires\r\nt,'=k,v,text,20"), csv);
        assertTrue(csv.endsWith("""
                t,k00,'=1+2,text,
                t,k01,'+41 79 1,text,
                t,k02,'@x,text,
                t,k03,'\tx,text,
                t,k04,"'\rx",text,
                t,k05,'-1+2,text,
                t,k06,'-a,text,
                t,k07,'-1.,text,
                t,k08,-3.20,text,
                t,k09,"-1,234.50",text,
                t,k10,3-1,text,
                t,k11,,text,
                t,k12,Zoë,text,
                t,k13,"a""b",text,
                """.replace("\n", "\r\n")), csv);
        Path file = temp.resolve("people.csv");
        cli.run("export", "--for-spreadsheet", "-o", file.toString()).done();
        CliHarness copy = new CliHarness(temp.resolve("copy"));
        CliHarness.Result refused = copy.run("import", file.toString());
        assertEquals(2, refused.exit());
        assertTrue(refused.err().contains("these are not the columns of an export"), refused.err());
        assertFalse(Files.exists(copy.directory()));
        cli.run("export", "--for-spreadsheet", "--format", "jsonl")
                .failed(2, "Error: --for-spreadsheet writes CSV, not jsonl");
        cli.run("export", "--for-spreadsheet", "-o", "x.tsv").failed(2, "Error: --for-spreadsheet writes CSV, not tsv");
    }

    @Test
    void aFileThatCannotBeWrittenIsNamed() {
        cli.run("put", "a", "v").done();
        for (String option : List.of("--output", "--proofs")) {
            cli.run("export", option, "/dev/full").failed(3, "Error: cannot write /dev/full: No space left on device");
        }
    }

    @Test
    void onePartAsOfAHeight() {
        for (String key : List.of("a", "b1", "b2", "c")) {
            cli.run("put", key, "v").done();
        }
        assertEquals(
                List.of("b1", "b2"),
                cli.run("export", "--prefix", "b", "--format", "csv")
                        .done()
                        .lines()
                        .skip(1)
                        .map(ExportTest::key)
                        .toList());
        assertEquals(
                List.of("a", "b1"),
                cli.run("export", "--to", "c", "--at", "2", "--format", "csv")
                        .done()
                        .lines()
                        .skip(1)
                        .map(ExportTest::key)
                        .toList());
        cli.run("export", "--at", "99").failed(2, "Error: --at 99: there is no such block, the newest is 4");
        cli.run("export", "-t", "nope").failed(1, "Error: there is no table 'nope'");
        cli.run("export", "-t", "_keys")
                .failed(2, "Error: --table _keys: system tables are not exported; 'scan' prints them");
    }

    private static String key(String row) {
        return row.split(",")[2];
    }

    @Test
    void exportedFileIsNeverIncomplete() throws IOException {
        cli.run("put", "a", "v").done();
        Path file = Files.writeString(temp.resolve("there.csv"), "something else");
        cli.run("export", "-o", file.toString())
                .failed(2, "Error: --output: " + file + " already exists; --force replaces it");
        cli.run("export", "-o", temp.toString()).failed(2, "Error: --output: " + temp + " is a directory");
        cli.run("export", "-t", "nope", "--force", "-o", file.toString()).failed(1, "Error: there is no table 'nope'");
        assertEquals("something else", Files.readString(file));
        cli.run("export", "-o", file.toString(), "--force").done();
        assertEquals(2, Files.readAllLines(file).size());
        cli.run("export", "-o", "csv").failed(2, "Error: --output names the file; use --format csv to set the format");
        try (Stream<Path> files = Files.list(temp)) {
            assertEquals(
                    List.of("data", "there.csv"),
                    files.map(path -> path.getFileName().toString()).sorted().toList());
        }
        CliHarness none = new CliHarness(temp.resolve("none"));
        assertEquals(
                3, none.run("export", "-o", temp.resolve("x.csv").toString()).exit());
        assertFalse(Files.exists(temp.resolve("x.csv")));
    }

    @Test
    void expiredEntriesAreLeftOutOfAnImport() {
        cli.run("table", "create", "t", "--policy", "versioned").done();
        String out = cli.input("""
                        {"key":"a","value":"1","table":"t","expires_at":1000}
                        {"key":"b","value":"1","table":"t","expires_at":4000000000000000}
                        """).run("import", "-").done();
        assertTrue(out.endsWith(": imported 1, already there 0, failed 0, expired 1\n"), out);
        assertEquals(
                "{\"type\":\"table\",\"table\":\"t\",\"policy\":\"versioned\",\"erasable\":false}\n"
                        + "{\"table\":\"t\",\"key\":\"b\",\"value\":\"1\",\"encoding\":\"text\","
                        + "\"expires_at\":4000000000000000}\n",
                cli.run("export").done());
    }

    @Test
    void conflictingTableIsReportedAndTheRestIsRead() {
        cli.run("table", "create", "t", "--policy", "versioned").done();
        CliHarness.Result result = cli.input("""
                        {"type":"table","table":"t","policy":"write-once"}
                        {"type":"table","table":"t","policy":"versioned"}
                        {"type":"table","table":"u","policy":"sometimes"}
                        {"key":"b","value":"1","table":"t"}
                        """).run("import", "-");
        assertEquals(1, result.exit());
        assertEquals("""
                Error: line 1: table 't' exists and is versioned; the policy of a table never changes
                Error: line 3: policy must be write-once or versioned, is 'sometimes'
                """ + partialImport(1, "t"), result.err());
        assertTrue(result.out().endsWith(": imported 1, already there 1, failed 2\n"), result.out());
        cli.input("{\"type\":\"table\",\"table\":\"x\",\"policy\":\"versioned\"}")
                .run("batch", "-")
                .failed(2, "Error: line 1: type must be put or delete, is 'table'");
    }

    @Test
    void concurrentWritesDoNotChangeTheResult() throws Exception {
        try (BlockDb db = BlockDb.open(cli.directory(), Options.defaults().withWalSyncIntervalMillis(10))) {
            db.createTable(VERSIONS, TablePolicy.VERSIONED, false);
            for (int i = 0; i < 500; i++) {
                db.put(VERSIONS, bytes("k" + i), bytes("before"));
            }
            AtomicBoolean done = new AtomicBoolean();
            StoreSnapshot snapshot = new EmbeddedDatabase(db).now();
            CompletableFuture<Void> writer = CompletableFuture.runAsync(() -> write(db, done));
            try {
                for (int round = 0; round < 10; round++) {
                    ByteArrayOutputStream out = new ByteArrayOutputStream();
                    new Exporter(snapshot, null, KeyRange.all(), ExportRowWriter.of(DataFormat.TSV, out), null)
                            .fromIndex();
                    List<String> rows =
                            out.toString(StandardCharsets.UTF_8).lines().toList();
                    assertEquals(502, rows.size());
                    assertTrue(rows.subList(2, 502).stream().allMatch(row -> row.endsWith("\tbefore\ttext\t")));
                }
            } finally {
                done.set(true);
                writer.get();
            }
        }
    }

    private static void write(BlockDb db, AtomicBoolean done) {
        try {
            for (int i = 0; !done.get(); i++) {
                db.put(VERSIONS, bytes("k" + i % 700), bytes("after"));
                if (i % 3 == 0) {
                    db.delete(VERSIONS, bytes("k" + i % 700));
                }
                db.createTable(TableName.of("new" + i % 5), TablePolicy.VERSIONED, false);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
