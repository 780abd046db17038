package io.blockdb.system.years;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blockdb.client.Key;
import io.blockdb.system.fixtures.Launched;
import io.blockdb.system.fixtures.MovableClock;
import io.blockdb.system.fixtures.PostgresProcess;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/** A PostgreSQL with the company's stock, which BlockDB follows as follow.md says. */
final class Warehouse implements AutoCloseable {
    private static final String FOLLOWER = "follower";
    private static final long ARTICLES = 3;

    private PostgresProcess postgres;
    private final Random random;
    private final List<Map<String, Object>> rows = new ArrayList<>();

    /** The present name of the column that counts an article. */
    private String column = "amount";

    private int deliveries;
    private int migrations;

    Warehouse(Random random) throws Exception {
        this.postgres = new PostgresProcess();
        this.random = random;
    }

    void open(Books books) throws Exception {
        execute("CREATE TABLE stock (id int PRIMARY KEY, amount int)");
        for (long id = 1; id <= ARTICLES; id++) {
            execute("INSERT INTO stock VALUES (" + id + ", 10)");
            rows.add(new HashMap<>(Map.of("id", id, column, 10L)));
        }
        // The follower is no admin, so it prints what an admin must run.
        for (String command : Printout.of(attemptToFollow(books, "")).parts("(?m)^  blockdb-cli (.*)")) {
            books.database().admin().run("%s", command);
        }
        follow(books, "");
        rows.forEach(row -> expect(books, row, FOLLOWER + "/the follower#initial load"));
    }

    void takeDelivery(Books books) throws Exception {
        takeDeliveries(books, List.of(rows.get(random.nextInt(rows.size()))));
    }

    void takeDeliveryOfEachArticle(Books books) throws Exception {
        takeDeliveries(books, rows);
    }

    private void takeDeliveries(Books books, List<Map<String, Object>> delivered) throws Exception {
        for (Map<String, Object> row : delivered) {
            expect(books, row, deliver(row));
        }
        follow(books, "");
    }

    /**
     * A standby without the follower's slot takes over. Two deliveries reach it before the follower does.
     *
     * @param behind whether the former primary and the follower go on for a while, and record a delivery that the standby lacks
     */
    void promoteStandby(Books books, boolean behind) throws Exception {
        PostgresProcess former = postgres;
        PostgresProcess standby = new PostgresProcess(former);
        try {
            standby.await("pg_last_wal_replay_lsn() >= '" + execute("SELECT pg_current_wal_flush_lsn()") + "'");
            standby.promote();
            postgres = standby;
            // From PostgreSQL 17 on, the standby can have the slot.
            execute("SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots");
            for (int i = 0; i < 2; i++) {
                deliver(rows.get(1));
                books.losses().addChangeOfSource(key(rows.get(1)), Instant.now());
            }
            if (behind) {
                postgres = former;
                // The warning of a break has only whole seconds.
                MovableClock.advance(Duration.ofSeconds(2));
                Object amount = rows.get(0).get(column);
                takeDeliveries(books, rows.subList(0, 1));
                rows.get(0).put(column, amount);
            }
        } finally {
            former.close();
            postgres = standby;
        }
        catchUp(books);
    }

    /** Starts the follower after a loss on either side, and adds the option that it asks for. Then all records must be right again. */
    void catchUp(Books books) throws Exception {
        Launched.Outcome start = attemptToFollow(books, "");
        if (start.exit() != 0) {
            follow(books, Printout.of(start).part("[Rr]un follow with (--\\w+)"));
        }
        rows.stream()
                .filter(row -> !books.model().has(key(row), row))
                .forEach(row -> expect(books, row, FOLLOWER + "/the follower#repair"));
        check(books);
    }

    /** Changes every row. A delivery follows before the follower has seen that, so its entry must get a mark. */
    void migrate(Books books) throws Exception {
        migrations++;
        String name = "column_" + migrations;
        switch (migrations % 3) {
            case 1 -> {
                execute("ALTER TABLE stock ALTER " + column + " TYPE bigint USING " + column + " * 100");
                rows.forEach(row -> row.put(column, (long) row.get(column) * 100));
            }
            case 2 -> {
                execute("ALTER TABLE stock ADD " + name + " text DEFAULT 'Basel'");
                rows.forEach(row -> row.put(name, "Basel"));
            }
            default -> {
                execute("ALTER TABLE stock RENAME " + column + " TO " + name);
                rows.forEach(row -> row.put(name, row.remove(column)));
                column = name;
            }
        }
        String author = deliver(rows.get(0));
        expect(books, rows.get(0), author + " | may include a migration");
        rows.stream().skip(1).forEach(row -> expect(books, row, FOLLOWER + "/the follower#repair"));
        follow(books, "");
        check(books);
    }

    private void check(Books books) throws Exception {
        books.database().terminal(FOLLOWER).run("follow %s --check", postgres.url());
    }

    /** Returns the author that the change must get. */
    private String deliver(Map<String, Object> row) throws SQLException {
        deliveries++;
        execute("""
                SELECT pg_logical_emit_message(true, 'blockdb', '{"user": "dora", "reference": "D-%s"}');
                UPDATE stock SET %s = %s + 1 WHERE id = %s
                """.formatted(deliveries, column, column, row.get("id")));
        row.put(column, (long) row.get(column) + 1);
        return FOLLOWER + "/dora#D-" + deliveries;
    }

    private static void expect(Books books, Map<String, Object> row, String author) {
        books.model().put(key(row), row, author);
    }

    private static Key key(Map<String, Object> row) {
        return Key.of("public.stock", row.get("id").toString());
    }

    private void follow(Books books, String option) throws Exception {
        Launched.Outcome outcome = attemptToFollow(books, option);
        assertEquals(0, outcome.exit(), outcome::toString);
    }

    private Launched.Outcome attemptToFollow(Books books, String option) throws Exception {
        return books.database()
                .terminal(FOLLOWER)
                .attempt("follow %s --table public.stock --once %s", postgres.url(), option);
    }

    private String execute(String sql) throws SQLException {
        try (Connection connection = postgres.connect()) {
            return PostgresProcess.query(connection, sql);
        }
    }

    @Override
    public void close() throws IOException {
        postgres.close();
    }
}
