package io.blockdb.system.postgres;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An outbox that uses a key again, as after a failover, loses no event and repeats none. */
@Tag("gate")
class FollowEventsTest extends FollowFixture {

    @BeforeEach
    void loadAndEmptyTheOutbox() throws Exception {
        says(0, "Recorded 3", follow("--once --events t"));
        query("DELETE FROM t");
    }

    /** Each key with the column {@code v}. */
    private String events() {
        return records(client, "public.t").toString().replaceAll("\\{\"id\":\\d+,\"v\":\"(\\w+)\"}", "$1");
    }

    private void loseTheSlot() throws Exception {
        awaitIdleSlots();
        query("SELECT pg_drop_replication_slot('" + SLOT + "')");
    }

    @Test
    void eachUseOfAKeyGetsItsOwnRecord() throws Exception {
        erase("public.t", "2");
        query("INSERT INTO t VALUES (1, 'a'), (2, 'new'); DELETE FROM t WHERE id = 1; INSERT INTO t VALUES (1, 'v3')");
        for (int use = 4; use <= 6; use++) {
            query("DELETE FROM t WHERE id = 1; INSERT INTO t VALUES (1, 'v" + use + "')");
        }
        says(1, "is behind, and otherwise matches", follow("--check"));
        says(0, "KEY%%2", follow("--once"));
        says(0, "2 rows in 1 table", follow("--check"));
        says(0, "repaired 0 rows", follow("--once --repair"));
        assertEquals("{1=a, 1%%2=a, 1%%3=v3, 1%%4=v4, 1%%5=v5, 1%%6=v6, 2=ERASED, 2%%2=new, 3=c}", events());
    }

    @Test
    void aSingleEventIsKeptBesideAnEqualOrErasedOne() throws Exception {
        erase("public.t", "2");
        for (String row : List.of("(1, 'a')", "(2, 'b')")) {
            query("INSERT INTO t VALUES " + row);
            says(0, "Recorded 1", follow("--once"));
        }
        assertEquals("{1=a, 1%%2=a, 2=ERASED, 2%%2=b, 3=c}", events());
    }

    @Test
    void aRowCannotTakeADerivedKey() throws Exception {
        query("CREATE TABLE k (id text PRIMARY KEY)");
        says(0, "Recorded", follow("--once --events k"));
        query("INSERT INTO k VALUES ('a'), (''); DELETE FROM k; INSERT INTO k VALUES ('a%%2'), ('a'), ('')");
        says(0, "Recorded 5", follow("--once"));
        assertEquals(
                "[%, %%%2, a, a%%2, a%25%252]",
                records(client, "public.k").keySet().toString());
        says(0, "3 rows", follow("--check"));
    }

    @Test
    void aReplayedTransactionRepeatsNoEvent() throws Exception {
        says(0, "", cli.run("table", "alter", "public.t", "--require", "id > 0"));
        query("""
                INSERT INTO t SELECT generate_series(1, 6000), 'x'; DELETE FROM t;
                INSERT INTO t SELECT generate_series(1, 6000), 'y'; INSERT INTO t VALUES (0, 'refused')""");
        says(2, "refuses", follow("--once"));
        has("\"part\":1,\"complete\":false", recorded("commit"));
        says(0, "", cli.run("table", "alter", "public.t", "--require", ""));
        says(0, "Recorded", follow("--once"));
        Map<String, String> records = records(client, "public.t");
        assertEquals(3 + 12_001, records.size());
        assertEquals("{\"id\":1,\"v\":\"y\"}", records.get("1%%3"));
        assertEquals("{\"id\":6000,\"v\":\"y\"}", records.get("6000%%2"));
    }

    @Test
    void aRepairRecordsTheEventsOfAGapOnceAndNoErasedOne() throws Exception {
        erase("public.t", "2");
        query("INSERT INTO t VALUES (1, 'new'), (2, 'b'), (3, 'c')");
        loseTheSlot();
        says(0, "have the keys of erased events", follow("--once --repair"));
        says(0, "repaired 0 rows", follow("--once --repair"));
        assertEquals("{1=a, 1%%2=new, 2=ERASED, 3=c}", events());
        erase("public.t", "1%%2");
        says(0, "repaired 0 rows", follow("--once --repair"));
        says(0, "erased: table 'public.t', key '1'", follow("--check"));
        query("DELETE FROM t WHERE id = 2; INSERT INTO t VALUES (2, 'again')");
        says(0, "Recorded 1", follow("--once"));
        assertEquals("{1=a, 1%%2=ERASED, 2=ERASED, 2%%2=again, 3=c}", events());
    }

    @Test
    void aNewOutboxUnderTheOldNameKeepsItsEvents() throws Exception {
        query("DROP TABLE t; CREATE TABLE t (id int PRIMARY KEY, v text); INSERT INTO t VALUES (1, 'new')");
        says(0, "Recorded 1", follow("--once"));
        assertEquals("{1=a, 1%%2=new, 2=b, 3=c}", events());
    }

    @Test
    void renamedColumnsAreCompared() throws Exception {
        query("ALTER TABLE t RENAME v TO body");
        says(0, "Recorded", follow("--once"));
        loseTheSlot();
        query("INSERT INTO t VALUES (1, 'new'), (2, 'b'), (3, NULL)");
        says(0, "repaired 2 rows", follow("--once --repair"));
        assertEquals("{1=a, 1%%2={\"id\":1,\"body\":\"new\"}, 2=b, 3=c, 3%%2={\"id\":3,\"body\":null}}", events());
        query("UPDATE t SET body = 'other' WHERE id = 2");
        says(1, "differs from PostgreSQL in 1 row", follow("--check"));
    }

    @Test
    void aRowWithOtherColumnsIsRecordedOrReported() throws Exception {
        loseTheSlot();
        query("ALTER TABLE t ADD w text; INSERT INTO t VALUES (1, 'a', 'new'), (2, 'b', NULL)");
        says(0, "repaired 1 row", follow("--once --repair"));
        says(0, "repaired 0 rows", follow("--once --repair"));
        assertFalse(recorded("repair").contains("possibly_new_event"));
        query("ALTER TABLE t DROP v, DROP w");
        says(0, "the row is not recorded", follow("--once --repair"));
        has("\"possibly_new_event\":{\"public.t\":[\"2\",\"1\"]}", recorded("repair"));
    }

    @Test
    void aTimeThatOnlyGainsItsOffsetIsTheSameEvent() throws Exception {
        query("ALTER TABLE t ADD at timestamp; INSERT INTO t VALUES (4, 'd', now()), (5, 'e', now())");
        says(0, "Recorded", follow("--once"));
        query("""
                ALTER TABLE t ALTER at TYPE timestamptz USING at AT TIME ZONE 'UTC';
                UPDATE t SET at = at + '1 hour' WHERE id = 5""");
        says(0, "Recorded", follow("--once --repair"));
        assertEquals(
                "[1, 2, 3, 4, 5, 5%%2]", records(client, "public.t").keySet().toString());
    }

    @Test
    void eachOutboxGetsItsOwnWarning() throws Exception {
        query("CREATE TABLE k (id int PRIMARY KEY); INSERT INTO k VALUES (1)");
        says(0, "Recorded", follow("--once --events k"));
        query("DELETE FROM k; INSERT INTO k VALUES (1); INSERT INTO t VALUES (1, 'x'), (2, 'y')");
        String warnings = follow("--once").err();
        assertEquals(2, warnings.lines().filter(line -> line.contains("KEY%%2")).count(), warnings);
    }

    @Test
    void aMigrationMakesNoEventsUntilARepairAsksForThem() throws Exception {
        query("INSERT INTO t VALUES (4, 'd'); ALTER TABLE t ALTER v TYPE text USING upper(v)");
        says(0, "an event was updated", follow("--once"));
        says(1, "changed: table 'public.t', key '4'", follow("--check"));
        says(0, "may be an old one that a migration or an update", follow("--once --repair"));
        has("\"possibly_old_event\":{\"public.t\":[\"4%%2\"]}", recorded("repair"));
        assertEquals("{1=a, 2=b, 3=c, 4=d, 4%%2=D}", events());
    }
}
