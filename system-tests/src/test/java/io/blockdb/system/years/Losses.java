package io.blockdb.system.years;

import static java.time.temporal.ChronoUnit.SECONDS;
import static java.util.stream.Collectors.groupingBy;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.client.AsOf;
import io.blockdb.client.BlockDbClient;
import io.blockdb.client.Key;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/** The changes that one database lacks although they were acknowledged, and the checks that it admits each of them. */
final class Losses {
    private static final Pattern BREAK = Pattern.compile("Changes may be missing from (\\S+) until (\\S+): ");

    private record Loss(Key key, Instant time) {}

    private final List<Loss> all = new ArrayList<>();

    /** When each disaster could first have cost an entry. */
    private final List<Instant> disasters = new ArrayList<>();

    /** Checkpoints of histories that are lost. */
    private final List<Path> checkpoints = new ArrayList<>();

    private boolean inDisaster;
    private String tornTransactions = "";

    /** How many of the losses an auditor has asked about. */
    private int asked;

    /** Until the end of the season, entries after this time may be lost. */
    void beginDisaster(Instant safe) {
        disasters.add(safe);
        inDisaster = true;
    }

    void endSeason() {
        inDisaster = false;
    }

    boolean hasDisasterSince(Instant time) {
        return disasters.stream().anyMatch(time::isBefore);
    }

    /** An acknowledged entry is gone. That needs a disaster, and the backup must not have had it. */
    void addEntry(Key key, Instant time) {
        assertTrue(
                inDisaster && time.isAfter(disasters.get(disasters.size() - 1)),
                () -> key + " of " + time + " is lost, and the disasters began at " + disasters);
        all.add(new Loss(key, time));
    }

    /** A change in PostgreSQL has got no entry of its own. */
    void addChangeOfSource(Key key, Instant time) {
        all.add(new Loss(key, time));
    }

    void addCheckpoint(Path file) {
        checkpoints.add(file);
    }

    /** Takes the text of a file {@code LOST_TRANSACTIONS}. */
    void addTornTransactions(String text) {
        tornTransactions += text;
    }

    boolean listsAsTorn(Key survivor) {
        return new Printout(tornTransactions)
                .says("survived in shard \\d+: \\w+ '" + survivor.text() + "' in table " + survivor.table());
    }

    int count() {
        return all.size();
    }

    /**
     * Each loss lies inside a break that this member reports to the application.
     *
     * @param quiet a time at which nothing has happened. It shows that the check can fail
     */
    void assertInsideBreaks(BlockDbClient client, Instant quiet) {
        all.stream().collect(groupingBy(loss -> loss.key.table())).forEach((table, losses) -> {
            List<String> breaks = client.breaks(table, null, AsOf.NOW);
            losses.forEach(loss -> assertInside(breaks, loss));
        });
        List<String> breaks = client.breaks(Application.PAYMENTS, null, AsOf.NOW);
        assertEquals(disasters.isEmpty(), breaks.isEmpty(), breaks::toString);
        assertThrows(
                AssertionError.class,
                () -> assertInside(breaks, new Loss(Key.of(Application.PAYMENTS, "none"), quiet)),
                () -> "nothing was lost at " + quiet + ": " + breaks);
    }

    private static void assertInside(List<String> breaks, Loss loss) {
        assertTrue(
                BREAK.matcher(String.join("\n", breaks))
                        .results()
                        .anyMatch(span -> !loss.time.isBefore(Instant.parse(span.group(1)))
                                && !loss.time.isAfter(Instant.parse(span.group(2)))),
                () -> loss + " is in none of " + breaks);
    }

    /** Evidence about the time of a new loss gets no tick, and an audit never accepts a checkpoint of lost blocks. */
    void assertNoTick(Deployment database) throws Exception {
        Terminal auditor = database.terminal("auditor");
        for (List<Loss> ofTable : all.subList(asked, all.size()).stream()
                .collect(groupingBy(loss -> loss.key.table()))
                .values()) {
            Loss loss = ofTable.get(0);
            Path file = database.folder.resolve("lost.html");
            Instant second = loss.time.truncatedTo(SECONDS);
            // Only an admin gets the totals that a tick needs.
            database.admin()
                    .run(
                            "evidence --table %s --from %s --to %s --allow-empty --output %s",
                            loss.key.table(), second, second.plusSeconds(1), file);
            Printout verdict = auditor.read("check %s --key %s", file, database.publicKeys);
            assertFalse(verdict.says("✓"), verdict::text);
            assertTrue(verdict.says("Recorded +open .*may be missing"), verdict::text);
        }
        asked = all.size();
        for (Path checkpoint : checkpoints) {
            auditor.refuse(
                    "The history was changed", "audit --key %s --checkpoint %s", database.publicKeys, checkpoint);
        }
    }
}
