package io.blockdb.cli.years;

import io.blockdb.cli.PostgresProcess;
import io.blockdb.client.Key;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/** A PostgreSQL with the company's stock, which BlockDB follows as follow.md says. */
final class Warehouse {
    private static final String FOLLOWER = "follower";
    private static final long ARTICLES = 3;

    private final PostgresProcess postgres;
    private final Random random;
    private final List<Map<String, Object>> rows = new ArrayList<>();

    /** The present name of the column that counts an article. */
    private String column = "amount";

    private int deliveries;
    private int migrations;

    Warehouse(PostgresProcess postgres, Random random) {
        this.postgres = postgres;
        this.random = random;
    }

    void open(Books books) throws Exception {
        execute("CREATE TABLE stock (id int PRIMARY KEY, amount int)");
        for (long id = 1; id <= ARTICLES; id++) {
            execute("INSERT INTO stock VALUES (" + id + ", 10)");
            rows.add(new HashMap<>(Map.of("id", id, column, 10L)));
        }
        rows.forEach(row -> expect(books, row, FOLLOWER + "/the follower#initial load"));
        follow(books);
    }

    void takeDelivery(Books books) throws Exception {
        Map<String, Object> row = rows.get(random.nextInt(rows.size()));
        String author = deliver(row);
        expect(books, row, author);
        follow(books);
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
        follow(books);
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
        books.model().put(Key.of("public.stock", row.get("id").toString()), row, author);
    }

    private void follow(Books books) throws Exception {
        books.database().terminal(FOLLOWER).run("follow %s --table public.stock --once", postgres.url());
    }

    private void execute(String sql) throws SQLException {
        try (Connection connection = postgres.connect()) {
            PostgresProcess.query(connection, sql);
        }
    }
}
