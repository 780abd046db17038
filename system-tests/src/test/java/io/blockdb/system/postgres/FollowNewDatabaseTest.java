package io.blockdb.system.postgres;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.testing.Ports;
import java.io.IOException;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A follower goes on in a database that continues the one in which it began. */
@Tag("gate")
class FollowNewDatabaseTest extends FollowFixture {

    private static final String WITHHELD = "{\"$withheld\":\"erased in an earlier database\"}";

    private int shards = 1;
    private int moves;

    /** Exports the database, and imports it into a new server. Returns the messages of the export. */
    private String move(String... options) throws IOException {
        String file = temp.resolve("move-" + ++moves + ".jsonl").toString();
        CliHarness.Result export = cli.run(Stream.concat(Stream.of("export", "--output", file), Stream.of(options))
                .toArray(String[]::new));
        says(0, "Exported", export);
        stopServer();
        serve(
                "new-" + moves,
                Map.of(
                        "server.port",
                        Integer.toString(Ports.reserveForMember()),
                        "cluster.shards",
                        Integer.toString(shards)));
        says(0, "failed 0", options.length == 0 ? cli.run("import", file) : cli.run("import", "--definitions", file));
        return export.err();
    }

    /** Commits an update of row 1, and returns the transaction's id. */
    private String update(String value) throws SQLException {
        return query("UPDATE t SET v = '" + value + "' WHERE id = 1 RETURNING pg_current_xact_id()");
    }

    @BeforeEach
    void useOneLedger() {
        shards = 1;
    }

    @Test
    void anErasedRowStaysErasedUntilItIsDeleted() throws Exception {
        query("CREATE TABLE outbox (LIKE t INCLUDING ALL); INSERT INTO outbox VALUES (1, 'private')");
        says(0, "Recorded", follow("--once -t t --events outbox"));
        erase("public.t", "2");
        erase("public.outbox", "1");
        for (int year = 0; year < 2; year++) {
            move("--definitions");
            query("UPDATE t SET v = 'private' WHERE id = 2");
            update("year " + year);
            says(0, "Recorded 1 change", follow("--once"));
            says(0, "erased", follow("--check"));
            says(0, "Recorded", follow("--once --repair"));
            assertEquals(List.of(WITHHELD), history(client, "public.t", "2"));
            assertEquals(List.of(WITHHELD), history(client, "public.outbox", "1"));
        }
        query("UPDATE t SET id = 20 WHERE id = 2");
        says(0, "Recorded", follow("--once"));
        assertFalse(cli.run("export").out().contains("private"));

        query("DELETE FROM t WHERE id = 20");
        query("INSERT INTO t VALUES (2, 'another'), (20, 'row')");
        sync("t");
    }

    @Test
    void aRuleLetsThePlaceholderMoveAndIsNamedIfItRefusesALaterOne() throws Exception {
        sync("t");
        says(0, "", cli.run("table", "alter", "public.t", "--require", "id > 0"));
        erase("public.t", "2");
        move("--definitions");
        query("UPDATE t SET id = 20 WHERE id = 2");
        says(2, "key '20', which has a placeholder for an erased or unknown value", follow("--once"));
        says(0, "", cli.run("table", "alter", "public.t", "--require", ""));
        says(0, "Recorded", follow("--once"));
        has("$withheld", history(client, "public.t", "20"));
    }

    @Test
    void erasedKeysOfOtherTablesDoNotMove() throws Exception {
        sync("t");
        cli.run("table", "create", "ship_position", "--erasable").done();
        cli.run("put", "source", "no JSON", "-t", "ship_position").done();
        cli.run("put", "position", "54 N", "-t", "ship_position").done();
        erase("ship_position", "position");
        has("1 key left out", move("--definitions"));
        assertEquals(Map.of("source", "no JSON"), records(client, "ship_position"));
    }

    @Test
    void anImportedTransactionIsNotShownWithTheValuesOfTheImport() throws Exception {
        sync("t");
        String old = update("first");
        String last = update("second");
        sync("t");
        move("--definitions");
        String next = update("third");
        sync("t");
        says(1, "Run --show in the previous database", follow("--show " + old));
        says(1, "was imported", follow("--show " + last + " -o json"));
        says(0, "-v: \"second\"\n+v: \"third\"\n", follow("--show " + next));
    }

    @Test
    void aRecordThatArrivesAfterThePositionIsNotShownEither() throws Exception {
        sync("t");
        String xid = update("first");
        sync("t");
        cli.run("put", "0000/imported", recorded("commit").get(0), "-t", "postgres_transactions")
                .done();
        CliHarness.Result shown = follow("--show " + xid);
        says(0, "an earlier record with the id " + xid + " was imported", shown);
        assertEquals(
                1,
                shown.out()
                        .lines()
                        .filter(line -> line.startsWith("transaction"))
                        .count());
    }

    @Test
    @Tag("full")
    @SuppressWarnings("JUnitMethodInvoked") // Repeats other tests in this setting.
    void importedTransactionsAndErasedRowsBehaveTheSameWithShards() throws Exception {
        shards = 3;
        anImportedTransactionIsNotShownWithTheValuesOfTheImport();
        anErasedRowStaysErasedUntilItIsDeleted();
    }

    @Test
    void aPlainExportSaysThatItLacksTheErasedRows() throws Exception {
        sync("t");
        String xid = update("first");
        sync("t");
        assertFalse(cli.run("export").err().contains("follow"));
        erase("public.t", "2");
        has("the state that keeps 'follow' from recording erased rows again", move());
        says(1, "was imported", follow("--show " + xid));
    }

    @Test
    void withoutRecordsTheFollowerBeginsAnew() throws Exception {
        sync("t");
        says(0, "Removed the slot", follow("--remove"));
        has("does not know the erased rows", move("--definitions", "--no-records"));
        sync("t");
    }

    @Test
    void withoutRecordsTheExclusionsStay() throws Exception {
        query("ALTER TABLE t DROP v, ADD illness text DEFAULT 'HIDDEN', ADD n int");
        says(0, "Recorded", follow("--once -t t --exclude t.illness"));
        for (String options : List.of("-t t", "--schema public")) {
            says(0, "Removed the slot", follow("--remove"));
            move("--definitions", "--no-records");
            says(0, "Recorded 3", follow("--once " + options));
            assertEquals(List.of("{\"id\":1,\"n\":null}"), history(client, "public.t", "1"));
        }
        move("--definitions", "--no-records");
        says(1, "this ledger has never read it", follow("--once -t t"));
        query("ALTER TABLE t RENAME TO u");
        says(2, "public.u may be the former public.t", follow("--once --repair -t u"));
        says(0, "Recorded 3", follow("--once --repair -t u --exclude u.illness"));
        assertFalse(cli.run("export").out().contains("HIDDEN"));
    }
}
