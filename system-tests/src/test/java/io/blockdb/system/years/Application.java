package io.blockdb.system.years;

import io.blockdb.base.Author;
import io.blockdb.client.Batch;
import io.blockdb.client.BlockDbClient;
import io.blockdb.client.BlockDbClientBuilder;
import io.blockdb.client.CheckpointStore;
import io.blockdb.client.Key;
import io.blockdb.db.JsonObjects;
import io.blockdb.proof.Checkpoint;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/** The company's program, which is no admin. It writes for end users, verifies its writes, and remembers its newest checkpoint. */
final class Application {
    static final String INVOICES = "invoices";
    static final String CUSTOMERS = "customers";
    static final String VISITS = "visits";
    static final String CONTRACTS = "contracts";
    static final String PAYMENTS = "payments";

    /** The prefix of the visits that a campaign brings. */
    static final String CAMPAIGN = "campaign/";

    private static final String CHECKPOINT = "shop.checkpoint";
    private static final int CAMPAIGN_VISITS = 100_000;
    private static final int BATCH_SIZE = 5_000;
    private static final List<String> CLERKS = List.of("ann", "bob", "cem");

    private final Random random;
    private int sales;

    Application(Random random) {
        this.random = random;
    }

    /** An admin runs this before each start. It still asks for the periods of the first day, which {@link Compliance} has lengthened. */
    void install(Deployment database) throws Exception {
        Terminal terminal = database.admin();
        terminal.run("table create payments --proved");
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
        Author clerk = Author.onBehalfOf(CLERKS.get(random.nextInt(CLERKS.size())), "T-" + sales);
        String author = "shop" + clerk;
        Map<Key, Map<String, Object>> writes = new LinkedHashMap<>();
        writes.put(Key.of(CONTRACTS, "contract-" + sales), Secrets.newValue(random));
        String oldest = sales == 1 ? "customer-1" : oldestCustomer(books).text();
        for (String customer : List.of(oldest, "customer-" + sales)) {
            writes.put(Key.of(CUSTOMERS, customer), Secrets.newValue(random));
            writes.put(Key.of(VISITS, customer + "/" + sales), Secrets.newValue(random));
        }
        writes.put(Key.of(INVOICES, newestInvoice()), Map.of("total", 1L + random.nextInt(1000)));
        try (BlockDbClient client = connect(books.database())) {
            client.verified()
                    .transact(clerk, tx -> writes.forEach((key, value) -> tx.put(key, JsonObjects.toBytes(value))));
            writes.forEach((key, value) -> books.model().put(key, value, author));
            // A disaster may have lost the invoice before.
            for (Key cancelled : books.model()
                    .keys(INVOICES, false, key -> sales % 4 == 0 && key.equals("invoice-" + (sales - 1)))) {
                client.verified().delete(cancelled, clerk);
                books.model().delete(cancelled, author);
            }
        }
    }

    /** Sells until each shard has a new block. The keys of one sale can all belong to the same shard. */
    void sellInEachShard(Books books) throws IOException {
        List<Checkpoint> before = checkpoints(books.database());
        do {
            sell(books);
        } while (checkpoints(books.database()).stream().anyMatch(head -> hasSize(before, head)));
    }

    private static boolean hasSize(List<Checkpoint> heads, Checkpoint head) {
        return heads.stream()
                .anyMatch(each -> each.origin().equals(head.origin()) && each.treeSize() == head.treeSize());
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

    /** The oldest of those who have not asked to be erased. */
    Key oldestCustomer(Books books) {
        return books.model().oldestReadable(CUSTOMERS, key -> true);
    }

    /** Fetches and remembers the newest checkpoint of each shard. */
    List<Checkpoint> checkpoints(Deployment database) throws IOException {
        try (BlockDbClient client = connect(database)) {
            return client.checkpoints();
        }
    }

    void forgetCheckpoints(Deployment database) throws IOException {
        try (DirectoryStream<Path> files = Files.newDirectoryStream(
                database.folder, file -> file.getFileName().toString().matches(CHECKPOINT + "(\\.\\p{XDigit}{32})?"))) {
            for (Path file : files) {
                Files.delete(file);
            }
        }
    }

    private static BlockDbClient connect(Deployment database) throws IOException {
        return client(database, database.machines).build();
    }

    static BlockDbClientBuilder client(Deployment database, List<Machine> asked) throws IOException {
        return database.client("shop", asked)
                .verifierKeys(Files.readString(database.publicKeys))
                .checkpointStore(CheckpointStore.inFile(database.folder.resolve(CHECKPOINT)));
    }
}
