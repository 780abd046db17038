package io.blockdb.db.transactions;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.google.errorprone.annotations.Immutable;
import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.ConflictException;
import io.blockdb.db.Cursor;
import io.blockdb.db.KeyRange;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.Transaction;
import io.blockdb.db.TransactionScan;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.fixtures.Workload;
import io.blockdb.io.MemoryFileSystem;
import java.io.IOException;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The anomalies that isolation levels are defined by (Adya 1999; Berenson and others 1995). Each is a schedule of two or
 * three clients that ask whether they saw something impossible. Transactions never do. The same clients without
 * transactions always do, which shows that the schedules can find the anomaly.
 */
@Timeout(120)
class AnomaliesTest {
    private static final TableName T = TableName.of("accounts");

    /** A client that reads and writes, and at the end keeps or drops what it did. */
    interface Client {
        @Nullable
        String get(String key) throws IOException;

        int count(String prefix) throws IOException;

        void put(String key, String value) throws IOException;

        /** Returns whether the writes were kept. */
        boolean commit() throws IOException;

        void rollback();
    }

    private record InTransaction(Transaction transaction) implements Client {
        @Override
        public @Nullable String get(String key) throws IOException {
            byte[] value = transaction.get(T, bytes(key));
            return value == null ? null : new String(value, UTF_8);
        }

        @Override
        public int count(String prefix) throws IOException {
            int count = 0;
            try (TransactionScan scan = transaction.scan(T, KeyRange.prefix(bytes(prefix)))) {
                while (scan.next()) {
                    count++;
                }
            }
            return count;
        }

        @Override
        public void put(String key, String value) throws IOException {
            transaction.put(T, bytes(key), bytes(value));
        }

        @Override
        public boolean commit() throws IOException {
            try {
                transaction.commit();
                return true;
            } catch (ConflictException e) {
                return false;
            }
        }

        @Override
        public void rollback() {
            transaction.rollback();
        }
    }

    private record Without(BlockDb database) implements Client {
        @Override
        public @Nullable String get(String key) throws IOException {
            byte[] value = database.get(T, bytes(key));
            return value == null ? null : new String(value, UTF_8);
        }

        @Override
        public int count(String prefix) throws IOException {
            int count = 0;
            try (Cursor cursor = database.cursor(T, KeyRange.prefix(bytes(prefix)))) {
                while (cursor.next()) {
                    count++;
                }
            }
            return count;
        }

        @Override
        public void put(String key, String value) throws IOException {
            database.put(T, bytes(key), bytes(value));
        }

        @Override
        public boolean commit() {
            return true;
        }

        @Override
        public void rollback() {}
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    /** Runs clients in one order and returns whether the anomaly showed. The keys x and y begin with 0. */
    @Immutable
    @FunctionalInterface
    interface Schedule {
        boolean shows(List<Client> clients) throws IOException;
    }

    enum Anomaly {
        /** Two clients write both keys, and one key of each survives. */
        DIRTY_WRITE(clients -> {
            clients.get(0).put("x", "1");
            clients.get(1).put("x", "2");
            clients.get(1).put("y", "2");
            clients.get(1).commit();
            clients.get(0).put("y", "1");
            clients.get(0).commit();
            return !read(clients, "x").equals(read(clients, "y"));
        }),
        /** G1a: a client sees a write that is rolled back. */
        ABORTED_READ(clients -> {
            clients.get(0).put("x", "1");
            String seen = clients.get(1).get("x");
            clients.get(0).rollback();
            return "1".equals(seen);
        }),
        /** G1b: a client sees a value that its writer replaced before it committed. */
        INTERMEDIATE_READ(clients -> {
            clients.get(0).put("x", "1");
            String seen = clients.get(1).get("x");
            clients.get(0).put("x", "2");
            clients.get(0).commit();
            return "1".equals(seen);
        }),
        /** G1c: each of two clients sees the other's write. */
        CIRCULAR_READ(clients -> {
            clients.get(0).put("x", "1");
            clients.get(1).put("y", "2");
            boolean first = "2".equals(clients.get(0).get("y"));
            boolean second = "1".equals(clients.get(1).get("x"));
            return commits(clients) == 2 && first && second;
        }),
        /** Two clients add to the same value, and one addition is lost. */
        LOST_UPDATE(clients -> {
            String first = clients.get(0).get("x");
            String second = clients.get(1).get("x");
            clients.get(0).put("x", first + "a");
            clients.get(1).put("x", second + "b");
            int kept = commits(clients);
            return read(clients, "x").length() != 1 + kept;
        }),
        /** G-single: a client sees one of two writes that belong together. */
        READ_SKEW(clients -> {
            String x = clients.get(0).get("x");
            clients.get(1).put("x", "1");
            clients.get(1).put("y", "1");
            clients.get(1).commit();
            return !String.valueOf(x).equals(clients.get(0).get("y"));
        }),
        /** G2-item: each of two clients writes one key because the other key is 0. */
        WRITE_SKEW(clients -> {
            boolean first = "0".equals(clients.get(0).get("y"));
            boolean second = "0".equals(clients.get(1).get("x"));
            clients.get(0).put("x", "1");
            clients.get(1).put("y", "1");
            return commits(clients) == 2 && first && second;
        }),
        /** G2: each of two clients adds a key because there is none of a kind. */
        PHANTOM(clients -> {
            boolean first = clients.get(0).count("guest") == 0;
            boolean second = clients.get(1).count("guest") == 0;
            clients.get(0).put("guest1", "");
            clients.get(1).put("guest2", "");
            return commits(clients) == 2 && first && second;
        }),
        /** A client that only reads sees the second of two writers, but not the first. */
        READ_ONLY_ANOMALY(clients -> {
            String x = clients.get(1).get("x");
            String y = clients.get(1).get("y");
            clients.get(0).put("y", "2");
            clients.get(0).commit();
            boolean seen = "0".equals(clients.get(2).get("x"))
                    && "2".equals(clients.get(2).get("y"));
            clients.get(2).commit();
            clients.get(1).put("x", x + y);
            return clients.get(1).commit() && seen;
        });

        private final Schedule schedule;

        Anomaly(Schedule schedule) {
            this.schedule = schedule;
        }

        /** Commits the first two clients, and returns how many succeed. */
        private static int commits(List<Client> clients) throws IOException {
            int kept = clients.get(0).commit() ? 1 : 0;
            return kept + (clients.get(1).commit() ? 1 : 0);
        }

        /** What a client that begins after the others reads. */
        private static String read(List<Client> clients, String key) throws IOException {
            return String.valueOf(clients.get(3).get(key));
        }
    }

    /** A client that begins with its first operation. */
    private static final class Late implements Client {
        private final Function<BlockDb, Client> begin;
        private final BlockDb database;
        private @Nullable Client client;

        Late(Function<BlockDb, Client> begin, BlockDb database) {
            this.begin = begin;
            this.database = database;
        }

        private Client client() {
            Client begun = client;
            if (begun == null) {
                begun = begin.apply(database);
                client = begun;
            }
            return begun;
        }

        @Override
        public @Nullable String get(String key) throws IOException {
            return client().get(key);
        }

        @Override
        public int count(String prefix) throws IOException {
            return client().count(prefix);
        }

        @Override
        public void put(String key, String value) throws IOException {
            client().put(key, value);
        }

        @Override
        public boolean commit() throws IOException {
            return client().commit();
        }

        @Override
        public void rollback() {
            client().rollback();
        }
    }

    private static boolean shows(Anomaly anomaly, Function<BlockDb, Client> begin) throws IOException {
        try (BlockDb database = BlockDb.open(Workload.ROOT, Workload.options(new MemoryFileSystem(), 1))) {
            database.createTable(T, TablePolicy.VERSIONED, false);
            database.write(new WriteBatch().put(T, bytes("x"), bytes("0")).put(T, bytes("y"), bytes("0")));
            List<Client> clients = List.of(
                    new Late(begin, database),
                    new Late(begin, database),
                    new Late(begin, database),
                    new Late(begin, database));
            return anomaly.schedule.shows(clients);
        }
    }

    @ParameterizedTest
    @EnumSource
    void onlyClientsWithoutTransactionsSee(Anomaly anomaly) throws IOException {
        assertEquals(true, shows(anomaly, Without::new), "the schedule must be able to show it");
        assertEquals(false, shows(anomaly, database -> new InTransaction(database.begin())));
    }
}
