package io.blockdb.system.postgres;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blockdb.base.Author;
import io.blockdb.client.BlockDbClient;
import io.blockdb.client.Key;
import io.blockdb.client.Revision;
import io.blockdb.system.fixtures.PostgresProcess;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * An application that writes and migrates at random, and knows its true history. Row triggers note each change in a table that is
 * not followed. Migrations fire no triggers, so each of them notes all rows afterwards. PostgreSQL then compares that with the
 * ledger's whole history, without any code of the follower.
 *
 * <p>Each transaction has a user of its own. The login {@code ann} counts as nobody, because it also migrates.
 */
final class HistoryOracle {

    /** t needs several chunks. f has whole old rows. p has them only for its root and one partition, which is not enough. */
    static final List<String> TABLES = List.of("t", "f", "p");

    static final String OPTIONS = "-t t -t f -t p";

    private static final String SCHEMA = """
            DROP TABLE t; CREATE TYPE mood AS ENUM ('sad', 'glad');
            CREATE TABLE t (id int PRIMARY KEY, n numeric DEFAULT 1, m mood DEFAULT 'sad', name text, v text, w text);
            ALTER TABLE t ALTER v SET STORAGE EXTERNAL, ALTER w SET STORAGE EXTERNAL;
            CREATE TABLE f (LIKE t INCLUDING ALL); CREATE TABLE p (LIKE t INCLUDING ALL) PARTITION BY RANGE (id);
            CREATE TABLE p1 PARTITION OF p FOR VALUES FROM (0) TO (10); CREATE TABLE p2 PARTITION OF p DEFAULT;
            ALTER TABLE f REPLICA IDENTITY FULL; ALTER TABLE p REPLICA IDENTITY FULL; ALTER TABLE p1 REPLICA IDENTITY FULL;
            INSERT INTO t (id) SELECT generate_series(20, 1099);
            CREATE TABLE oracle (n bigserial, tbl text, usr text, old jsonb, new jsonb);
            CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN
                INSERT INTO oracle (tbl, usr, old, new)
                VALUES (TG_ARGV[0], nullif(current_setting('app.usr', true), ''),
                    to_jsonb(OLD) - 'secret', to_jsonb(NEW) - 'secret');
                RETURN NULL;
            END$$""";

    /** In statements, {@code @} is any table, {@code <t>} a certain one, # a small number, and ^ the key of a row at its start or its end. */
    private static final String FILL =
            "INSERT INTO @ (id, v) SELECT i, repeat(md5(random()::text), 70) FROM generate_series(0, 1119) i"
                    + " WHERE i % 1100 < 20 AND i % 3 > 0 ON CONFLICT DO NOTHING";

    private static final List<String> UPDATES = List.of(
            "UPDATE @ SET name = 'name#' WHERE id = ^",
            "UPDATE @ SET n = n + 0.01 WHERE id IN (^, ^, ^)",
            "UPDATE @ SET m = (enum_range(m))[1 + # % 2] WHERE id = ^",
            "UPDATE @ SET w = repeat(md5(random()::text), 70) WHERE id = ^");

    private static final List<String> OTHER_WRITES = List.of(
            "INSERT INTO @ (id, v) VALUES (^, repeat(md5(random()::text), 70)) ON CONFLICT DO NOTHING",
            "INSERT INTO @ (id, name) VALUES (^, 'new') ON CONFLICT DO NOTHING",
            "UPDATE @ SET id = ^ WHERE id = ^",
            "DELETE FROM @ WHERE id = ^");

    private static final List<String> MIGRATIONS = List.of(
            "ALTER TABLE @ ALTER n TYPE numeric USING n * 2 + #",
            "ALTER TABLE @ ALTER v TYPE text USING reverse(v), ALTER v SET STORAGE EXTERNAL",
            "ALTER TABLE @ DROP IF EXISTS extra, ADD extra int DEFAULT #",
            "ALTER TABLE @ DROP IF EXISTS extra, ADD extra int",
            "ALTER TABLE @ DROP IF EXISTS extra",
            "ALTER TABLE @ RENAME v TO x; ALTER TABLE @ RENAME w TO v; ALTER TABLE @ RENAME x TO w",
            "ALTER TYPE mood RENAME VALUE 'sad' TO 'x'; ALTER TYPE mood RENAME VALUE 'glad' TO 'sad';"
                    + " ALTER TYPE mood RENAME VALUE 'x' TO 'glad'",
            "TRUNCATE @; " + FILL,
            "TRUNCATE p1",
            "ALTER TABLE <f> ALTER id TYPE int USING 1119 - id",
            "ALTER TABLE <t> ALTER id TYPE int USING CASE WHEN id < 20 THEN 19 - id ELSE id END",
            "ALTER TABLE <p> DETACH PARTITION p2; UPDATE p2 SET n = #; ALTER TABLE <p> ATTACH PARTITION p2 DEFAULT");

    private static final List<String> HARMLESS = List.of(
            "ALTER TABLE @ ADD IF NOT EXISTS spare# int",
            "ALTER TYPE mood ADD VALUE IF NOT EXISTS 'mood#'",
            "ALTER TABLE @ ALTER name SET DEFAULT 'default#'; CREATE INDEX ON @ (name)");

    /** A deadlock, a key that is taken, a row that has left its partition, and a table that was just renamed. */
    private static final String FAILURES_OF_WRITERS = "40...|23505|42P01";

    /**
     * {@code net} has what each user did to each key, and {@code steps} each entry with the one before it. An absent row is an
     * SQL null.
     */
    private static final String VIEWS = """
            CREATE TEMP TABLE net AS SELECT tbl, key, usr, min(n) AS n,
                (array_agg(o ORDER BY n))[1] AS old, (array_agg(w ORDER BY n DESC))[1] AS new
            FROM oracle, LATERAL (SELECT DISTINCT unnest(ARRAY[old ->> 'id', new ->> 'id']) AS key) keys,
                LATERAL (SELECT CASE WHEN old ->> 'id' = key THEN old END, CASE WHEN new ->> 'id' = key THEN new END) at(o, w)
            WHERE usr NOT LIKE 'lost%' AND key IS NOT NULL GROUP BY tbl, key, usr;
            CREATE TEMP TABLE steps AS SELECT *, lag(value) OVER (PARTITION BY tbl, key ORDER BY sequence) AS before,
                ARRAY(SELECT j.key FROM jsonb_each(value) j WHERE j.value = '{"$unknown": "not in the log"}') AS unknown
            FROM entries;
            CREATE TEMP TABLE seen AS SELECT DISTINCT tbl, row ->> 'id' AS key, row FROM oracle, unnest(ARRAY[old, new]) row;
            CREATE INDEX ON seen (tbl, key); ANALYZE net, steps, seen""";

    /** For each rule, a query for what breaks it. */
    private static final Map<String, String> RULES = new TreeMap<>(
            Map.of(
                    "1. Each transaction's net change appears once, in order, with its user",
                    """
            SELECT * FROM (SELECT tbl, key, array_agg(usr ORDER BY n) AS users FROM net GROUP BY 1, 2) made
            FULL JOIN (SELECT tbl, key, array_agg(usr ORDER BY sequence) AS users FROM steps WHERE usr <> '' GROUP BY 1, 2) recorded
            USING (tbl, key) WHERE made.users IS DISTINCT FROM recorded.users""",
                    "2. An unmarked entry and the one before it are the user's new and old row",
                    """
            SELECT tbl, key, usr, sequence, old, before, new, value FROM net JOIN steps USING (tbl, key, usr)
            WHERE NOT marked AND (old IS DISTINCT FROM before OR new IS DISTINCT FROM value)""",
                    "3. A marked entry is the user's new row, apart from unknown values",
                    """
            SELECT tbl, key, usr, new, value FROM net JOIN steps USING (tbl, key, usr)
            WHERE new - unknown IS DISTINCT FROM value - unknown""",
                    "4. Each entry is a row that existed, apart from unknown values",
                    """
            SELECT tbl, key, sequence, value FROM steps s WHERE value IS NOT NULL AND NOT EXISTS (
                SELECT FROM seen WHERE (tbl, key) = (s.tbl, s.key) AND row - unknown = value - unknown)""",
                    "5. Nothing is marked after harmless migrations alone, or with whole old rows",
                    "SELECT usr FROM steps WHERE marked AND usr <> '' GROUP BY usr HAVING usr LIKE 'calm%' OR every(tbl = 'f')"));

    private PostgresProcess postgres;
    private @Nullable PgBouncerProcess pool;
    private final Random random;
    private final Map<String, String> names = new ConcurrentHashMap<>();
    private final AtomicInteger transactions = new AtomicInteger();
    private volatile String users = "user";

    HistoryOracle(PostgresProcess postgres, Random random) throws SQLException {
        this.postgres = postgres;
        this.random = random;
        try (Connection sql = postgres.connect()) {
            PostgresProcess.query(sql, SCHEMA);
            for (String table : TABLES) {
                names.put(table, table);
                PostgresProcess.query(
                        sql,
                        FILL.replace("@", table) + "; CREATE TRIGGER note AFTER INSERT OR UPDATE OR DELETE ON " + table
                                + " FOR EACH ROW EXECUTE FUNCTION note('" + table + "')");
            }
            PostgresProcess.query(sql, dump());
        }
    }

    /** Adds a column that no noted row has, so the rules fail if an entry has it. Returns the options that leave it out. */
    String addSecret() throws SQLException {
        for (String table : TABLES) {
            migrate("ALTER TABLE " + table + " ADD secret text DEFAULT 'hush'");
        }
        return " --exclude t.secret --exclude f.secret --exclude p.secret";
    }

    /** Notes all rows that have not been noted yet. */
    String dump() {
        return TABLES.stream()
                .map(table -> ("INSERT INTO oracle (tbl, new) SELECT '%1$s', to_jsonb(r) - 'secret' FROM %2$s r"
                                + " EXCEPT SELECT tbl, new FROM oracle")
                        .formatted(table, names.get(table)))
                .collect(Collectors.joining("; "));
    }

    /** The statements that name a transaction's user for the follower and for the triggers. */
    static String by(String user) {
        return "SET LOCAL app.usr = '%1$s'; SELECT pg_logical_emit_message(true, 'blockdb', '{\"user\":\"%1$s\"}'); "
                .formatted(user);
    }

    /** From now on, the application writes to this server through a pool, and relies on the author trigger. */
    void moveTo(PostgresProcess server, PgBouncerProcess itsPool) {
        postgres = server;
        pool = itsPool;
    }

    /** Behind a pool, a transaction may also use the setting, or name nobody. It must then not get the user before it. */
    private String naming(String user, Random chance) {
        return switch (pool == null ? 0 : chance.nextInt(5)) {
            case 0 -> by(user);
            case 1 -> "SET LOCAL \"blockdb.user\" = 'overruled'; " + by(user);
            case 2 -> "";
            default -> "SET LOCAL app.usr = '%1$s'; SET LOCAL \"blockdb.user\" = '%1$s'; ".formatted(user);
        };
    }

    /** Runs transactions that no slot will deliver. Nobody else may get their changes. */
    void writeIntoGap(int count) throws SQLException {
        users = "lost";
        write(count, random);
        users = "user";
    }

    /** A person with a new login edits a table or a partition, and names nobody. */
    void editByHand() throws SQLException {
        String login = "hand" + transactions.incrementAndGet();
        try (Connection admin = postgres.connect()) {
            PostgresProcess.query(admin, "CREATE USER " + login + " SUPERUSER PASSWORD 'secret'");
            try (Connection sql =
                    DriverManager.getConnection(admin.getMetaData().getURL(), login, "secret")) {
                String edit =
                        "SET deadlock_timeout = 20; SET app.usr = '%1$s'; UPDATE %2$s SET name = '%1$s' WHERE id < 5"
                                .formatted(login, choose(List.of("@", "p1"), random));
                await("an edit without a deadlock", () -> attempt(sql, edit, FAILURES_OF_WRITERS));
            }
        }
    }

    /** Runs transactions of users. Each has at most one insert, move or delete, so that no row is short-lived. */
    void write(int count, Random chance) throws SQLException {
        try (Connection sql = pool == null ? postgres.connect() : pool.connect()) {
            PostgresProcess.query(sql, "SET deadlock_timeout = 20");
            for (int i = 0; i < count; i++) {
                StringBuilder text =
                        new StringBuilder("BEGIN; " + naming(users + transactions.incrementAndGet(), chance));
                for (int left = chance.nextInt(3); left >= 0; left--) {
                    text.append(choose(left == 1 ? OTHER_WRITES : UPDATES, chance))
                            .append("; ");
                }
                attempt(sql, text + "COMMIT", FAILURES_OF_WRITERS);
            }
        }
    }

    private static boolean attempt(Connection sql, String text, String harmless) throws SQLException {
        try {
            PostgresProcess.query(sql, text);
            return true;
        } catch (SQLException e) {
            if (!e.getSQLState().matches(harmless)) {
                throw e;
            }
            PostgresProcess.query(sql, "ROLLBACK");
            return false;
        }
    }

    private String choose(List<String> statements, Random chance) {
        return expand(statements.get(chance.nextInt(statements.size())), chance);
    }

    private String expand(String statement, Random chance) {
        String table = "<" + TABLES.get(chance.nextInt(TABLES.size())) + ">";
        return Pattern.compile("#|\\^|<(\\w)>")
                .matcher(statement.replace("@", table))
                .replaceAll(found -> found.group(1) != null
                        ? names.get(found.group(1))
                        : Integer.toString(
                                chance.nextInt(20) + (found.group().equals("^") && chance.nextBoolean() ? 1100 : 0)));
    }

    /** Locks all tables first, so that the noted rows are exactly those after the migration. */
    private void migrate(String statement) throws SQLException {
        try (Connection sql = postgres.connect()) {
            String text =
                    "BEGIN; LOCK " + String.join(", ", names.values()) + "; " + statement + "; " + dump() + "; COMMIT";
            await("a migration without a deadlock", () -> attempt(sql, "SET deadlock_timeout = 20; " + text, "40P01"));
        }
    }

    /** Each kind of migration once, in a random order, beside a busy writer. The caller may disturb the follower after each. */
    void migrateBesideWriters(Callable<?> disturbance) throws Exception {
        List<String> migrations = new ArrayList<>(MIGRATIONS);
        migrations.addAll(HARMLESS);
        Collections.shuffle(migrations, random);
        for (String migration : migrations) {
            Random chance = new Random(random.nextLong());
            FutureTask<Void> writer = new FutureTask<>(() -> {
                write(40, chance);
                return null;
            });
            new Thread(writer, "writer").start();
            write(5, random);
            migrate(expand(migration, random));
            write(10, random);
            disturbance.call();
            writer.get();
        }
    }

    /** Call it only while no table is in doubt. From then on, no change may be marked. */
    void migrateHarmlessly() throws SQLException {
        users = "calm";
        for (String table : TABLES) {
            migrate("ALTER TABLE " + names.get(table) + " ADD calm text");
            write(15, random);
            migrate(choose(HARMLESS, random));
            rename(table);
            write(15, random);
        }
    }

    void rename(String table) throws SQLException {
        String old = names.get(table);
        try (Connection sql = postgres.connect()) {
            PostgresProcess.query(sql, "ALTER TABLE " + old + " RENAME TO " + old + "x");
        }
        names.put(table, old + "x");
    }

    /** Checks all rules. The follower must have caught up. Returns how many entries are marked. */
    int verify(BlockDbClient client) throws SQLException {
        try (Connection sql = postgres.connect()) {
            load(sql, client);
            PostgresProcess.query(sql, VIEWS);
            for (Map.Entry<String, String> rule : RULES.entrySet()) {
                String found = PostgresProcess.query(sql, rule.getValue() + " LIMIT 3");
                assertEquals("", found.replaceAll("([0-9a-f]{8})[0-9a-f]{99,}", "$1…"), rule.getKey());
            }
            for (String table : TABLES) {
                assertEquals(
                        "",
                        PostgresProcess.query(sql, """
                        SELECT id, to_jsonb(r), value FROM %s r FULL JOIN (
                            SELECT DISTINCT ON (key) key, value FROM steps WHERE tbl = '%s' ORDER BY key, sequence DESC) last
                        ON key = id::text WHERE jsonb_strip_nulls(value) IS DISTINCT FROM jsonb_strip_nulls(to_jsonb(r) - 'secret')
                        LIMIT 3""".formatted(names.get(table), table)),
                        "6. In the end, the records are the rows");
            }
            return Integer.parseInt(PostgresProcess.query(sql, "SELECT count(*) FROM steps WHERE marked"));
        }
    }

    private static void load(Connection sql, BlockDbClient client) throws SQLException {
        PostgresProcess.query(
                sql,
                "CREATE TEMP TABLE entries (tbl text, key text, sequence int8, usr text, marked bool, value jsonb)");
        try (PreparedStatement insert = sql.prepareStatement("INSERT INTO entries VALUES (?, ?, ?, ?, ?, ?::jsonb)")) {
            for (String table : TABLES) {
                Set<String> keys = new HashSet<>(
                        FollowFixture.records(client, "public." + table).keySet());
                keys.addAll(PostgresProcess.query(
                                sql,
                                "SELECT DISTINCT new ->> 'id' FROM oracle WHERE new IS NOT NULL AND tbl = '" + table
                                        + "'")
                        .lines()
                        .toList());
                for (String key : keys) {
                    for (Revision entry : client.history(Key.of("public." + table, key))) {
                        Author author = Author.parse(entry.author());
                        insert.setString(1, table);
                        insert.setString(2, key);
                        insert.setLong(3, entry.sequence());
                        assertEquals(
                                author.endUser().matches("ann|hand.*"),
                                author.reference().startsWith("database login"),
                                entry.author());
                        insert.setString(4, author.endUser().matches("ann|the follower") ? "" : author.endUser());
                        insert.setBoolean(5, author.reference().contains("may include"));
                        insert.setString(6, entry.deletion() ? null : entry.text());
                        insert.addBatch();
                    }
                }
            }
            insert.executeBatch();
        }
    }
}
