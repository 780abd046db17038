package io.blockdb.db.find;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Hits;
import io.blockdb.db.Query;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.fixtures.Workload;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.testing.Program;
import io.blockdb.testing.Sample;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Random conditions, groups and sums have the answers that SQLite gives. There a field that is missing or of another type
 * is NULL, and money is in cents.
 */
@Tag("gate")
class SqliteSearchTest {
    private static final TableName TABLE = TableName.of("payments");
    private static final List<String> TEXTS = List.of("", "a", "ab", "B", "ba", "O'Neil", "zoë");
    private static final List<String> SIGNS = List.of("=", "!=", "<", "<=", ">", ">=");

    private final Random random = Seed.random();
    private final StringBuilder sql = new StringBuilder("CREATE TABLE p (k, n, cents, s, t);\n");
    private int indexed;

    /** The same thing in both languages. */
    private record Both(String find, String sql) {}

    @Test
    void answersAreThoseOfSqlite(@TempDir Path temp) throws IOException, InterruptedException {
        String sqlite = Program.SQLITE3.require();
        List<String> answers = new ArrayList<>();
        List<String> questions = new ArrayList<>();
        try (BlockDb db = BlockDb.open(Workload.ROOT, Workload.options(new MemoryFileSystem(), 1))) {
            db.createTable(TABLE, TablePolicy.VERSIONED, false);
            db.createIndex(TABLE, "by_n", "n, amount:desc", "");
            db.createIndex(TABLE, "by_t", "t:time:desc", "");
            db.write(rows());
            for (int i = Sample.size(300, 5000); i > 0; i--) {
                Both where = condition(3);
                Query query = Query.of(TABLE).where(where.find).limit(1 + random.nextInt(40));
                questions.add(where.find);
                answers.add(random.nextBoolean() ? keys(db, query, where) : groups(db, query, where));
            }
        }
        Process process = new ProcessBuilder(sqlite, "-batch", ":memory:")
                .redirectInput(Files.writeString(temp.resolve("in.sql"), sql).toFile())
                .redirectErrorStream(true)
                .start();
        String[] expected = new String(process.getInputStream().readAllBytes(), UTF_8).split("END\n", -1);
        assertEquals(0, process.waitFor(), expected[0]);
        for (int i = 0; i < answers.size(); i++) {
            assertEquals(expected[i], answers.get(i), questions.get(i));
        }
        assertTrue(indexed > 0, "no query used an index");
    }

    private <T> T any(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private WriteBatch rows() {
        WriteBatch batch = new WriteBatch();
        for (int key = 100; key < 180; key++) {
            List<Both> cells = List.of(
                    cell("n", number(), "\"3\""),
                    cell("amount", money(), "\"12,400.00\""),
                    cell("s", text(), "{}"),
                    cell("t", time(), "\"31.03.2026\""));
            String json = String.join(",", cells.stream().map(Both::find).toList());
            batch.put(TABLE, ("" + key).getBytes(UTF_8), ("{" + json + "}").getBytes(UTF_8));
            sql.append("INSERT INTO p VALUES (%d, %s);\n"
                    .formatted(
                            key, String.join(",", cells.stream().map(Both::sql).toList())));
        }
        return batch;
    }

    private Both cell(String name, Both value, String odd) {
        return switch (random.nextInt(15)) {
            case 0 -> new Both("\"other\":1", "NULL");
            case 1 -> new Both('"' + name + "\":null", "NULL");
            case 2 -> new Both('"' + name + "\":" + odd, "NULL");
            default -> new Both('"' + name + "\":" + value.find, value.sql);
        };
    }

    private Both number() {
        int number = random.nextInt(7) - 2;
        return new Both(number + any(List.of("", ".0", "e0")), "" + number);
    }

    private Both money() {
        long cents =
                random.nextInt(5) == 0 ? random.nextLong() % 50_000_000_000_000_000L : random.nextInt(41) * 10 - 200;
        return new Both(BigDecimal.valueOf(cents, 2).toString(), "" + cents);
    }

    private Both text() {
        String text = any(TEXTS);
        return new Both('"' + text + '"', "'" + text.replace("'", "''") + "'");
    }

    private String date() {
        return any(List.of("2025-12-31", "2026-01-01", "2026-01-31", "2026-02-01", "2026-02-02"));
    }

    private Both time() {
        String time = date() + any(List.of("", "T00:00:00Z", "T23:30:00-05:00", "T00:30:00+01:00", " 12:00:00"));
        return new Both('"' + time + '"', "datetime('" + time + "')");
    }

    private Both condition(int depth) {
        int kind = depth == 0 ? 0 : random.nextInt(6);
        if (kind < 2) {
            return comparison();
        }
        Both a = condition(depth - 1);
        Both b = condition(depth - 1);
        // Without parentheses, both languages must give "not", "and" and "or" the same precedence.
        String form =
                any(List.of("not %s", "not (%s)", "%s and %s", "%s and %s", "%s or %s", "(%s or %s)", "(%s and %s)"));
        return new Both(form.formatted(a.find, b.find), form.formatted(a.sql, b.sql));
    }

    private Both comparison() {
        Both text = text();
        return switch (random.nextInt(7)) {
            case 0 -> compared("n", "n", this::number);
            case 1 -> compared("amount", "cents", this::money);
            case 2 -> new Both("s contains " + text.find, "instr(s, " + text.sql + ") > 0");
            case 3 -> new Both("s starts with " + text.find, "instr(s, " + text.sql + ") = 1");
            case 4 -> compared("s", "s", this::text);
            case 5 ->
                compared("t:time", "date(t)", () -> {
                    String date = date();
                    return new Both(date, "'" + date + "'");
                });
            default ->
                compared("t:time", "t", () -> {
                    String time = date() + "T00:00:00+01:00";
                    return new Both(time, "datetime('" + time + "')");
                });
        };
    }

    private Both compared(String field, String column, Supplier<Both> values) {
        Both a = values.get();
        Both b = values.get();
        String form = random.nextInt(4) > 0
                ? "%s " + any(SIGNS) + " %s"
                : any(List.of("%s in (%s, %s)", "%s not in (%s,%s)"));
        return new Both(form.formatted(field, a.find, b.find), form.formatted(column, a.sql, b.sql));
    }

    private List<Hits> pages(BlockDb db, Query query) throws IOException {
        List<Hits> pages = new ArrayList<>();
        for (byte[] after = null; pages.isEmpty() || after != null; ) {
            Hits page = db.snapshot().search(query.after(after));
            indexed += page.index() == null ? 0 : 1;
            pages.add(page);
            after = page.next();
        }
        return pages;
    }

    private String keys(BlockDb db, Query query, Both where) throws IOException {
        boolean sorted = random.nextBoolean();
        sql.append("SELECT k FROM p WHERE (%s) %s;\nSELECT 'END';\n"
                .formatted(where.sql, sorted ? "AND t NOTNULL ORDER BY t DESC, k" : "ORDER BY k"));
        List<String> keys = new ArrayList<>();
        for (Hits page : pages(db, query.order(sorted ? "t:time:desc" : ""))) {
            page.hits().forEach(hit -> keys.add(new String(hit.key(), UTF_8) + "\n"));
        }
        return String.join("", sorted ? keys : keys.stream().sorted().toList());
    }

    private String groups(BlockDb db, Query query, Both where) throws IOException {
        Both by = any(List.of(
                new Both("", ""),
                new Both("s", "s"),
                new Both("t:day", "date(t)"),
                new Both("t:month", "strftime('%Y-%m', t)"),
                new Both("t:year, s", "strftime('%Y', t)|s")));
        String columns = by.sql.replace("|", ", ");
        sql.append("SELECT %ssum(cents), min(s), max(s), count(*) FROM p WHERE %s %s;\nSELECT 'END';\n"
                .formatted(
                        columns.isEmpty() ? "" : columns + ", ",
                        where.sql,
                        columns.isEmpty()
                                ? ""
                                : "GROUP BY " + columns + " ORDER BY " + by.sql.replace("|", " NULLS LAST, ")
                                        + " NULLS LAST"));
        StringBuilder rows = new StringBuilder();
        for (Hits page : pages(db, query.groupBy(by.find).sum("amount").min("s").max("s"))) {
            for (Hits.Group group : page.groups()) {
                for (Object value : group.values().values()) {
                    rows.append(
                                    value instanceof BigDecimal money
                                            ? money.movePointRight(2)
                                            : value == null ? "" : value)
                            .append('|');
                }
                rows.append(group.count()).append('\n');
            }
        }
        return rows.toString();
    }
}
