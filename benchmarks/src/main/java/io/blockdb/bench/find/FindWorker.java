package io.blockdb.bench.find;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.TableName;
import io.blockdb.bench.engine.Sink;
import io.blockdb.bench.run.Directories;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Hits;
import io.blockdb.db.Options;
import io.blockdb.db.Query;
import io.blockdb.db.Snapshot;
import io.blockdb.db.WriteBatch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures searches by the fields of JSON records beside SQLite, which has the same records, and the same indexes on
 * expressions. The two take turns.
 */
@Command(name = "find", description = "Measures indexes of JSON fields beside SQLite.")
public final class FindWorker implements Callable<Integer> {
    private static final TableName TABLE = TableName.of("invoices");
    private static final String BY_CUSTOMER = "customer.id, date:desc";
    private static final String BY_TOTAL = "total";
    private static final int PAGE = 20;

    /** Only the last round counts: by then the JVM has compiled what is measured. */
    private static final int ROUNDS = 4;

    private static final int CACHE_BYTES = 512 << 20;

    /** How many invoices a customer has. */
    private static final int OF_CUSTOMER = 10;

    @Option(names = "--dir", required = true, description = "Where the databases are made; what is there is deleted.")
    private Path directory;

    @Option(names = "--entries", defaultValue = "1000000", description = "Records of about 300 bytes.")
    private int entries;

    @Option(names = "--batch", defaultValue = "1000", description = "Records of a batch, which is synced.")
    private int batch;

    @Option(names = "--reads", defaultValue = "50000", description = "Searches of each kind.")
    private int reads;

    @Option(
            names = "--loaded",
            defaultValue = "1000",
            description = "Records that are inserted before the indexes exist, without being measured.")
    private int loaded;

    /** Does the same in both databases. */
    private interface Side extends AutoCloseable {
        void insert(int from, String[] records) throws Exception;

        /** Creates an index, and returns when it is on disk. */
        void index(String name) throws Exception;

        void drop(String name) throws Exception;

        /** The invoices of a customer, the newest first. Returns how many there are. */
        int ofCustomer(int customer) throws Exception;

        /** The first page of the invoices over a total, the smallest first. */
        int over(int total) throws Exception;

        @Override
        void close() throws IOException;
    }

    private static String key(int number) {
        return "invoice-%08d".formatted(number);
    }

    private String json(int number) {
        Random random = new Random(number);
        return "{\"customer\":{\"id\":%d,\"name\":\"customer %d\"},\"date\":\"2026-%02d-%02dT%02d:%02d:%02dZ\",\"total\":%d,\"note\":\"%s\"}"
                .formatted(
                        random.nextInt(entries / OF_CUSTOMER),
                        number,
                        1 + random.nextInt(12),
                        1 + random.nextInt(28),
                        random.nextInt(24),
                        random.nextInt(60),
                        random.nextInt(60),
                        random.nextInt(1_000_000),
                        Long.toString(random.nextLong() >>> 1, 36).repeat(60).substring(0, 175));
    }

    private String[] records(int from, int to) {
        String[] records = new String[to - from];
        for (int i = 0; i < records.length; i++) {
            records[i] = json(from + i);
        }
        return records;
    }

    @Override
    public Integer call() throws Exception {
        Directories.delete(directory);
        Files.createDirectories(directory);
        try (Side blockdb = new BlockDbSide(directory.resolve("blockdb"));
                Side sqlite = new SqliteSide(directory.resolve("sqlite.db"))) {
            List<Side> sides = List.of(blockdb, sqlite);
            int part = Math.max(1, entries / 10 / batch) * batch;
            for (int from = 0; from < loaded; from += part) {
                String[] records = records(from, Math.min(loaded, from + part));
                for (Side side : sides) {
                    side.insert(from, records);
                }
            }
            for (Side side : sides) {
                side.index("by_customer");
                side.index("by_total");
            }

            long[] inserting = new long[2];
            for (int from = loaded; from < entries; from += part) {
                String[] records = records(from, Math.min(entries, from + part));
                for (int i = 0; i < 2; i++) {
                    long begun = System.nanoTime();
                    sides.get(i).insert(from, records);
                    inserting[i] += System.nanoTime() - begun;
                }
            }
            print("records inserted with two indexes, in synced batches of " + batch, entries - loaded, inserting);
            print(
                    "searches for the invoices of a customer",
                    reads,
                    searches(sides, (side, random) -> side.ofCustomer(random.nextInt(entries / OF_CUSTOMER))));
            print(
                    "first pages of " + PAGE + " invoices over a total",
                    reads,
                    searches(sides, (side, random) -> side.over(random.nextInt(990_000))));
            long[] building = new long[2];
            for (int round = 0; round < ROUNDS; round++) {
                for (Side side : sides) {
                    side.drop("by_customer");
                }
                building = time(sides, side -> side.index("by_customer"));
            }
            print("records indexed by a new index", entries, building);
            if (blockdb.ofCustomer(7) != sqlite.ofCustomer(7) || blockdb.over(7) != sqlite.over(7)) {
                throw new IllegalStateException("the databases find different records");
            }
        }
        return 0;
    }

    /** A search with a random condition. */
    private interface Searching {
        int on(Side side, Random random) throws Exception;
    }

    /** Measures the last of some rounds. */
    private long[] searches(List<Side> sides, Searching search) throws Exception {
        long[] nanos = new long[sides.size()];
        for (int round = 0; round < ROUNDS; round++) {
            int seed = round;
            nanos = time(sides, side -> {
                Random random = new Random(seed);
                long found = 0;
                for (int i = 0; i < reads; i++) {
                    found += search.on(side, random);
                }
                if (found == 0) {
                    throw new IllegalStateException("nothing was found");
                }
            });
        }
        return nanos;
    }

    /** A piece of work. */
    private interface Work {
        void on(Side side) throws Exception;
    }

    private static long[] time(List<Side> sides, Work work) throws Exception {
        long[] nanos = new long[sides.size()];
        for (int i = 0; i < nanos.length; i++) {
            long begun = System.nanoTime();
            work.on(sides.get(i));
            nanos[i] = System.nanoTime() - begun;
        }
        return nanos;
    }

    private static void print(String what, long count, long[] nanos) {
        System.out.printf(
                Locale.ROOT,
                "%-75s BlockDB %,9.0f/s  SQLite %,9.0f/s  ratio %.2f%n",
                what,
                count * 1e9 / nanos[0],
                count * 1e9 / nanos[1],
                (double) nanos[1] / nanos[0]);
    }

    private final class BlockDbSide implements Side {
        private final BlockDb db;

        BlockDbSide(Path path) throws Exception {
            db = BlockDb.open(path, Options.defaults().withPageCacheSize(CACHE_BYTES));
        }

        @Override
        public void insert(int from, String[] records) throws Exception {
            for (int i = 0; i < records.length; i += batch) {
                WriteBatch next = new WriteBatch();
                for (int j = i; j < Math.min(records.length, i + batch); j++) {
                    next.put(TABLE, key(from + j).getBytes(UTF_8), records[j].getBytes(UTF_8));
                }
                db.write(next);
            }
            db.buildIndexes((done, total) -> {});
        }

        @Override
        public void index(String name) throws Exception {
            db.createIndex(TABLE, name, name.equals("by_total") ? BY_TOTAL : BY_CUSTOMER, "");
            db.buildIndexes((done, total) -> {});
        }

        @Override
        public void drop(String name) throws Exception {
            db.deleteIndex(TABLE, name, "");
        }

        @Override
        public int ofCustomer(int customer) throws Exception {
            return read(Query.of(TABLE).where("customer.id = " + customer).order("date:desc"));
        }

        @Override
        public int over(int total) throws Exception {
            return read(
                    Query.of(TABLE).where("total >= " + total).order("total").limit(PAGE));
        }

        private int read(Query query) throws Exception {
            Snapshot snapshot = db.snapshot();
            Hits hits = snapshot.search(query);
            for (Hits.Hit hit : hits.hits()) {
                Sink.take(
                        hit.key(),
                        Objects.requireNonNull(snapshot.read(TABLE, hit).value()));
            }
            return (int) hits.count();
        }

        @Override
        public void close() throws IOException {
            db.close();
        }
    }

    private final class SqliteSide implements Side {
        private final Connection connection;
        private final PreparedStatement put;
        private final PreparedStatement ofCustomer;
        private final PreparedStatement over;

        SqliteSide(Path path) throws SQLException {
            connection = DriverManager.getConnection("jdbc:sqlite:" + path);
            execute("PRAGMA journal_mode=WAL");
            execute("PRAGMA synchronous=FULL");
            execute("PRAGMA cache_size=-" + (CACHE_BYTES >> 10));
            execute("CREATE TABLE invoices(k TEXT PRIMARY KEY, v TEXT) WITHOUT ROWID");
            put = connection.prepareStatement("INSERT INTO invoices VALUES(?, ?)");
            ofCustomer = connection.prepareStatement("SELECT k, v FROM invoices"
                    + " WHERE json_extract(v, '$.customer.id') = ? ORDER BY json_extract(v, '$.date') DESC");
            over = connection.prepareStatement("SELECT k, v FROM invoices"
                    + " WHERE json_extract(v, '$.total') >= ? ORDER BY json_extract(v, '$.total') LIMIT " + PAGE);
        }

        private void execute(String sql) throws SQLException {
            try (Statement statement = connection.createStatement()) {
                statement.execute(sql);
            }
        }

        @Override
        public void insert(int from, String[] records) throws SQLException {
            for (int i = 0; i < records.length; i += batch) {
                connection.setAutoCommit(false);
                for (int j = i; j < Math.min(records.length, i + batch); j++) {
                    put.setString(1, key(from + j));
                    put.setString(2, records[j]);
                    put.executeUpdate();
                }
                connection.commit();
                connection.setAutoCommit(true);
            }
        }

        @Override
        public void index(String name) throws SQLException {
            String fields = name.equals("by_total")
                    ? "json_extract(v, '$.total')"
                    : "json_extract(v, '$.customer.id'), json_extract(v, '$.date') DESC";
            execute("CREATE INDEX " + name + " ON invoices(" + fields + ")");
        }

        @Override
        public void drop(String name) throws SQLException {
            execute("DROP INDEX " + name);
        }

        @Override
        public int ofCustomer(int customer) throws SQLException {
            return read(ofCustomer, customer);
        }

        @Override
        public int over(int total) throws SQLException {
            return read(over, total);
        }

        private static int read(PreparedStatement select, int value) throws SQLException {
            int found = 0;
            select.setInt(1, value);
            try (ResultSet rows = select.executeQuery()) {
                while (rows.next()) {
                    Sink.take(rows.getBytes(1), rows.getBytes(2));
                    found++;
                }
            }
            return found;
        }

        @Override
        public void close() throws IOException {
            try {
                connection.close();
            } catch (SQLException e) {
                throw new IOException(e);
            }
        }
    }
}
