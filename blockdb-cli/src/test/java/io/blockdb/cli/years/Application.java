package io.blockdb.cli.years;

import io.blockdb.base.Author;
import io.blockdb.client.Batch;
import io.blockdb.client.BlockDbClient;
import io.blockdb.client.CheckpointStore;
import io.blockdb.client.Key;
import io.blockdb.db.JsonObjects;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/** The company's program. It writes for end users, verifies its invoices, and remembers its newest checkpoint all its life. */
final class Application {
    static final String INVOICES = "invoices";
    static final String CUSTOMERS = "customers";
    static final String VISITS = "visits";
    static final String CONTRACTS = "contracts";

    /** The prefix of the visits that a campaign brings. */
    static final String CAMPAIGN = "campaign/";

    private static final int CAMPAIGN_VISITS = 100_000;
    private static final int BATCH_SIZE = 5_000;
    private static final List<String> CLERKS = List.of("ann", "bob", "cem");

    /** Those who have not asked to be erased, the oldest first. */
    final List<String> customers = new ArrayList<>();

    private final Random random;
    private int sales;

    Application(Random random) {
        this.random = random;
    }

    /** Runs at each start. It still asks for the periods of the first day, which {@link Compliance} has lengthened. */
    void setUp(Deployment database) throws Exception {
        Terminal terminal = database.terminal("shop");
        terminal.run("table create invoices --policy versioned --proved --require total>0");
        terminal.run("table create customers --policy versioned --erasable");
        terminal.run("table create visits --erasable --erase-after 90d");
        terminal.run("table create contracts --erasable --keep 1y");
        terminal.run("index create customers by_secret --field secret");
        terminal.run("index create visits by_secret --field secret");
    }

    /** A new customer signs a contract and gets an invoice. The oldest customer moves house, and both visit the shop. */
    void sell(Books books) throws IOException {
        sales++;
        customers.add("customer-" + sales);
        Author clerk = Author.onBehalfOf(CLERKS.get(random.nextInt(CLERKS.size())), "T-" + sales);
        String author = "shop" + clerk;
        Map<Key, Map<String, Object>> writes = new LinkedHashMap<>();
        writes.put(Key.of(CONTRACTS, "contract-" + sales), Secrets.newValue(random));
        for (String customer : List.of(customers.get(0), "customer-" + sales)) {
            writes.put(Key.of(CUSTOMERS, customer), Secrets.newValue(random));
            writes.put(Key.of(VISITS, customer + "/" + sales), Secrets.newValue(random));
        }
        writes.put(Key.of(INVOICES, newestInvoice()), Map.of("total", 1L + random.nextInt(1000)));
        try (BlockDbClient client = connect(books.database())) {
            client.verified()
                    .transact(clerk, tx -> writes.forEach((key, value) -> tx.put(key, JsonObjects.toBytes(value))));
            writes.forEach((key, value) -> books.model().put(key, value, author));
            if (sales % 4 == 0) {
                Key cancelled = Key.of(INVOICES, "invoice-" + (sales - 1));
                client.verified().delete(cancelled, clerk);
                books.model().delete(cancelled, author);
            }
        }
    }

    /** Records a hundred thousand visits, which retention later erases at once. */
    void runCampaign(Books books) throws IOException {
        try (BlockDbClient client = connect(books.database())) {
            for (int written = 0; written < CAMPAIGN_VISITS; written += BATCH_SIZE) {
                Batch batch = new Batch();
                for (int i = 1; i <= BATCH_SIZE; i++) {
                    Key key = Key.of(VISITS, CAMPAIGN + (written + i));
                    Map<String, Object> value = Secrets.newValue(random);
                    batch.put(key, JsonObjects.toBytes(value));
                    books.model().put(key, value, "shop");
                }
                client.write(batch);
            }
        }
    }

    String newestInvoice() {
        return "invoice-" + sales;
    }

    private static BlockDbClient connect(Deployment database) throws IOException {
        return database.verifyingClient("shop")
                .checkpointStore(CheckpointStore.inFile(database.folder.resolve("shop.checkpoint")))
                .build();
    }
}
