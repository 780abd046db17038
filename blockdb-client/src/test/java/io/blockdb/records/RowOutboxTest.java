package io.blockdb.records;

import static io.blockdb.records.TestDatabase.texts;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.client.AsOf;
import io.blockdb.client.Key;
import io.blockdb.client.rows.ColumnHashes;
import io.blockdb.client.rows.RowChange;
import io.blockdb.client.rows.RowOutbox;
import io.blockdb.db.JsonObjects;
import io.blockdb.db.Options;
import io.blockdb.service.BreakReader;
import io.blockdb.service.ReadPoint;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.IntStream;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a relay makes of outbox rows of format 2, step by step. */
@Tag("gate")
class RowOutboxTest {
    private static final String MARK = "may include earlier changes";

    @TempDir
    private Path temp;

    private final JdbcDataSource source = new JdbcDataSource();
    private final OutboxTable table = new OutboxTable(source);
    private Connection connection;
    private TestDatabase database;
    private Records<String> bills;
    private RowOutbox outbox;

    private void open(String kind) throws Exception {
        source.setURL("jdbc:h2:mem:" + UUID.randomUUID());
        connection = source.getConnection();
        connection.setAutoCommit(false);
        database = switch (kind) {
            case "embedded" -> TestDatabase.embedded(temp, Options.defaults());
            case "sharded" -> TestDatabase.sharded(temp, false);
            default -> TestDatabase.served(temp, kind.equals("verifying"), Map.of());
        };
        bills = texts(database.ledger(), "bills");
        outbox = Outbox.of(source, database.ledger()).rows();
        outbox.createSourceTables();
        outbox.createLedgerTables(List.of("bills"));
    }

    private void openLoaded(String kind) throws Exception {
        open(kind);
        outbox.addComparison(List.of("bills"), Instant.now());
        move();
    }

    @AfterEach
    void close() throws Exception {
        connection.close();
        database.close();
    }

    private static RowChange change(String key, String before, String after) {
        return RowChange.of(
                Key.of("bills", key),
                before == null ? null : ColumnHashes.of(json(before).getBytes(UTF_8)),
                after == null ? null : json(after));
    }

    private static String json(String text) {
        return text.replace('\'', '"');
    }

    private void commit(String user, RowChange... changes) throws SQLException {
        outbox.add(connection, user.isEmpty() ? Author.NONE : Author.onBehalfOf(user, null), List.of(changes));
        connection.commit();
    }

    private void relay(String user, RowChange... changes) throws SQLException {
        commit(user, changes);
        move();
    }

    private void move() {
        move(bills.backend());
    }

    private void move(Backend ledger) {
        RowMover mover = new RowMover(table, ledger);
        try {
            while (!table.read().oldest().isEmpty()) {
                mover.moveSome();
            }
        } finally {
            mover.cancel();
        }
    }

    private List<String> authors(String key) {
        return bills.history(key).versions().stream()
                .map(each -> each.user() + "#" + each.reference())
                .toList();
    }

    private List<String> breaks() throws IOException {
        return database.db() == null
                ? database.admin().breaks("bills", null, AsOf.NOW)
                : BreakReader.of(List.of(database.db()), null, ReadPoint.NOW)
                        .recording(TableName.of("bills"))
                        .warnings();
    }

    private Map<String, Object> relayAndReadMarker(RowChange change) throws SQLException {
        commit("bob", change);
        String id = table.read().oldest().get(0).id();
        move();
        return JsonObjects.parse(
                bills.backend().find(Markers.key(id)).orElseThrow().value());
    }

    @ParameterizedTest
    @ValueSource(strings = {"embedded", "served", "verifying", "sharded"})
    void onlyAnEditAfterAnUnseenChangeIsMarked(String kind) throws Exception {
        openLoaded(kind);
        commit("ann", change("1", null, "{'a':1.0}"));
        relay("bob", change("1", "{'a':1.00}", "{'a':2}"));
        assertEquals(List.of(), breaks());
        relay("cid", change("1", "{'a':9}", "{'a':3}"));
        relay("dan", change("1", "{'a':3}", null));
        assertEquals(List.of("dan#", "cid#" + MARK, "bob#", "ann#"), authors("1"));
        assertEquals(1, breaks().size());
        assertTrue(breaks().get(0).contains("has a gap"), breaks()::toString);
    }

    @ParameterizedTest
    @ValueSource(strings = {"embedded", "served", "sharded"})
    void anErasedValueStaysWithheldUntilItsRowIsDeleted(String kind) throws Exception {
        openLoaded(kind);
        relay("ann", change("1", null, "{'a':1}"));
        database.erase("bills", "1", bills.latest("1").orElseThrow().sequence());
        Map<String, Object> marker = relayAndReadMarker(change("1", "{'a':7}", "{'a':2}"));
        assertEquals(
                Map.of("time", marker.get("time"), "withheld", List.of(Map.of("table", "bills", "key", "1"))), marker);
        relay("cid", change("1", "{'a':2}", null));
        relay("dan", change("1", null, "{'a':3}"));
        assertEquals(List.of("dan#", "cid#", "ann#"), authors("1"));
        assertEquals(1, breaks().size(), "the ledger lacks the withheld edit");
    }

    @Test
    void anErasureBetweenTheComparisonAndTheWriteWins() throws Exception {
        openLoaded("embedded");
        relay("ann", change("1", null, "{'a':1}"));
        commit("bob", change("1", "{'a':9}", "{'a':2}"));
        Backend erasing = (Backend) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {Backend.class}, (proxy, method, arguments) -> {
                    try {
                        Object result = method.invoke(bills.backend(), arguments);
                        if (method.getName().equals("findAll")) {
                            database.erase(
                                    "bills",
                                    "1",
                                    bills.latest("1").orElseThrow().sequence());
                        }
                        return result;
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
        assertEquals(
                LedgerException.Reason.CONFLICT,
                assertThrows(LedgerException.class, () -> move(erasing)).reason());
        move();
        assertEquals(List.of("ann#"), authors("1"));
        assertEquals(1, breaks().size());
    }

    @Test
    void aNewColumnIsNoGapButItsValueIsNotBlamedOnTheEditor() throws Exception {
        openLoaded("embedded");
        relay("ann", change("1", null, "{'a':1}"));
        relay("bob", change("1", "{'a':1,'b':null}", "{'a':2,'b':null}"));
        relay("cid", change("1", "{'a':2,'b':null,'c':5}", "{'a':3,'b':null,'c':5}"));
        assertEquals(List.of("cid#may include a migration", "bob#", "ann#"), authors("1"));
        assertEquals(List.of(), breaks());
    }

    @Test
    void aNewScaleIsNoGapAndIsNotBlamedOnTheEditor() throws Exception {
        openLoaded("embedded");
        relay("ann", change("1", null, "{'a':1,'b':12.50}"));
        relay("bob", change("1", "{'a':1,'b':12.5000}", "{'a':2,'b':12.5000}"));
        relay("cid", change("1", "{'a':2,'b':12.5000}", "{'a':2,'b':13.0000}"));
        assertEquals(List.of("cid#", "bob#may include a migration", "ann#"), authors("1"));
        assertEquals(List.of(), breaks());
    }

    private static RowChange converted(String before, String former, String after) {
        ColumnHashes earlier = ColumnHashes.of(json(former).getBytes(UTF_8));
        ColumnHashes present = ColumnHashes.of(json(before).getBytes(UTF_8));
        return RowChange.of(Key.of("bills", "1"), new ColumnHashes(present.byColumn(), earlier), json(after));
    }

    @Test
    void aFormerRepresentationIsNoGapAndHidesNone() throws Exception {
        openLoaded("embedded");
        relay("ann", change("1", null, "{'a':'16400'}"));
        relay("bob", converted("{'a':'text','b':1}", "{'a':'16400'}", "{'a':'16400','b':2}"));
        assertEquals(List.of(), breaks());
        relay("cid", converted("{'a':'text','b':9}", "{'a':'16400'}", "{'a':'text','b':3}"));
        assertEquals(List.of("cid#" + MARK, "bob#may include a migration", "ann#"), authors("1"));
        assertEquals(1, breaks().size());
    }

    @ParameterizedTest
    @ValueSource(strings = {"embedded", "served", "sharded"})
    void foreignWritesAreAGapUntilTheNextComparison(String kind) throws Exception {
        openLoaded(kind);
        relay("ann", change("1", "{'a':1}", "{'a':2}"));
        assertFalse(outbox.hasForeignWrites("bills"));
        outbox.addForeignWrites(List.of("bills"));
        move();
        assertTrue(outbox.hasForeignWrites("bills"));
        assertEquals(
                List.of(Key.of("bills", "1")),
                List.copyOf(outbox.next("bills", null, 5).keySet()));
        outbox.addComparison(List.of("bills"), Instant.now());
        move();
        assertFalse(outbox.hasForeignWrites("bills"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"embedded", "served", "verifying", "sharded"})
    void aLeaseHasOneHolderUntilItExpires(String kind) throws Exception {
        open(kind);
        Duration hour = Duration.ofHours(1);
        assertTrue(outbox.tryLease("bills", "first", hour));
        assertFalse(outbox.tryLease("bills", "second", hour));
        assertTrue(outbox.tryLease("others", "second", hour));
        assertTrue(outbox.tryLease("bills", "first", Duration.ZERO));
        assertTrue(outbox.tryLease("bills", "second", hour));
        assertFalse(outbox.tryLease("bills", "first", hour));
    }

    @Test
    void aRowWithoutARecordIsAGapOnlyAfterTheInitialLoad() throws Exception {
        open("embedded");
        relay("ann", change("1", "{'a':1}", "{'a':2}"));
        assertEquals(List.of("ann#" + MARK), authors("1"));
        assertTrue(breaks().get(0).contains("initial load"), breaks()::toString);
        assertFalse(outbox.lastCompared("bills").isPresent());
        outbox.addComparison(List.of("bills"), Instant.now());
        move();
        assertEquals(List.of(), breaks());
        assertTrue(relayAndReadMarker(change("2", "{'a':1}", null)).containsKey("absent"));
        assertEquals(1, breaks().size());
    }

    @Test
    void theDeleteOfAVanishedRowNeverFollowsALaterInsert() throws Exception {
        openLoaded("embedded");
        relay("ann", change("1", null, "{'a':1}"));
        long read = bills.latest("1").orElseThrow().version();
        commit("bob", change("1", "{'a':1}", null));
        commit("cid", change("1", null, "{'a':1}"));
        relay("", RowChange.vanished(Key.of("bills", "1"), read));
        assertEquals(List.of("cid#", "bob#", "ann#"), authors("1"));
        assertEquals(List.of(), breaks());
    }

    @Test
    void manyChangesBecomeSeveralRowsThatAServerAccepts() throws Exception {
        openLoaded("served");
        String large = "{'a':'" + "€".repeat(900_000) + "'}";
        commit(
                "ann",
                IntStream.range(0, 1010)
                        .mapToObj(i -> change("" + i, "{'a':0}", i < 2 ? large : "{'a':1}"))
                        .toArray(RowChange[]::new));
        move();
        assertEquals(
                1010,
                outbox.find(IntStream.range(0, 1010)
                                .mapToObj(i -> Key.of("bills", "" + i))
                                .toList())
                        .size());
        assertEquals(
                List.of(Key.of("bills", "999")),
                List.copyOf(outbox.next("bills", Key.of("bills", "998"), 5).keySet()));
    }

    @ParameterizedTest
    @ValueSource(strings = {"embedded", "served"})
    void aTableThatErasesByAgeIsRefused(String kind) throws Exception {
        open(kind);
        database.ledger().createTable("aging");
        if (database.db() == null) {
            database.admin().admin().eraseAfter("aging", Duration.ofDays(30));
        } else {
            database.db().retention().eraseAfter(TableName.of("aging"), Duration.ofDays(30), "");
        }
        commit("ann", RowChange.of(Key.of("aging", "1"), null, "{}"));
        assertTrue(assertThrows(LedgerException.class, this::move).getMessage().endsWith("--erase-after off"));
        assertThrows(LedgerException.class, () -> outbox.createLedgerTables(List.of("aging")));
    }

    @Test
    void eachWayToAddKeepsItsFormat() throws Exception {
        open("embedded");
        Outbox.of(source, database.ledger()).add(connection, new Writes().put(bills, "1", "{}"));
        commit("ann", change("2", null, "{}"));
        assertEquals(
                List.of(1L, 2L),
                table.read().oldest().stream()
                        .map(row -> JsonObjects.parse(row.content()).get("format"))
                        .toList());
    }
}
