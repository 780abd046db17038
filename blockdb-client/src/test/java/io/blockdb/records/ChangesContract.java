package io.blockdb.records;

import static io.blockdb.records.RecordsContract.fails;
import static io.blockdb.records.TestDatabase.texts;
import static io.blockdb.testing.Await.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.Author;
import io.blockdb.client.Key;
import io.blockdb.client.rows.ColumnHashes;
import io.blockdb.client.rows.RowChange;
import io.blockdb.client.rows.RowOutbox;
import io.blockdb.client.rows.RowSelection;
import io.blockdb.records.LedgerException.Reason;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** What holds for queries of changes and past states in every kind of database. Each test has its own tables. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class ChangesContract {
    private static final ChangeQuery ALL = ChangeQuery.all();

    private final JdbcDataSource source = new JdbcDataSource();
    private TestDatabase database;
    private Ledger ledger;
    private Connection connection;
    private RowOutbox outbox;
    private String user = "";

    abstract TestDatabase open(Path directory) throws IOException;

    @BeforeAll
    void start(@TempDir Path temp) throws Exception {
        database = open(temp.resolve("data"));
        ledger = database.ledger().withUser(() -> user);
        source.setURL("jdbc:h2:mem:" + UUID.randomUUID());
        connection = source.getConnection();
        connection.setAutoCommit(false);
        outbox = Outbox.of(source, ledger).rows();
        outbox.createSourceTables();
        outbox.createLedgerTables(List.of());
    }

    @AfterAll
    void stop() throws Exception {
        connection.close();
        database.close();
    }

    private Records<String> table(String name) {
        ledger.createTable(name);
        return texts(ledger, name);
    }

    private Records<String> relayed(String name) {
        outbox.createLedgerTables(List.of(name));
        outbox.addComparison(List.of(name), Instant.now());
        move();
        return texts(ledger, name);
    }

    private static String json(String text) {
        return text.replace('\'', '"');
    }

    /** Writes a version, or deletes the record if the value is null, and returns once the clock has passed it. */
    private Version<String> write(String by, Records<String> records, String key, String value) {
        user = by;
        if (value == null) {
            records.delete(key);
        } else {
            records.put(key, json(value));
        }
        return awaitClock(records.latest(key).orElseThrow());
    }

    private static Version<String> awaitClock(Version<String> written) {
        await("the clock", () -> Instant.now().isAfter(written.time().plusMillis(1)));
        return written;
    }

    static RowChange insert(String table, String key, String value) {
        return RowChange.of(Key.of(table, key), null, json(value));
    }

    private void commit(String by, List<RowChange> changes) throws SQLException {
        outbox.add(connection, by.isEmpty() ? Author.NONE : Author.onBehalfOf(by, null), changes);
        connection.commit();
    }

    private void move() {
        move(source, ledger);
    }

    static void move(JdbcDataSource source, Ledger ledger) {
        OutboxTable table = new OutboxTable(source);
        RowMover mover = new RowMover(table, ledger.backend());
        try {
            while (!table.read().oldest().isEmpty()) {
                mover.moveSome();
            }
        } finally {
            mover.cancel();
        }
    }

    private static List<String> lines(ChangePage<?> page) {
        return page.changes().stream()
                .map(change -> change.key() + " " + change.version().user())
                .toList();
    }

    private static List<ChangePage.Entry<String>> allPages(
            Function<ChangeQuery, ChangePage<String>> read, ChangeQuery query, Runnable betweenPages) {
        List<ChangePage.Entry<String>> all = new ArrayList<>();
        String cursor = null;
        do {
            ChangePage<String> page = read.apply(query.after(cursor));
            assertFalse(page.changes().isEmpty());
            all.addAll(page.changes());
            cursor = page.cursor();
            assertTrue(cursor == null || cursor.matches("[\\w.-]+"), cursor);
            betweenPages.run();
        } while (cursor != null);
        return all;
    }

    @Test
    void filtersSelectAlikeInATableAndInARecord() {
        Records<String> bills = table("filtered");
        write("ann", bills, "1", "{'n':1,'s':'a'}");
        Instant second = write("eve#EXT#", bills, "1", "{'n':2,'s':'a'}").time();
        Write joint = new Write(bills.key("1"), json("{'n':2,'s':'b'}").getBytes(UTF_8), null);
        bills.backend().write(List.of(joint), Author.onBehalfOf("several users", null));
        awaitClock(bills.latest("1").orElseThrow());
        Instant last = write("ann", bills, "1", null).time();
        List<Function<ChangeQuery, ChangePage<String>>> readers =
                List.of(bills::changes, query -> bills.changes("1", query));
        for (var read : readers) {
            assertEquals(
                    bills.history("1").versions(),
                    read.apply(ALL).changes().stream()
                            .map(ChangePage.Entry::version)
                            .toList());
            assertEquals(List.of(), read.apply(ALL).warnings());
            assertNull(read.apply(ALL).changes().get(0).commit());
            assertEquals(List.of("1 ann", "1 ann"), lines(read.apply(ALL.by("ann"))));
            assertEquals(
                    List.of("Table filtered: The filter leaves out entries by 'several users', which may include this"
                            + " user's changes."),
                    read.apply(ALL.by("ann")).warnings());
            assertEquals(List.of("1 eve%23EXT%23"), lines(read.apply(ALL.by("eve#EXT#"))));
            assertEquals(List.of("1 eve%23EXT%23"), lines(read.apply(ALL.by("eve%23EXT%23"))));
            assertEquals(List.of("1 ann", "1 eve%23EXT%23"), lines(read.apply(ALL.field("n"))));
            assertEquals(
                    List.of("1 several users", "1 eve%23EXT%23"),
                    lines(read.apply(ALL.from(second).until(last))));
            assertEquals(
                    List.of("1 ann", "1 several users"),
                    lines(read.apply(ALL.from(second.plusNanos(1)).until(last.plusNanos(1)))));
            assertEquals(
                    4,
                    lines(read.apply(ALL.from(Instant.MIN).until(Instant.MAX))).size());
            assertEquals(List.of(), lines(read.apply(ALL.until(Instant.EPOCH))));
            assertEquals(List.of(), lines(read.apply(ALL.from(Instant.MAX))));
        }
        assertEquals(1, bills.changes(ALL.field("misspelt")).warnings().size());
        assertEquals(new ChangePage<>(List.of(), List.of(), null), bills.changes("unknown", ALL));
        assertEquals(
                new ChangePage<>(List.of(), List.of(), null),
                texts(ledger, "unknown").changes(ALL));
    }

    @Test
    void pagesOfSeveralTablesAreMergedAndDoNotMove() {
        Records<String> owners = table("owners");
        Records<String> parts = table("parts");
        for (int round = 0; round < 4; round++) {
            Writes writes = new Writes().put(owners, "1", json("{'round':" + round + "}"));
            for (int i = 0; i < 6; i++) {
                writes.put(parts, i + "/x", json("{'owner':" + (i % 2 == 0 ? 1 : 11) + ",'round':" + round + "}"));
            }
            ledger.write(writes);
            // With shards, a read completes the transaction, so that the next one has later timestamps everywhere.
            assertEquals(1, parts.changes(ALL.limit(1)).changes().size());
        }
        List<RowSelection> rows = List.of(
                new RowSelection("owners", "1", "", ""),
                new RowSelection("parts", null, "owner = 1", ""),
                new RowSelection("parts", "0/x", "", ""));
        Function<ChangeQuery, ChangePage<String>> read =
                query -> ledger.changes(rows, name -> texts(ledger, name), query);
        List<ChangePage.Entry<String>> whole = read.apply(ALL).changes();
        assertEquals(
                IntStream.range(0, 16).mapToObj(i -> "" + (3 - i / 4)).toList(),
                whole.stream()
                        .map(change -> change.version().value().replaceAll(".*:|}", ""))
                        .toList());
        for (int size : List.of(1, 3, 16)) {
            assertEquals(whole, allPages(read, ALL.limit(size), () -> {}));
        }
        assertEquals(whole, allPages(read, ALL.limit(5), () -> {
            owners.put("1", "{}");
            parts.put("new", json("{'owner':1}"));
        }));

        String cursor = read.apply(ALL.limit(1)).cursor();
        assertEquals(cursor, read.apply(ALL.limit(1).after("")).cursor());
        for (String bad : List.of("x", "...", cursor.substring(1), cursor + "0")) {
            fails(Reason.REFUSED, () -> read.apply(ALL.after(bad)));
        }
        fails(Reason.REFUSED, () -> read.apply(ALL.by("bob").after(cursor)));
        fails(Reason.REFUSED, () -> owners.changes(ALL.after(cursor)));
    }

    @Test
    void aRecordIsReadAsItWas() {
        Records<String> bills = table("past");
        Version<String> first = write("ann", bills, "1", "{'n':1}");
        write("ann", bills, "10", "{'n':10}");
        Version<String> deleted = write("ann", bills, "1", null);
        write("ann", bills, "1", "{'n':3}");
        Function<Instant, List<String>> at = time -> bills.at("1", time).values("past");
        assertEquals(
                "the tables of this state are [past], not 'psat'",
                assertThrows(
                                IllegalArgumentException.class,
                                () -> bills.at("1", Instant.MAX).values("psat"))
                        .getMessage());
        assertEquals(
                new PastState<>(
                        List.of("past"),
                        List.of(new PastState.Row<>("past", "1", first.sequence(), first.value())),
                        List.of(),
                        null),
                bills.at("1", first.time()));
        assertEquals(List.of(), at.apply(first.time().minusNanos(1)));
        assertEquals(List.of(first.value()), at.apply(deleted.time().minusNanos(1)));
        assertEquals(List.of(), at.apply(deleted.time()));
        assertEquals(List.of(), at.apply(Instant.MIN));
        for (Instant late : List.of(Instant.now(), Instant.now().plusSeconds(3600), Instant.MAX)) {
            assertEquals(List.of(json("{'n':3}")), at.apply(late));
        }
    }

    @Test
    void aLargeCollectionIsReadInPages() {
        Records<String> parts = table("many");
        Writes writes = new Writes();
        IntStream.range(0, 1003).forEach(i -> writes.put(parts, "" + i, json("{'owner':" + (i == 7 ? 2 : 1) + "}")));
        ledger.write(writes);
        write("ann", parts, "8", "{'owner':2}");
        List<RowSelection> rows =
                List.of(new RowSelection("many", "0", "", ""), new RowSelection("many", null, "owner = 1", ""));
        Instant time = write("ann", parts, "other", "{'owner':3}").time();
        PastState<String> first = ledger.at(rows, name -> parts, time, null);
        write("ann", parts, "999", null);
        PastState<String> second = ledger.at(rows, name -> parts, time, first.cursor());
        assertEquals(1000, first.rows().size());
        assertEquals(
                List.of("999"), second.rows().stream().map(PastState.Row::key).toList());
        assertNull(second.cursor());
    }

    @Test
    void largeValuesAreReturnedAndEndAPage() {
        Records<String> scans = table("large");
        String value = "x".repeat(3 << 20);
        for (int i = 0; i < 4; i++) {
            scans.put("" + i, value);
        }
        ChangePage<String> page = scans.changes(ALL);
        assertEquals(3, page.changes().size());
        assertTrue(page.changes().stream()
                .allMatch(change -> value.equals(change.version().value())));
        assertEquals(1, scans.changes(ALL.after(page.cursor())).changes().size());
        assertTrue(List.of(value).equals(scans.at("0", Instant.MAX).values("large")));
    }

    @Test
    void erasedValuesAreMarkedOrWarnedOf() throws IOException {
        Records<String> parts = table("erased");
        write("ann", parts, "orphan", "{'owner':null}");
        Version<String> first = write("ann", parts, "1", "{'owner':1,'n':1}");
        write("bob", parts, "1", "{'owner':1,'n':2}");
        List<RowSelection> rows = List.of(new RowSelection("erased", null, "owner = 1", ""));
        assertEquals(List.of(), ledger.changes(rows, name -> parts, ALL).warnings());

        database.erase("erased", "1", first.sequence());
        assertEquals(
                parts.history("1").versions(),
                parts.changes(ALL.limit(2)).changes().stream()
                        .map(ChangePage.Entry::version)
                        .toList());
        assertEquals(
                List.of(new PastState.Row<String>("erased", "1", first.sequence(), null)),
                parts.at("1", first.time()).rows());
        assertEquals(parts.changes(ALL.field("n")), parts.changes("1", ALL.field("n")));
        List<String> warning = List.of("Table erased: Rows may be missing: the owner of an erased value is unknown.");
        ChangePage<String> owned = ledger.changes(rows, name -> parts, ALL);
        assertEquals(List.of("1 bob"), lines(owned));
        assertEquals(warning, owned.warnings());
        assertEquals(
                new PastState<>(List.of("erased"), List.of(), warning, null),
                ledger.at(rows, name -> parts, first.time(), null));
    }

    @Test
    void eachChangeHasTheTimeAndReasonOfItsCommit() throws Exception {
        Records<String> bills = relayed("committed");
        List<RowChange> many = new ArrayList<>();
        IntStream.range(0, 250).forEach(i -> many.add(insert("committed", "many" + i, "{}")));
        RowChange reason = Reasons.insert("Ann asked: \"T-17\"");
        many.add(reason);
        Instant before = Instant.now();
        commit("ann", many);
        Instant between = Instant.now();
        // These batches share no record, so they can share a block and its timestamp.
        for (int i = 0; i < 8; i++) {
            commit("", List.of(insert("committed", "single" + i, "{}")));
        }
        Instant after = Instant.now();
        move();

        List<ChangePage.Entry<String>> changes = allPages(bills::changes, ALL.limit(100), () -> {});
        assertEquals(258, changes.size());
        assertEquals(
                9, changes.stream().map(ChangePage.Entry::commit).distinct().count());
        for (ChangePage.Entry<String> change : changes) {
            boolean first = change.key().startsWith("many");
            SourceCommit commit = change.commit();
            assertEquals(first ? "Ann asked: \"T-17\"" : "", commit.reason());
            assertFalse(commit.time().isBefore(first ? before : between));
            assertFalse(commit.time().isAfter(first ? between : after));
        }
        Records<String> reasons = texts(ledger, Reasons.TABLE);
        assertEquals(List.of(), reasons.changes(ALL).warnings());

        SourceCommit known = bills.changes("many0", ALL).changes().get(0).commit();
        String key = reason.key().text();
        database.erase(Reasons.TABLE, key, reasons.latest(key).orElseThrow().sequence());
        assertEquals(
                new SourceCommit(known.id(), known.time(), null),
                bills.changes("many0", ALL).changes().get(0).commit());
    }

    @Test
    void eachPartOfALargeTransactionHasTheReason() throws Exception {
        Records<String> bills = relayed("split");
        List<RowChange> many = IntStream.range(0, 1001)
                .mapToObj(i -> insert("split", "" + i, "{}"))
                .toList();
        outbox.add(connection, Author.NONE, many, "T-18");
        connection.commit();
        move();
        List<SourceCommit> commits = Stream.of("0", "1000")
                .map(key -> bills.changes(key, ALL).changes().get(0).commit())
                .toList();
        assertEquals(
                List.of("T-18", "T-18"),
                commits.stream().map(SourceCommit::reason).toList());
        assertNotEquals(commits.get(0).id(), commits.get(1).id());
    }

    @Test
    void aWriteThroughAnOutboxHasItsCommitTime() throws Exception {
        Records<String> notes = table("added");
        Instant before = Instant.now();
        Outbox.of(source, ledger).add(connection, new Writes().put(notes, "1", "{}"));
        connection.commit();
        move();
        notes.put("1", json("{'direct':true}"));
        List<ChangePage.Entry<String>> changes = notes.changes("1", ALL).changes();
        assertNull(changes.get(0).commit());
        assertFalse(changes.get(1).commit().time().isBefore(before));
    }

    @Test
    void anAnswerNamesTheGapsOfItsPeriod() throws Exception {
        Records<String> bills = relayed("gapped");
        commit("ann", List.of(insert("gapped", "1", "{'n':1}")));
        move();
        assertEquals(List.of(), bills.changes(ALL).warnings());
        ColumnHashes unseen = ColumnHashes.of(json("{'n':2}").getBytes(UTF_8));
        commit("bob", List.of(RowChange.of(Key.of("gapped", "1"), unseen, json("{'n':3}"))));
        move();

        List<String> warnings = bills.changes(ALL).warnings();
        assertEquals(1, warnings.size(), warnings::toString);
        assertTrue(
                warnings.get(0)
                        .matches(
                                "Table gapped: Changes may be missing from .*: not every change in the SQL database was recorded."),
                warnings::toString);
        assertEquals(warnings, bills.changes("1", ALL).warnings());
        assertEquals(warnings, bills.at("1", Instant.MAX).warnings());
        assertEquals(
                warnings,
                bills.changes(ALL.after(bills.changes(ALL.limit(1)).cursor())).warnings());
        Instant later = write("ann", table("clock"), "1", "{}").time();
        assertEquals(List.of(), bills.changes(ALL.from(later)).warnings());
        assertNotEquals(List.of(), bills.at("1", Instant.EPOCH.plusSeconds(1)).warnings());
    }

    @Test
    void aQueryRefusesBadArguments() {
        Instant now = Instant.now();
        Map<String, Runnable> calls = Map.of(
                "a page has 1 to 1000", () -> ALL.limit(1001),
                "the user is empty", () -> ALL.by(""),
                "the field is empty", () -> ALL.field(""),
                "before it begins", () -> ALL.from(now).until(now.minusSeconds(1)));
        calls.forEach((message, call) -> assertTrue(
                assertThrows(IllegalArgumentException.class, call::run)
                        .getMessage()
                        .contains(message),
                message));
    }
}
