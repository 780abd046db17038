package io.blockdb.system.postgres;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.blockdb.client.Key;
import java.io.StringReader;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.PGConnection;

/** What {@code follow} makes of rows, values, transactions and changes of the schema. */
@Tag("gate")
class FollowRowsTest extends FollowFixture {

    @Test
    void copyAndStreamGiveTheValuesOfToJsonb() throws Exception {
        query("""
                CREATE TYPE mood AS ENUM ('so so'); CREATE DOMAIN price AS numeric(30, 2); CREATE DOMAIN ints AS int[];
                CREATE TYPE pair AS (n price, s text, list text[], at timestamptz); CREATE TYPE nest AS (p pair, j json);
                CREATE TABLE v AS SELECT 1 AS id, 12345678901234567890.10::price AS "a ""b", NULL::int AS nothing, true AS yes,
                    '{1e20,1.5e-7,-0,NaN,-Infinity,0.1}'::float8[] AS floats, 0.1::float4, '{NaN,Infinity,1.500}'::numeric[],
                    E'a\\tb\\n\\r\\b\\f\\013\\001"\\\\N ë😀'::text, '\\N' AS not_null, 'x'::char(3), '\\x00ff'::bytea, 'so so'::mood,
                    '{"2026-01-02 03:04:05.06+02",infinity,"0044-03-15 12:00 BC"}'::timestamptz[], '0044-03-15 BC'::date,
                    '2026-01-02 03:04'::timestamp, '1 year 2 days'::interval, '10:00+02'::timetz, '[1,5)'::int4range, 7::oid,
                    '{"a": 1, "a": [1.10, 1e2, {"b": null}]}'::json, '"s"'::jsonb, '[0:1][1:2]={{1,2},{3,NULL}}'::ints,
                    ARRAY['NULL', NULL, '', 'a,"b}', '\\'] AS texts, '{}'::bool[], '1 2'::int2vector, '(1,2)'::point,
                    ARRAY['(1,1),(0,0)', '(2,2),(0,0)']::box[] AS boxes, (NULL, '', NULL, NULL)::pair AS blank,
                    ARRAY[((1, '"x\\)', '{a b,""}', now()), '{"k":"\\""}')::nest] AS nests;
                ALTER TABLE v ADD PRIMARY KEY (id); SET TimeZone = 'UTC';
                ALTER ROLE ann SET IntervalStyle = iso_8601; ALTER ROLE ann SET bytea_output = escape""");
        sync("v");
        query("UPDATE v SET id = 2");
        sync("v");
        query("ALTER ROLE ann RESET ALL");
        assertEquals(List.of(), recorded("repair"));
        says(0, "12345678901234567890.10", cli.run("get", "2", "-t", "public.v"));
    }

    @Test
    void aTransactionIsOneBatchWithItsUser() throws Exception {
        sync("t");
        query("""
                UPDATE t SET v = 'x' WHERE id = 1; UPDATE t SET v = 'y' WHERE id = 1; UPDATE t SET id = 4 WHERE id = 2;
                SELECT pg_logical_emit_message(true, 'blockdb', '{"user":"ann","reference":"T-1","reason":"refund"}');
                SELECT pg_logical_emit_message(true, 'other', '{"user":"eve"}'), pg_logical_emit_message(false, 'blockdb', 'x')""");
        query("SELECT pg_logical_emit_message(true, 'blockdb', '{\"user\":\"idle\"}')");
        for (String message : List.of(
                "'{\"user\":\"a/b\"}'",
                "'\\xff00'::bytea",
                "repeat('[', 100000)",
                "''",
                "'{\"user\":\"\\ud800\"}'",
                "repeat('😀', 9000)")) {
            query("SELECT pg_logical_emit_message(true, 'blockdb', " + message
                    + "); UPDATE t SET v = v || 'z' WHERE id = 3");
        }
        query("INSERT INTO t VALUES (9, 'brief'); DELETE FROM t WHERE id = 9");
        says(0, "names no valid user", follow("--once"));
        sync("t");
        assertEquals(List.of("{\"id\":1,\"v\":\"a\"}", "{\"id\":1,\"v\":\"y\"}"), history(client, "public.t", "1"));
        assertEquals(List.of("{\"id\":9,\"v\":\"brief\"}", "DELETED"), history(client, "public.t", "9"));
        says(0, "/ann#T-1", cli.run("history", "4", "-t", "public.t"));
        List<String> commits = recorded("commit");
        assertEquals(9, commits.size());
        has("\"reason\":\"refund\"", commits.get(0));
        has("\"part\":1,\"complete\":true,\"rows\":{\"public.t\":[\"1\",\"2\",\"4\"]}", commits.get(0));
        has("\"context\":{\"user\":\"a/b\"}", commits.get(1));
        says(0, "Recorded 0 changes", follow("--once"));
    }

    @Test
    @Tag("full")
    void keysStayApartAndInOrder() throws Exception {
        query("""
                CREATE SCHEMA other; CREATE TABLE other.t (a text, b text, n int, PRIMARY KEY (b, a) INCLUDE (n));
                INSERT INTO other.t VALUES ('y/z', 'x'), ('z', 'x/y'), ('', ''), ('%2F', 'x.');
                CREATE TABLE k (id int PRIMARY KEY, code text NOT NULL UNIQUE); ALTER TABLE k REPLICA IDENTITY USING INDEX k_code_key;
                INSERT INTO k VALUES (1, ''), (2, '%'), (3, 'a/b'), (4, '😀'), (5, 'ﬁ'), (6, repeat('k', 70000)), (7, '!')""");
        sync("t", "other.t", "k");
        query("UPDATE k SET id = -id; UPDATE other.t SET n = 1");
        sync("t", "other.t", "k");
        assertEquals(
                "[/, x%2Fy/z, x./%252F, x/y%2Fz]",
                records(client, "other.t").keySet().toString());
        has("%25, a/b", records(client, "public.k").keySet());
        says(0, "14 rows in 3 tables", follow("--check"));
    }

    @Test
    void aDeferrableKeyKeepsRenumberedRows() throws Exception {
        query("ALTER TABLE t DROP CONSTRAINT t_pkey, ADD PRIMARY KEY (id) INITIALLY DEFERRED, REPLICA IDENTITY FULL");
        sync("t");
        query("UPDATE t SET id = id + 1");
        query("UPDATE t SET id = 6 - id; UPDATE t SET id = id + 1");
        query("INSERT INTO t VALUES (3, 'twin'); DELETE FROM t WHERE v = 'twin'");
        sync("t");
        assertEquals(List.of(), recorded("repair"));
    }

    @Test
    @Tag("full")
    void largeTransactionsComeInPartsAndResumeBetweenRowsOfOneLsn() throws Exception {
        query("ALTER TABLE t DROP CONSTRAINT t_pkey, ADD PRIMARY KEY (id) DEFERRABLE, REPLICA IDENTITY FULL");
        sync("t");
        String rows = IntStream.range(4, 10_104)
                .mapToObj(id -> id + "\tv" + id + "\n")
                .collect(Collectors.joining());
        sql.unwrap(PGConnection.class).getCopyAPI().copyIn("COPY t FROM STDIN", new StringReader(rows));
        says(0, "", cli.run("table", "alter", "public.t", "--require", "id < 10100"));
        says(2, "refuses table 'public.t', key '10100'", follow("--once"));
        has("\"part\":1,\"complete\":false", recorded("commit"));
        says(1, "✗ The ledger is behind, and otherwise matches", follow("--check"));
        says(0, "", cli.run("table", "alter", "public.t", "--require", ""));
        query("UPDATE t SET id = id + 1");
        sync("t");
        has("\"part\":2,\"complete\":true", recorded("commit").get(1));
        assertEquals(2, history(client, "public.t", "500").size());
        query("INSERT INTO t VALUES (0, 'brief'); TRUNCATE t; INSERT INTO t VALUES (7, 'new')");
        sync("t");
        assertEquals(2, history(client, "public.t", "0").size());
        has("\"rows\":{}", recorded("repair").get(1));
    }

    @Test
    @Tag("full")
    void longValuesSurviveUpdatesOfOtherColumns() throws Exception {
        query("ALTER TABLE t ADD n int, ALTER v SET DEFAULT 'default'; UPDATE t SET v = id || " + LONG);
        query(
                "CREATE TABLE f (LIKE t INCLUDING ALL); ALTER TABLE f REPLICA IDENTITY FULL; INSERT INTO f VALUES (1, repeat('x', 2300000))");
        sync("t", "f");
        query("UPDATE t SET n = 1; UPDATE t SET id = 9 WHERE id = 1; UPDATE f SET n = 1");
        query("UPDATE t SET id = 1 WHERE id = 2");
        sync("t", "f");
        assertEquals(List.of(), recorded("repair"));
        query("ALTER TABLE t RENAME v TO w; UPDATE t SET n = 2 WHERE id = 3");
        sync("t");
        has("\"incomplete\":{\"public.t\":[\"3\"]}", recorded("commit"));
    }

    @Test
    @Tag("full")
    void hugeColumnsAreHashedAndMoneyIsANumber() throws Exception {
        query("ALTER TABLE t ADD w text, ADD m money, ADD twice int GENERATED ALWAYS AS (2 * id) STORED");
        says(0, version() < 18 ? "lack the generated columns [twice]" : "copied", follow("--once -t t"));
        query(
                "INSERT INTO t VALUES (4, repeat('x', 5000000), '', -1234.5), (5, repeat('x', 3000000), repeat('y', 2000000), 0)");
        query("UPDATE t SET w = 'short' WHERE id > 3");
        says(0, "over 4 MB", follow("--once"));
        assertEquals(
                "{\"id\":4,\"v\":{\"sha256\":\"" + query("SELECT encode(sha256(v::bytea), 'hex') FROM t WHERE id = 4")
                        + "\",\"bytes\":5000000},\"w\":\"short\",\"m\":-1234.50"
                        + (version() < 18 ? "}" : ",\"twice\":8}"),
                records(client, "public.t").get("4"));
        says(0, "large columns of 2 rows", follow("--check"));
    }

    @Test
    @Tag("full")
    void changesWithoutRowEventsStartAComparison() throws Exception {
        query("""
                CREATE TYPE mood AS ENUM ('sad'); CREATE TYPE pair AS (m mood[]);
                CREATE TABLE p (id int PRIMARY KEY, c pair DEFAULT '({sad})') PARTITION BY RANGE (id);
                CREATE TABLE p1 PARTITION OF p FOR VALUES FROM (0) TO (10); INSERT INTO p VALUES (1), (2);
                CREATE TABLE p2 (c pair, id int PRIMARY KEY); INSERT INTO p2 VALUES (NULL, 11)""");
        sync("p");
        for (String change : List.of(
                "ALTER TABLE p ATTACH PARTITION p2 FOR VALUES FROM (10) TO (20)",
                "UPDATE p SET id = 12 WHERE id = 2; DELETE FROM p2 WHERE id = 11",
                "ALTER TABLE p ADD n int DEFAULT 7",
                "ALTER TABLE p ALTER n TYPE int USING n + 1",
                "ALTER TYPE mood RENAME VALUE 'sad' TO 'glad'",
                "UPDATE p SET n = 0; ALTER TYPE pair ADD ATTRIBUTE z int",
                "CREATE TABLE p3 PARTITION OF p DEFAULT; INSERT INTO p VALUES (30, NULL); COMMIT; DROP TABLE p3",
                "TRUNCATE p1",
                "ALTER TABLE p DETACH PARTITION p2")) {
            query(change);
            sync("p");
        }
        assertEquals(8, recorded("repair").size());
    }

    @Test
    void anErasedValueDoesNotComeBack() throws Exception {
        query("""
                CREATE TABLE p (LIKE t INCLUDING ALL) PARTITION BY LIST (id); CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1);
                CREATE TABLE p2 PARTITION OF p DEFAULT; UPDATE t SET v = 'secret' WHERE id = 1; INSERT INTO p TABLE t""");
        sync("t", "p");
        for (String table : List.of("public.t", "public.p")) {
            erase(table, "1");
            for (String change : List.of("v = v", "id = 7 WHERE id = 1", "v = v || '!'")) {
                query("UPDATE " + table + " SET " + change);
            }
        }
        says(1, "erased: table 'public.p', key '7'", follow("--check"));
        says(0, "was erased", follow("--once --repair"));
        says(0, "except for 2 erased rows", follow("--check"));
        for (String table : List.of("public.t", "public.p")) {
            assertEquals(List.of("ERASED", "DELETED"), history(client, table, "1"));
            assertEquals(List.of("{\"$withheld\":\"erased under an earlier key\"}"), history(client, table, "7"));
        }
        query("ALTER TABLE t DROP CONSTRAINT t_pkey, ADD PRIMARY KEY (v)");
        says(2, "would come back", follow("--once --repair"));
        query("ALTER TABLE t DROP CONSTRAINT t_pkey, ADD PRIMARY KEY (id); DELETE FROM t WHERE id = 7");
        query("INSERT INTO t VALUES (7, 'another')");
        sync("t");
    }

    @ParameterizedTest
    @ValueSource(strings = {"numeric(9, 1); UPDATE t SET v = v", "int USING -id", "int USING id + 1"})
    @Tag("full")
    void rewrittenKeysDoNotBringAnErasedValueBack(String type) throws Exception {
        sync("t");
        erase("public.t", "2");
        query("ALTER TABLE t ALTER id TYPE bigint; UPDATE t SET v = v");
        says(0, "repaired 0 rows", follow("--once"));
        query("ALTER TABLE t ALTER id TYPE " + type);
        says(2, "key '2' would come back", follow(type.startsWith("int") ? "--once" : "--once --repair"));
        assertFalse(records(client, "public.t").toString().contains("\"b\""));
        query("DELETE FROM t WHERE v = 'b'");
        client.delete(Key.of("public.t", "2"));
        says(0, "repaired", follow("--once --repair"));
        sync("t");
    }

    @Test
    void waitingTransactionsKeepTheirOrderAndUsers() throws Exception {
        sync("t");
        query("""
                DO $$BEGIN FOR i IN 1..60 LOOP
                    PERFORM pg_logical_emit_message(true, 'blockdb', json_build_object('user', i)::text);
                    IF i % 3 = 1 THEN DELETE FROM t WHERE id = 1;
                    ELSE INSERT INTO t VALUES (1, i) ON CONFLICT (id) DO UPDATE SET v = i; END IF;
                    IF i = 40 THEN INSERT INTO t VALUES (4, 'new'); END IF;
                    COMMIT;
                END LOOP; END$$""");
        client.put(Key.of("public.t", "4"), "in the way");
        sync("t");
        List<String> values = history(client, "public.t", "1");
        List<String> authors = new ArrayList<>();
        client.history(Key.of("public.t", "1")).forEach(each -> authors.add(each.author()));
        assertEquals(61, values.size());
        for (int i = 1; i <= 60; i++) {
            assertEquals(i % 3 == 1 ? "DELETED" : "{\"id\":1,\"v\":\"" + i + "\"}", values.get(i));
            assertEquals("/" + i, authors.get(i));
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "ALTER TABLE t RENAME TO u",
                "ALTER TABLE t RENAME TO u; CREATE TABLE t (LIKE u INCLUDING ALL)",
                "CREATE TABLE u (LIKE t INCLUDING ALL) PARTITION BY LIST (id); ALTER TABLE u ATTACH PARTITION t DEFAULT"
            })
    @Tag("full")
    void aNewNameDoesNotBringAnErasedValueBack(String change) throws Exception {
        sync("t");
        erase("public.t", "2");
        query(change + "; UPDATE u SET v = v || '!'");
        says(0, "Removed", follow("--remove -t t"));
        has("2=ERASED, 3={\"id\":3,\"v\":\"c!\"}", records(client, "public.t"));
        says(2, "key '2' would come back under the new name public.u", follow("--once --repair -t u"));
        assertEquals(0, records(client, "public.u").size());
        query("UPDATE u SET v = '' WHERE id = 2");
        client.delete(Key.of("public.t", "2"));
        sync("u");
    }

    @Test
    void anOutboxKeepsEachInsert() throws Exception {
        says(0, "Recorded 3", follow("--once --events t"));
        query("INSERT INTO t VALUES (4, 'sent'); DELETE FROM t WHERE id = 4; TRUNCATE t");
        query("INSERT INTO t VALUES (1, 'again'), (5, 'first'); UPDATE t SET v = 'second' WHERE id = 5");
        says(0, "Recorded 3", follow("--once"));
        assertEquals(List.of("{\"id\":4,\"v\":\"sent\"}"), history(client, "public.t", "4"));
        has("\"updated_event\":{\"public.t\":[\"5\"]},\"reused_event_key\":{\"public.t\":[\"1\"]}", recorded("commit"));
        says(1, "in 1 row", follow("--check"));
        query("DELETE FROM t WHERE id = 1; UPDATE t SET v = 'first'; ALTER TABLE t ADD n int");
        says(0, "Not checked: 5 events that only the ledger has", follow("--check"));
    }
}
