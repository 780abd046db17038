package io.blockdb.system.years;

import static io.blockdb.testing.Await.await;

import io.blockdb.client.BlockDbClient;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import java.util.Set;

/** A database together with the model that it must equal, and with what it has lost. */
record Books(Deployment database, Model model, Secrets secrets, Losses losses) {
    Books(Deployment database, Model model) {
        this(database, model, new Secrets(database), new Losses());
    }

    /**
     * Each member has the histories of the model, and admits the losses. One member, which the seed chooses, also lists all records.
     *
     * @param quiet as for {@link Losses#assertInsideBreaks}
     */
    void assertContent(Random random, Instant quiet) throws IOException {
        Machine listing = database.machines.get(random.nextInt(database.machines.size()));
        for (Machine machine : database.machines) {
            try (BlockDbClient client =
                    database.client("root", List.of(machine)).build()) {
                model.assertHistories(client);
                model.assertIndex(client, Application.CUSTOMERS);
                model.assertIndex(client, Application.VISITS);
                if (machine.equals(listing)) {
                    model.assertRecords(client);
                }
            }
            try (BlockDbClient client =
                    database.client("shop", List.of(machine)).build()) {
                losses.assertInsideBreaks(client, quiet);
            }
        }
    }

    /** No erased value stays on a disk or in the backup. The same search finds each other value in all of these places. */
    void awaitOnlyErasedValuesGone() {
        Set<String> readable = model.secrets(false);
        await(() -> secrets.storesWithout(readable), List::isEmpty);
        Set<String> erased = model.secrets(true);
        await(() -> secrets.placesOf(erased), List::isEmpty);
    }
}
