package io.blockdb.cli.entries;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.base.TimeText;
import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.RecordChange;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.io.Environment;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The command {@code diff} and the option {@code --since-expired}, on books that were closed at the end of March. */
@Tag("gate")
class DiffCommandTest {
    private static final TableName BOOKS = TableName.of("books");

    private CliHarness cli;

    private static byte[] bytes(String text) {
        return text.replace('\'', '"').getBytes(UTF_8);
    }

    @BeforeEach
    void write(@TempDir Path temp) throws IOException {
        cli = new CliHarness(temp.resolve("db")).set("HOME", temp.toString());
        AtomicLong clock = new AtomicLong(TimeText.parse("2025-03-30T10:00:00Z"));
        Environment real = Environment.system();
        try (BlockDb db = BlockDb.open(
                cli.directory(),
                Options.defaults()
                        .withEnvironment(new Environment(real.fileSystem(), clock::get, real.randomness())))) {
            db.createTable(BOOKS, TablePolicy.VERSIONED, true);
            WriteBatch march = new WriteBatch();
            Stream.of("erased", "back", "deleted", "hot", "same")
                    .forEach(key -> march.put(BOOKS, bytes(key), bytes("{'n':1,'to':'Ann'}")));
            long first = db.write(
                            march.put(BOOKS, bytes("expired"), bytes("a\nb"), TimeText.parse("2025-04-01T00:00:00Z")))
                    .sequence();
            clock.set(TimeText.parse("2025-04-02T10:00:00Z"));
            db.write(new WriteBatch()
                    .author("bob")
                    .put(BOOKS, bytes("back"), bytes("{'n':9.50,'to':'Ann'}"))
                    .delete(BOOKS, bytes("deleted")));
            db.write(new WriteBatch().author("eve").put(BOOKS, bytes("back"), bytes("{'n':1,'to':'Ann'}")));
            db.erase(BOOKS, bytes("erased"), first, "asked for", "eve");
            clock.set(TimeText.parse("2025-05-01T10:00:00Z"));
            for (int i = 0; i < RecordChange.EVENTS_MAX + 2; i++) {
                db.write(new WriteBatch()
                        .author(i == 0 ? "bob" : "")
                        .put(BOOKS, bytes("hot"), bytes("{'n':" + i + "}")));
            }
        }
        run("table alter books --proved");
    }

    private CliHarness.Result run(String line) {
        return run(0, line);
    }

    private CliHarness.Result run(int exit, String line) {
        CliHarness.Result result = cli.run(line.split(" ", -1));
        assertEquals(exit, result.exit(), line + ": " + result.err());
        return result;
    }

    @Test
    void anEndUserWhoseIdLooksLikeAPrincipalsIsNotMissedSilently() {
        String user = "00a1b2c3d4e5f607";
        run("put k 1 --on-behalf-of " + user).done();

        assertTrue(cli.run("diff", "--author", user).err().contains("ask for '/" + user + "'"));
        assertTrue(run("diff --author /" + user).done().contains(user));
        assertTrue(run("diff --author ffffffffffffffff").err().contains("by the principal ffffffffffffffff"));
    }

    @Test
    void printsTheSameWithAndWithoutProofs() {
        for (String mode : List.of("", " --verified", " --proved")) {
            String diff = "diff -t books" + mode + " --from 2025-03-31 ";
            CliHarness.Result april = run(diff + "--to 2025-04-30");
            assertEquals("""
                    changed back
                    @@ changed 2025-04-02T10:00:00Z by bob, entry 9
                    -n: 1
                    +n: 9.50
                    @@ changed 2025-04-02T10:00:00Z by eve, entry 11
                    -n: 9.50
                    +n: 1

                    deleted deleted
                    @@ deleted 2025-04-02T10:00:00Z by bob, entry 10
                    -{"n":1,"to":"Ann"}

                    erased erased
                    @@ erased 2025-04-02T10:00:00Z by eve, entry 3
                     (erased)

                    expired expired
                    @@ expired 2025-04-01T00:00:00Z, entry 8
                    -a\\nb

                    1 changed, 1 deleted, 1 expired, 1 erased
                    """, april.out());
            assertEquals(mode.equals(" --verified"), april.err().contains("that nothing is missing"), april.err());
            assertEquals(
                    """
                    key,kind,before,after,previous,encoding,before_state,after_state,fields,events,event_count
                    back,changed,,,,text,present,present,,"changed 2025-04-02T10:00:00Z by bob, entry 9; \
                    changed 2025-04-02T10:00:00Z by eve, entry 11",2
                    """,
                    run(diff + "--to 2025-04-30 --where n>5 --keys-only -o csv").out());
            assertEquals(
                    "2 changed, 1 deleted\nsum(n): 3 before, 102 after, difference 99; net effect of all authors' changes\n",
                    run(diff + "--author bob --sum n").out());
            assertEquals(
                    "1 added\n",
                    run("diff -t books --from 2001-01-01 --prefix s --count" + mode)
                            .out());
            for (String wrong : List.of("--to 1", "--to 99999", "--to 2200-01-01", "--kind moved", "--where n")) {
                run(2, diff + wrong);
            }
        }
    }

    @Test
    void aPastStateCanHaveWhatHasExpiredSince() {
        for (String read : List.of("scan -t books", "scan -t books --verified", "scan -t books --proved")) {
            assertEquals("5\n", run(read + " --count --at 2025-03-31").out());
            assertEquals(
                    "6\n",
                    run(read + " --count --at 2025-03-31 --since-expired").out());
            assertEquals(
                    "5\n",
                    run(read + " --count --at 2025-04-01 --since-expired").out());
        }
        run("get expired -t books --at 2 --since-expired");
        run(2, "get expired -t books --at 2 --since-expired --verified");
        run(2, "find books --since-expired");
    }

    @Test
    void aProvedListStatesThatTheAbsenceOfRecordingGapsIsNotProved() {
        run("put listed 1 -t books");
        for (String command : List.of("diff", "history listed")) {
            String said = run(command + " -t books --proved").err();
            assertTrue(said.contains("Not proved: that every change has reached the ledger"), said);
        }
    }

    @Test
    void aMisspeltNameIsNotTakenForNoChanges() {
        run("auth add-principal root --role admin");
        for (String mode : List.of("", " --verified", " --proved")) {
            String diff = "diff -t books --count" + mode + " --author ";
            assertEquals("2 added, 1 deleted\n", run(diff + "bob").out());
            String said = run(diff + "Root").err();
            assertTrue(
                    said.contains(
                            mode.isEmpty() ? "'Root' (no principal has this name)" : "'Root' (not by a principal"),
                    said);
        }
        assertTrue(run("diff -t books --proved --author eve").err().contains("✓"), "no principal has written");
        assertTrue(run("diff -t books --proved --author eve").err().contains("end user 'eve' (not by a principal"));
        for (String mode : List.of("", " --count", " --verified", " --proved")) {
            CliHarness.Result misspelt = run(3, "diff -t boks" + mode);
            assertEquals("", misspelt.out());
            assertTrue(misspelt.err().contains("'boks'") && !misspelt.err().contains("✓"), misspelt.err());
        }
    }

    @Test
    void whatASumOrAFilterLeavesOutIsInTheVerdictAndTheJson() {
        for (String mode : List.of("", " --verified", " --proved")) {
            String diff = "diff -t books -o json" + mode;
            assertLeavesOpen("sums", run(1, diff + " --prefix hot --sum m"));
            assertLeavesOpen("sums", run(diff + " --sum n"));
            assertLeavesOpen("gaps", run(1, diff + " --where m>1"));
            CliHarness.Result whole = run(diff + " --prefix hot --sum n");
            assertFalse(whole.out().contains("unproved"), whole.out());
            assertEquals(!mode.isEmpty(), whole.err().contains("✓"), whole.err());
        }
    }

    private static void assertLeavesOpen(String word, CliHarness.Result result) {
        assertTrue(result.out().contains("\"unproved\":[\"" + word + "\"]"), result.out());
        assertFalse(result.err().contains("✓"), result.err());
    }

    @Test
    void aListOfErasuresIsNotProvedComplete() {
        for (String kinds : List.of("erased", "changed,erased", "changed")) {
            CliHarness.Result list = run("diff -t books --proved -o json --kind " + kinds);
            assertEquals(kinds.equals("changed"), list.err().contains("✓"), list.err());
            assertEquals(!kinds.equals("changed"), list.out().contains("\"unproved\":[\"erasures\"]"), list.out());
        }
    }

    @Test
    void theJsonOfACountOrASumSaysThatItMayLackRecords() {
        run("put whole {\"n\":1,\"to\":\"Bo\"}");
        for (String totals : List.of("--where n>0 --count", "--sum n", "--group-by to")) {
            assertTrue(run("find books -o json " + totals).out().contains("\"unproved\":[\"gaps\"]"), totals);
            assertFalse(run("find -o json " + totals).out().contains("unproved"), totals);
        }
    }

    @Test
    void aNewExpiryIsADifference() {
        run("put -t books same {\"n\":1,\"to\":\"Ann\"} --ttl 30d");
        String out = run("diff -t books --from 2025-06-01").out();
        assertTrue(out.contains("\n-(never expires)\n+(expires 2"), out);
    }

    @Test
    void aSumWarnsOfMixedCurrencies() {
        run("put eur {\"n\":1,\"currency\":\"EUR\"}");
        assertEquals("", run("diff --sum n").err());
        run("put usd {\"n\":1,\"currency\":\"USD\"}");
        assertTrue(run("diff --sum n").err().contains("currencies EUR, USD"));
    }

    @Test
    void aDateInAnotherFormIsNoCutOfShards() {
        for (String date : List.of("31.03.2025", "1.4.2025", "12.31.2025", "31/03/2025")) {
            for (String command : List.of("diff --from ", "diff --proved --to ", "get a --at ", "export --at ")) {
                assertTrue(run(2, command + date).err().contains("2026-06-30"), command + date);
            }
        }
        assertTrue(run(2, "diff --from 1.4.02025").err().contains("'1.4.2025' is a cross-shard snapshot"));
    }

    @Test
    void eachStepShowsWhatItHasDone() {
        for (String value : List.of("{\"n\":90000}", "{\"n\":101}", "", "{\"n\":5}", "{\"n\":1,\"to\":\"Ann\"}")) {
            run(value.isEmpty() ? "delete -t books same" : "put -t books same " + value);
        }
        for (String mode : List.of("", " --verified", " --proved")) {
            assertEquals(
                    "changed same|@@ changed|-n: 1|+n: 90000|-to: \"Ann\"|@@ changed|-n: 90000|+n: 101|@@ deleted|-{\"n\":101}"
                            + "|@@ added|+{\"n\":5}|@@ changed|-n: 5|+n: 1|+to: \"Ann\"||1 changed|",
                    run("diff -t books --from 2025-06-01" + mode)
                            .out()
                            .replaceAll("(@@ \\w+) .*", "$1")
                            .replace('\n', '|'));
            String hot = run("diff -t books --from 2025-03-31 --prefix hot" + mode)
                    .out()
                    .replaceAll(" 2025.*", "");
            assertTrue(hot.startsWith("""
                    changed hot
                    @@ 2 earlier events, which 'history' shows
                    -{"n":1,"to":"Ann"}
                    @@ changed
                    +{"n":2}
                    @@ changed
                    -n: 2
                    +n: 3
                    """), hot);
        }
    }

    @Test
    void valuesThatTheFilterCannotCompareMarkTheResultAsIncomplete() {
        run("put -t books text {\"n\":\"12480.00\"}");
        run("put -t books text {\"n\":\"10480.00\"}");
        run("put -t books same {\"to\":\"Bo\"}");
        for (String mode : List.of("", " --verified", " --proved")) {
            String diff = "diff -t books --from 2025-06-01" + mode + " --where ";
            CliHarness.Result texts = run(1, diff + "n>1000");
            assertTrue(texts.out().contains("there may be more") && !texts.err().contains("✓"), texts.err());
            assertTrue(
                    texts.err().contains("n has an incompatible type or format in 2 values; for example, key 'text'"),
                    texts.err());
            assertTrue(run(1, diff + "too=1").err().contains("has the field too (did you mean to?)"));
            assertTrue(run(1, diff + "n>1000 --count -o json")
                    .out()
                    .contains("\"gaps\":[{\"field\":\"n\",\"missing\":1,\"unreadable\":2}]"));
            assertTrue(run(diff + "n:number>1000").out().endsWith("there may be more\n"));
            for (String more : List.of("jsonl", "json", "json --count", "json --kind deleted,changed")) {
                String json = run(diff + "n:number>1000 -o " + more).out();
                assertTrue(json.contains("\"unproved\":[\"gaps\"]}"), json);
            }
            // The record without the field was changed, not added.
            CliHarness.Result whole = run(diff + "n:number>1000 --kind added --count");
            assertEquals("1 added\n", whole.out());
            assertEquals(!mode.isEmpty(), whole.err().contains("✓"));
        }
    }
}
