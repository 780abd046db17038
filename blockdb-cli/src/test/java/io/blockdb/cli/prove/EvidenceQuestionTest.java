package io.blockdb.cli.prove;

import static io.blockdb.testing.Await.await;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.blockdb.base.TableName;
import io.blockdb.cli.backend.PendingCount;
import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.cli.fixtures.Site;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.Revision;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.evidence.EvidencePage;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** From closing the books to the checked file, in a directory, on a server, and in a cluster with shards. */
@Tag("gate")
final class EvidenceQuestionTest {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final TableName PAY = TableName.of("pay");

    @TempDir
    private Path temp;

    private String where = "-d ./db";

    /** Runs a command. A word that begins with {@code ./} is in the test's folder. */
    private CliHarness.Result run(int exit, String command) {
        CliHarness.Result result = new CliHarness(temp)
                .unset("BLOCKDB_DATA_DIR")
                .set("HOME", temp.toString())
                .run(Stream.of((where + " " + command).split(" +"))
                        .map(word -> word.startsWith("./") ? temp.resolve(word).toString() : word.replace('\'', '"'))
                        .toArray(String[]::new));
        assertEquals(exit, result.exit(), () -> command + ": " + result.out() + result.err());
        return result;
    }

    /** Asserts that the output or the messages have a pattern, and returns its last group. */
    private static String assertSays(String pattern, CliHarness.Result result) {
        Matcher found = Pattern.compile(pattern, Pattern.DOTALL).matcher(result.out() + result.err());
        assertTrue(found.find(), () -> pattern + " is not in: " + result.out() + result.err());
        return found.group(found.groupCount());
    }

    private CliHarness.Result evidence(int exit, String options) {
        return run(exit, "evidence -t pay --output ./e.html " + options);
    }

    private CliHarness.Result check(int exit, String options) throws IOException {
        Files.write(temp.resolve("keys"), run(0, "key").outBytes());
        return run(exit, "check ./e.html --key ./keys " + options);
    }

    /** The data of the file, and all base64 in it decoded. */
    private String decoded() throws Exception {
        String data =
                EvidencePage.open(Files.readAllBytes(temp.resolve("e.html"))).data();
        return data
                + Pattern.compile("\"([A-Za-z0-9+/]+=*)\"")
                        .matcher(data)
                        .results()
                        .map(text -> text.group(1))
                        .filter(text -> text.length() % 4 == 0)
                        .map(text -> new String(Base64.getDecoder().decode(text), ISO_8859_1))
                        .collect(Collectors.joining("\n"));
    }

    @Test
    void inADirectory() throws Exception {
        closeTheBooksAndAnswer(1);
    }

    @Test
    void onAServer() throws Exception {
        onServers(List.of("a"), 1);
    }

    @ParameterizedTest(name = "shards: {0}")
    @ValueSource(ints = {1, 3})
    @Tag("full")
    void inACluster(int shards) throws Exception {
        onServers(List.of("a", "b", "c"), shards);
    }

    private void onServers(List<String> names, int shards) throws Exception {
        try (Site site = new Site(temp.resolve("site"), shards)) {
            site.start(names, names.size() == 1 ? Map.of() : Map.of("cluster.election_timeout", "3000"));
            where = "--url " + site.url("a");
            site.eventually("--url", site.url("a"), "put", "first", "write");
            await(
                    () -> site.attempt("--url", site.url("a"), "key").out().split("\\s+").length,
                    keys -> keys == names.size() * shards);
            closeTheBooksAndAnswer(names.size() / 2 + 1);
        }
    }

    private void closeTheBooksAndAnswer(int threshold) throws Exception {
        run(0, "table create pay --policy versioned --erasable --proved");
        run(0, "put -t pay k2 {'total':1,'note':'secret-draft'}");
        for (int i = 0; i < 8; i++) {
            run(0, "put -t pay k" + i + " {'total':100,'note':'" + (i == 2 || i == 5 ? "shown" : "secret") + "'}");
        }
        String ledger = assertSays("/([0-9a-f]{32})", run(0, "key"));
        String from =
                "--from " + assertSays("ends with block ([0-9.]+)", run(0, "checkpoint --roots --ledger " + ledger));
        String asked = "--threshold " + threshold + " -t pay ";
        assertSays("\"level\":11", run(0, "get level -t _format"));

        assertSays("add --allow-empty", evidence(1, from));
        assertFalse(Files.exists(temp.resolve("e.html")));
        evidence(0, from + " --allow-empty");
        assertSays("✓ pay, from .*: no change", check(0, asked + from));
        assertSays("has the true answer", run(0, "verify --evidence ./e.html"));

        run(0, "put in another-table");
        String idle = from + " --to "
                + assertSays("ends with block ([0-9.]+)", run(0, "checkpoint --roots --ledger " + ledger));
        evidence(0, idle + " --allow-empty");
        assertSays("✓.*: no change\n", check(0, asked + idle));

        run(0, "put -t pay k2 {'total':950} --on-behalf-of ann --reference T-1");
        run(0, "delete -t pay k5");
        assertSays("Reveals: ", evidence(0, from + " --sum total"));
        assertSays("✓.*1 changed, 1 deleted.*200 before, 950 after, difference 750", check(0, asked + from));
        assertTrue(decoded().contains("shown") && decoded().contains("\"root\":"), "the search finds text and base64");
        assertFalse(decoded().contains("secret"));
        assertFalse(decoded().lines().findFirst().orElseThrow().contains("{}"), "JavaScript of 0.3.0 cannot parse it");
        assertSays("answers another question", check(1, asked + from + " --author ann"));
        assertSays("has the true answer", run(0, "verify --evidence ./e.html"));

        for (String filter : List.of(" --author ann", " --reference T-1", " --where total>900", " --prefix k2")) {
            evidence(0, from + filter);
            String result = filter.contains("--reference") ? "1 changed; expiries are not listed" : "1 changed";
            assertSays(
                    "Signed: .*" + result + " \\(filtered.*1 of the period's 2 writes",
                    check(0, asked + from + filter));
            assertSays("Complete must be proved, but is signed", check(1, "--require genuine,complete"));
            assertFalse(decoded().contains("secret"));
        }
        evidence(0, from + " --author ann");
        check(0, "--author ann");
        assertSays("has the true answer", run(0, "verify --evidence ./e.html"));
        assertSays("answers another question", check(1, "--author bob"));
        allFourClaims(from);
        misspeltFiltersClearNobody(from);
        evidence(0, "--where total>900 --sum total");
        assertSays("Signed: .*1 record .*total: 950\n", check(0, asked + "--where total>900"));
        assertFalse(decoded().contains("note"));
        assertSays("has the true answer", run(0, "verify --evidence ./e.html"));
        evidence(0, "k2");
        assertSays("has the true answer", run(0, "verify --evidence ./e.html"));
        evidence(0, "--question log --from 2020-01-01");
        assertSays("has the true answer", run(0, "verify --evidence ./e.html"));

        assertSays("the server has chosen.*no key of another record", evidence(0, from + " --without-completeness"));
        assertFalse(Pattern.compile("\\{\"(count|roots|totals|state)\"")
                .matcher(decoded())
                .find());
        assertSays("has the true answer", run(0, "verify --evidence ./e.html"));
        assertSays("--from or --to", evidence(2, "--to 2200-01-01"));
    }

    private void allFourClaims(String from) throws IOException {
        evidence(0, from + " --format 3");
        assertSays("Recorded must be signed, but is open", check(1, "--require recorded"));
        evidence(0, from + " --kind changed,deleted");
        assertSays("--require takes", check(2, "--require all"));
        StringBuilder options = new StringBuilder("-o json --require genuine,complete,recorded,not-rewritten");
        List<String> ledgers = Pattern.compile("/([0-9a-f]{32})\\+")
                .matcher(run(0, "key").out())
                .results()
                .map(found -> found.group(1))
                .distinct()
                .toList();
        for (String ledger : ledgers) {
            assertSays("Not rewritten must be proved", check(1, options.toString()));
            Files.write(
                    temp.resolve(ledger),
                    run(0, "checkpoint --ledger " + ledger).outBytes());
            Files.write(
                    temp.resolve(ledger + ".json"),
                    run(0, "prove-consistency --from ./e.html --to ./" + ledger).outBytes());
            options.append(" --checkpoint ./" + ledger + " --consistency ./" + ledger + ".json");
        }
        assertEquals(
                "proved",
                JSON.readTree(check(0, options.toString()).out())
                        .at("/0/claims/not_rewritten/word")
                        .asText());
    }

    private void misspeltFiltersClearNobody(String from) throws IOException {
        assertSays("totl: unknown", evidence(0, from + " --sum totl"));
        assertSays(
                "no matching change \\(filtered by author '/nobody'",
                evidence(0, from + " --allow-empty --author /nobody"));
        assertSays("pass the previous day", evidence(2, "--allow-empty --from 2025-03-31 --to 2025-03-31"));
        assertSays("begins in the future", run(1, "log --from 2200-01-01"));
        String hint = "has the field totl \\(did you mean total";
        for (String question : List.of("diff " + from, "log " + from)) {
            assertSays(hint, run(1, question + " -t pay --changed-field totl"));
            run(0, question + " -t pay --changed-field total --author /nobody");
            assertSays(hint, evidence(2, "--allow-empty --changed-field totl --question " + question));
        }
        for (String question : List.of("diff " + from, "log " + from, "find")) {
            String options = "--allow-empty --question " + question + " --where ";
            assertSays(hint, evidence(2, options + "totl>900"));
            assertSays("total has an incompatible type", evidence(2, options + "total='950'"));
            evidence(0, options + "total>9000");
            assertSays("Condition: it skips erased values", check(0, ""));
        }
    }

    /** Writes, deletes, expiries and erasures in a random order, one a minute. Returns the last height. */
    private long writeRandomPast(Random random) throws IOException {
        AtomicReference<Instant> clock = new AtomicReference<>(Instant.parse("2025-03-30T10:00:00Z"));
        try (BlockDb db = BlockDb.open(temp.resolve("db"), Options.defaults().withClock(clock::get))) {
            db.createTable(PAY, TablePolicy.VERSIONED, true);
            for (int i = 0; i < 60; i++) {
                clock.set(clock.get().plusSeconds(60));
                byte[] key = ("k" + random.nextInt(8)).getBytes(UTF_8);
                List<Revision> puts = db.history(PAY, key).stream()
                        .filter(each -> each.value() != null)
                        .toList();
                WriteBatch batch = new WriteBatch().onBehalfOf(random.nextBoolean() ? "ann" : "bob", "T-" + i % 3);
                int choice = random.nextInt(6);
                if (choice == 0 && db.find(PAY, key) != null) {
                    db.write(batch.delete(PAY, key));
                } else if (choice == 1 && !puts.isEmpty()) {
                    db.erase(PAY, key, puts.get(random.nextInt(puts.size())).sequence(), "asked", "eve");
                } else {
                    db.write(batch.put(
                            PAY,
                            key,
                            ("{\"total\":" + random.nextInt(3) + "}").getBytes(UTF_8),
                            choice == 2 ? db.expiryAfter(Duration.ofSeconds(200)) : 0));
                }
            }
            db.rotateKey();
            return db.provedTables().set(PAY, true, "").height();
        }
    }

    @Test
    void theFileHasTheRowsOfTheList() throws Exception {
        Random random = Seed.random();
        long last = writeRandomPast(random);
        for (String question : List.of(
                "diff",
                "diff --kind expired,erased",
                "diff --author ann",
                "diff --changed-field total",
                "log",
                "log --kind added,erased",
                "log --reference T-1",
                "log --key-contains 3")) {
            long from = random.nextLong(last / 2);
            for (String period : List.of(
                    " --from " + from + " --to " + random.nextLong(from, last), " --from 2025-03-30T10:40:30Z")) {
                evidence(0, "--allow-empty --question " + question + period);
                assertEquals(
                        rows(run(0, question + period + " -t pay -o jsonl"), "kind"),
                        rows(check(0, "-o jsonl"), "kind"),
                        question + period);
            }
        }
        for (String moment : List.of("", " --at 30", " --at 30 --since-expired")) {
            evidence(0, "--allow-empty --question find" + moment);
            assertEquals(rows(run(0, "find pay -o jsonl" + moment), "value"), rows(check(0, "-o jsonl"), "value"));
        }
    }

    private static List<String> rows(CliHarness.Result result, String column) throws IOException {
        List<String> rows = new ArrayList<>();
        for (String line : result.out().lines().toList()) {
            JsonNode row = JSON.readTree(line);
            boolean isReason =
                    column.equals("value") && row.path("state").asText().equals("erasure");
            if (row.hasNonNull(column) && !isReason) {
                rows.add(row.get("key") + " " + row.get(column));
            }
        }
        return rows.stream().sorted().toList();
    }

    @Test
    void evidenceOfAnIdleTableExtendsToTheNewestBlockExceptInABackup() throws IOException {
        AtomicReference<Instant> clock = new AtomicReference<>(Instant.parse("2025-03-30T10:00:30Z"));
        try (BlockDb db = BlockDb.open(temp.resolve("db"), Options.defaults().withClock(clock::get))) {
            db.put(PAY, new byte[1], new byte[1]);
            db.provedTables().set(PAY, true, "");
            db.provedTables().build(PAY, (done, total) -> {});
            clock.set(Instant.parse("2025-09-30T10:00:30Z"));
            db.put(new byte[1], new byte[1]);
        }
        run(0, "backup ./copy --copy --with-keys");
        assertSays("✓ pay, until 2025-09-30 .*ends long before the present.*'checkpoint --roots'", evidence(0, ""));
        assertSays("has the true answer", run(0, "verify --evidence ./e.html"));
        run(0, "checkpoint --roots");
        CliHarness.Result advised = evidence(0, "");
        assertSays("✓ pay, until (?!2025)", advised);
        assertFalse(advised.err().contains("ends long before"), advised::err);
        where = "-d ./copy";
        assertSays("✓ pay, until 2025-03-30 .*no totals could be written", evidence(0, ""));
    }

    @Test
    void aTableCanBeProvedAfterThePeriod() {
        run(0, "table create pay --policy versioned");
        run(0, "put -t pay a 1");
        assertSays(
                "1 of the period's 1 write, as counted by 1 signer; for a proof.*a proved table",
                evidence(0, "--from 0"));
        assertSays("none of the tables .* is proved", run(2, "checkpoint --roots"));
        run(0, "table alter pay --proved");
        run(0, "put -t pay b 1");
        assertSays("✓.*: 1 added", evidence(0, "--from 0 --to 2"));
    }

    @Test
    @Tag("full")
    void theSuggestedPeriodFitsIntoAFile() throws IOException {
        AtomicReference<Instant> clock = new AtomicReference<>(Instant.parse("2025-03-30T10:00:00Z"));
        try (BlockDb db = BlockDb.open(temp.resolve("db"), Options.defaults().withClock(clock::get))) {
            for (int i = 1; i <= 20; i++) {
                clock.set(clock.get().plusSeconds(60));
                db.put(PAY, new byte[] {(byte) i}, new byte[1 << 20]);
            }
        }
        String from = assertSays("16 MiB.*part from (\\S+) on should fit", evidence(2, "--from 0"));
        assertSays("7 of the period's 7 writes", evidence(0, "--from " + from));
    }

    @Test
    void aPendingCountIsRepeatedOnlyWhileItAdvances() {
        Iterator<Integer> read = List.of(10, 20, 20, 30).iterator();
        assertThrows(
                IOException.class,
                () -> PendingCount.repeat(() -> {
                    throw new IOException("the count is pending: " + read.next());
                }));
        assertEquals(30, read.next());
    }

    @Test
    void aWrongQuestionWritesNothing() throws IOException {
        run(0, "put -t pay a 1");
        assertSays("--at belongs to", evidence(2, "--from 0 --at 1"));
        assertSays("log takes no 'prefix'", evidence(2, "--reference T-1 --prefix a"));
        assertSays("use diff", evidence(2, "--question log --kind expired"));
        assertSays("diff, log or find", evidence(2, "--question scan"));
        assertSays("ends before it begins", evidence(2, "--from 1 --to 0"));
        assertSays("--from or --to", evidence(2, "--from 99"));
        assertSays("leave out --format", evidence(2, "--from 0 --author ann --format 2"));
        assertFalse(Files.exists(temp.resolve("e.html")));
        assertSays("says nothing about changes of other records", evidence(0, "--from 0 --format 2"));
        assertSays("--table does not apply", check(2, "-t pay --from 0"));
    }
}
