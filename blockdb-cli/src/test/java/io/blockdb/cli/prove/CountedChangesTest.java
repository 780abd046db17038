package io.blockdb.cli.prove;

import static io.blockdb.cli.fixtures.CliHarness.assertSays;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.cli.fixtures.CliHarness.Result;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The commands say when their counts and sums cover more than the filters ask for. */
@Tag("gate")
final class CountedChangesTest {
    private static final String NET_EFFECT = "net effect of all authors' changes";

    @TempDir
    private Path temp;

    private CliHarness cli;
    private Path file;
    private String period;

    /** Ann corrects two notes. Bob then deletes one of these payments, and raises the other. */
    @BeforeEach
    void correctThePayments() {
        cli = new CliHarness(temp.resolve("db"));
        file = temp.resolve("e.html");
        run("table create pay --policy versioned").done();
        put("p1", 100, "a", "carl");
        put("p2", 200, "a", "carl");
        put("scan", 5, "a".repeat(140_000), "carl");
        period = " -t pay --from " + (Long.parseLong(run("checkpoint").out().split("\n", -1)[1]) - 1);
        put("p1", 100, "b", "ann");
        put("p2", 200, "b", "ann");
        run("delete -t pay p1 --on-behalf-of bob").done();
        put("p2", 9200, "b", "bob");
        put("scan", 5, "b".repeat(140_000), "dora");
    }

    private Result run(String command) {
        return cli.run(command.split(" ", -1));
    }

    private void put(String key, int total, String note, String user) {
        run("put -t pay " + key + " {\"total\":" + total + ",\"note\":\"" + note + "\"} --on-behalf-of " + user)
                .done();
    }

    private Result evidence(String options) {
        return cli.run(Stream.concat(
                        Stream.of(("evidence" + period + " " + options).split(" ", -1)),
                        Stream.of("--output", file.toString()))
                .toArray(String[]::new));
    }

    private Result check() throws IOException {
        Path keys = Files.write(temp.resolve("keys"), run("key").outBytes());
        return cli.run("check", file.toString(), "--key", keys.toString());
    }

    @Test
    void aDiffSaysThatItsTotalsIncludeOtherChanges() {
        Result ann = run("diff" + period + " --author /ann --sum total");
        assertEquals(
                "1 changed, 1 deleted\nsum(total): 300 before, 9200 after, difference 8900; " + NET_EFFECT + "\n",
                ann.out());
        assertSays(0, NET_EFFECT + ". To list only the matching changes, use 'log'", ann);
        assertSays(0, NET_EFFECT, run("diff" + period + " --author /ann --count -o json"));
        assertSays(0, NET_EFFECT, run("diff" + period + " --author /ann"));
        assertSays(
                0,
                "-100; net effect of matching and other changes",
                run("diff" + period + " --kind deleted --sum total"));
        assertTrue(run("diff" + period + " --author /dora --keys-only").done().endsWith("1 changed\n"));
        assertTrue(run("diff" + period + " --prefix p --sum total").done().endsWith("difference 8900\n"));
    }

    @Test
    void theEvidenceOfAnAuthorLeadsToTheLog() throws IOException {
        evidence("--author /ann --sum total").done();
        Result diff = check();
        assertSays(0, "2 records with matching changes, " + NET_EFFECT + ": 1 changed, 1 deleted (filtered", diff);
        assertSays(0, "difference 8900; " + NET_EFFECT + "\n", diff);
        assertSays(0, "--question log lists only those that match", diff);

        Result log = evidence("--author /ann --sum total --question log");
        assertSays(0, "UTC: 2 changed; expiries are not listed (filtered by author '/ann')", log);
        assertSays(0, "total: 300 before, 300 after, difference 0\n", log);
    }

    @Test
    void uncomparedRecordsAreNamedBeforeTheyAreDisclosed() throws IOException {
        cli.terminals("012").input("n\n");
        assertSays(1, "The field may be unchanged in 'scan'. The file discloses", evidence("--changed-field total"));
        assertFalse(Files.exists(file));
        assertSays(0, "unchanged in 'scan'", evidence("--changed-field total --yes"));

        cli.terminals("");
        assertSays(0, "unchanged in 'scan'", evidence("--changed-field total --sum total"));
        Result checked = check();
        assertSays(0, "1 changed, 1 deleted; 1 record could not be compared (filtered", checked);
        assertSays(0, "; including 1 record that could not be compared\n", checked);
        assertSays(0, "unchanged in 'scan'", checked);
        evidence("--changed-field total --prefix p").done();
    }

    @Test
    void listsWarnOfUncomparedChanges() {
        String warning = "changes that could not be compared";
        for (String command : new String[] {"diff", "diff --count", "log"}) {
            assertSays(0, warning, run(command + period + " --changed-field total"));
            assertFalse(run(command + period + " --changed-field total --author /bob")
                    .err()
                    .contains(warning));
        }
    }
}
