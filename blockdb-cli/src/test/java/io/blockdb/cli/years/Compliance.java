package io.blockdb.cli.years;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blockdb.client.BlockDbClient;
import io.blockdb.client.Key;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Decides what is kept and what is erased, by retention.md and erase.md. It repeats each decision in every database. */
final class Compliance {
    /** This is between one season and two, so no value becomes due during a check. */
    private static final Duration VISITS_STAY = Duration.ofDays(200);

    private final List<Books> all;

    /** The customer whose visits a hold protects, or null. */
    private String held;

    Compliance(List<Books> all) {
        this.all = all;
    }

    void lengthenPeriods(Deployment database) throws Exception {
        database.admin().run("table alter visits --erase-after %dd", VISITS_STAY.toDays());
        database.admin().run("table alter contracts --keep 10y");
    }

    /** Releases the hold if there is one. Otherwise places one on the visits of a customer. */
    void placeOrReleaseHold(String customer) throws Exception {
        for (Books books : all) {
            if (held == null) {
                books.database().admin().run("hold place lawsuit --table visits --prefix %s/ --reason court", customer);
            } else {
                books.database().admin().run("hold release lawsuit --reason settled");
            }
        }
        held = held == null ? customer : null;
    }

    /** Waits until the servers have erased by themselves what is due. */
    void awaitRetention() throws IOException {
        for (Books books : all) {
            books.model()
                    .eraseOlder(Application.VISITS, VISITS_STAY, key -> held != null && key.startsWith(held + "/"));
            try (BlockDbClient client =
                    books.database().client("root", books.database().machines).build()) {
                books.model().awaitErasures(client, Application.VISITS);
            }
        }
    }

    void eraseCustomer(String customer) throws Exception {
        for (Books books : all) {
            erase(books, Key.of(Application.CUSTOMERS, customer));
        }
    }

    /** Erases all values of a record. As soon as the command says that they are gone everywhere, that must be true. */
    void erase(Books books, Key key) throws Exception {
        for (String command : erasures(books.database(), key)) {
            // Each member is asked in turn. The backup collects erasures for a minute, unless somebody waits at the
            // leader.
            List<Machine> asked = new ArrayList<>(books.database().machines);
            await(
                    () -> {
                        Collections.rotate(asked, 1);
                        return books.database().admin(asked.get(0)).json("%s --wait 2", command);
                    },
                    report -> report.path("erased_everywhere").asBoolean(true)
                            && !report.path("backup_pending").asBoolean());
        }
        Set<String> erased = new HashSet<>(books.model().secrets(false));
        books.model().erase(key);
        erased.retainAll(books.model().secrets(true));
        assertEquals(List.of(), books.secrets().placesOf(erased));
    }

    /** Not even an admin can erase a record that its table must keep. */
    void assertKept(Books books, Key key) throws Exception {
        for (String command : erasures(books.database(), key)) {
            books.database().admin().refuse("keep", "%s", command);
        }
    }

    /** The first year does it as in 0.3.0, with a command for each value. */
    private static List<String> erasures(Deployment database, Key key) throws IOException {
        String erase = "erase " + key.text() + " --table " + key.table() + " --reason request";
        if (database.release == Release.CURRENT) {
            return List.of(erase + " --revisions all");
        }
        List<String> commands = new ArrayList<>();
        try (BlockDbClient client = database.client("root", database.machines).build()) {
            client.history(key).forEach(entry -> commands.add(erase + " --sequence " + entry.sequence()));
        }
        return commands;
    }
}
