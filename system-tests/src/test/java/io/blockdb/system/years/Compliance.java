package io.blockdb.system.years;

import static io.blockdb.testing.Await.await;
import static java.util.stream.Collectors.toSet;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.blockdb.client.BlockDbClient;
import io.blockdb.client.Key;
import io.blockdb.client.RefusedException;
import io.blockdb.db.Hold;
import io.blockdb.system.fixtures.Launched;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Decides what is kept and what is erased, by retention.md and erase.md. Each decision binds all databases. But it goes only to the
 * newest one, unless a command says that it must be repeated in the one before.
 */
final class Compliance {
    /** So a visit becomes due in the middle of a disaster's outage, and never during a check. */
    private static final Duration VISITS_STAY = Story.SEASON.plus(Disaster.EVE).plus(Disaster.OUTAGE.dividedBy(2));

    private static final Key SOME_INVOICE = Key.of(Application.INVOICES, "invoice-1");

    /** The oldest comes first. */
    private final List<Books> all;

    /** The prefix of the visits that each hold protects, by its name. The oldest comes first. */
    private final Map<String, String> holds = new LinkedHashMap<>();

    private int cases;

    /** Runs a command in one database, and returns what it has printed. */
    private interface Step {
        Printout runIn(Books books) throws Exception;
    }

    Compliance(List<Books> all) {
        this.all = all;
    }

    void lengthenPeriods(Deployment database) throws Exception {
        database.admin().run("table alter visits --erase-after %dh", VISITS_STAY.toHours());
        database.admin().run("table alter contracts --keep 10y");
    }

    private void runWhereAdvised(Step step) throws Exception {
        int database = all.size() - 1;
        while (step.runIn(all.get(database)).says("repeat the \\w+ there")) {
            database--;
        }
    }

    /** Releases the oldest hold if there is one. Otherwise places one on the visits of a customer. */
    void placeOrReleaseHold(Key customer) throws Exception {
        if (holds.isEmpty()) {
            place(decideHold(customer.text() + "/"));
            return;
        }
        String name = holds.keySet().iterator().next();
        holds.remove(name);
        runWhereAdvised(books -> books.database().admin().read("hold release %s --reason settled", name));
    }

    /** Decides on a hold that {@link #place} then places, and returns its name. */
    String holdVisitThatIsDueNext(Books books) {
        return decideHold(books.model()
                .oldestReadable(Application.VISITS, key -> !isHeld(key) && !key.startsWith(Application.CAMPAIGN))
                .text());
    }

    private String decideHold(String prefix) {
        cases++;
        holds.put("case-" + cases, prefix);
        return "case-" + cases;
    }

    void place(String hold) throws Exception {
        runWhereAdvised(books -> books.database()
                .admin()
                .read("hold place %s --table visits --prefix %s --reason court", hold, holds.get(hold)));
    }

    private boolean isHeld(String visit) {
        return holds.values().stream().anyMatch(visit::startsWith);
    }

    /** Waits until the servers have erased by themselves what is due. */
    void awaitRetention() throws IOException {
        for (Books books : all) {
            books.model().eraseOlder(Application.VISITS, VISITS_STAY, this::isHeld);
            try (BlockDbClient client = books.database().client("root").build()) {
                books.model().awaitErasures(client, Application.VISITS);
            }
        }
    }

    /** The holds stand, and their values are there. A visit without a hold shows that this check can fail. */
    void assertHeldValuesStay(Books books) throws Exception {
        try (BlockDbClient client = books.database().client("root").build()) {
            assertEquals(
                    holds.keySet(),
                    client.admin().holds().stream().map(Hold::name).collect(toSet()));
            for (Key visit : books.model().keys(Application.VISITS, false, this::isHeld)) {
                assertReadable(client, visit);
                RefusedException refusal = assertThrows(
                        RefusedException.class,
                        () -> client.erase(
                                visit, client.get(visit).orElseThrow().sequence(), "trial"));
                assertTrue(refusal.isRetained(), refusal::toString);
            }
            books.model().keys(Application.VISITS, true, key -> true).stream()
                    .findFirst()
                    .ifPresent(erased -> assertThrows(AssertionError.class, () -> assertReadable(client, erased)));
        }
    }

    private static void assertReadable(BlockDbClient client, Key visit) {
        assertNotNull(client.history(visit).iterator().next().value(), () -> "the held value " + visit + " is erased");
    }

    void eraseCustomer(Key customer) throws Exception {
        runWhereAdvised(books -> erase(books, customer));
        all.forEach(books -> books.model().erase(customer));
    }

    /** The same, but nobody waits for the members and the backup. */
    void beginErasure(Key customer) throws Exception {
        runWhereAdvised(books -> books.database().admin().read("%s --wait 0", erasure(customer)));
        all.forEach(books -> books.model().erase(customer));
    }

    /** Erases all values of a record. As soon as the command says that they are gone everywhere, that must be true. */
    Printout erase(Books books, Key key) throws Exception {
        // Each member is asked in turn. The backup collects erasures for a minute, unless somebody waits at the leader.
        List<Machine> asked = new ArrayList<>(books.database().machines);
        Launched.Outcome last = await(
                () -> {
                    Collections.rotate(asked, 1);
                    return books.database().admin(asked.get(0)).succeed("%s --wait 2 --output json", erasure(key));
                },
                Compliance::isGoneEverywhere);
        Set<String> erased = new HashSet<>(books.model().secrets(false));
        books.model().erase(key);
        erased.retainAll(books.model().secrets(true));
        assertEquals(List.of(), books.secrets().placesOf(erased));
        return Printout.of(last);
    }

    private static boolean isGoneEverywhere(Launched.Outcome erasure) {
        JsonNode report = Terminal.parse(erasure.out());
        return report.path("erased_everywhere").asBoolean(true)
                && !report.path("backup_pending").asBoolean();
    }

    /** Not even an admin can erase a record that its table must keep. */
    void assertKept(Books books, Key key) throws Exception {
        books.database().admin().refuse("keep", "%s", erasure(key));
    }

    private static String erasure(Key key) {
        return "erase " + key.text() + " --table " + key.table() + " --reason request --revisions all";
    }

    /** A temporary worker may read until {@link #dismissTemp}. */
    void hireTemp(Deployment database) throws Exception {
        database.admin().run("auth grant temp --role reader");
        assertTrue(tempMayRead(database));
    }

    void dismissTemp(Deployment database) throws Exception {
        database.admin().run("auth revoke temp --role reader");
    }

    void assertTempIsLockedOut(Deployment database) throws IOException {
        assertFalse(tempMayRead(database), "a revoked right is back");
    }

    private static boolean tempMayRead(Deployment database) throws IOException {
        try (BlockDbClient client = database.client("temp").build()) {
            return client.get(SOME_INVOICE).isPresent();
        } catch (RefusedException e) {
            assertEquals(403, e.status(), e::toString);
            return false;
        }
    }
}
