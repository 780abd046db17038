package io.blockdb.system.contract;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.Commit;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.DiffTotals;
import io.blockdb.db.DueCount;
import io.blockdb.db.FieldChange;
import io.blockdb.db.Hits;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Operation;
import io.blockdb.db.Query;
import io.blockdb.db.RecordChange;
import io.blockdb.db.RefusedException;
import io.blockdb.db.Revision;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.TableRules;
import io.blockdb.db.WriteBatch;
import io.blockdb.service.BlockRef;
import io.blockdb.service.Consistency;
import io.blockdb.service.Cut;
import io.blockdb.service.DiffResult;
import io.blockdb.service.Entry;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.ScanCursor;
import io.blockdb.service.SearchResultPage;
import io.blockdb.service.Store;
import io.blockdb.service.StoreScan;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.service.Task;
import io.blockdb.service.Tx;
import io.blockdb.service.WriteResult;
import java.io.IOException;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;

/** What every {@link Store} does. Each implementation has a test that extends this class. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(300)
public abstract class StoreContract extends ActivityContract {
    private static final Tx.Options WRITING = new Tx.Options(null, "", false, Consistency.LINEARIZABLE);
    private static final Tx.Options READING = new Tx.Options(null, "", true, Consistency.LINEARIZABLE);

    private static @Nullable String text(@Nullable Entry entry) {
        return entry == null || entry.revision().value() == null
                ? null
                : new String(entry.revision().value(), UTF_8);
    }

    private static List<String> keys(ScanCursor entries) throws IOException {
        try (entries) {
            List<String> keys = new ArrayList<>();
            while (entries.next()) {
                keys.add(new String(entries.key(), UTF_8));
            }
            return keys;
        }
    }

    @Test
    void aWriteIsReadWithItsPlaceAndAuthor() throws IOException {
        TableName table = table(TablePolicy.WRITE_ONCE);
        WriteResult written = write(new WriteBatch().put(table, bytes("k"), bytes("v")));

        Entry entry = get(table, "k");

        assertEquals("v", text(entry));
        assertEquals(written.commit().sequence(), entry.revision().sequence());
        assertEquals(written.ledger(), entry.ledger());
        assertEquals(BlockRef.of(written.commit()), entry.place());
        assertEquals(author(), entry.author());
        assertNull(get(table, "other"));
    }

    @Test
    void aRefusedBatchWritesNothingAndHasItsCode() throws IOException {
        TableName once = table(TablePolicy.WRITE_ONCE);
        TableName versioned = table(TablePolicy.VERSIONED);
        write(new WriteBatch().put(once, bytes("k"), bytes("v")));
        WriteBatch batch = new WriteBatch();
        for (int i = 0; i < KEYS; i++) {
            batch.put(once, bytes(key(i)), bytes("new"));
        }

        assertFails(ErrorCode.DUPLICATE_KEY, () -> write(batch.put(once, bytes("k"), bytes("other"))));
        assertFails(ErrorCode.INVALID, () -> write(new WriteBatch().delete(once, bytes("k"))));
        assertFails(ErrorCode.NOT_FOUND, () -> write(new WriteBatch().delete(versioned, bytes("k"))));
        assertFails(
                ErrorCode.CONFLICT,
                () -> write(
                        new WriteBatch().put(versioned, bytes("k"), bytes("v")).expect(versioned, bytes("k"), 1)));
        assertFails(ErrorCode.NOT_FOUND, () -> store().define(new Operation.DeleteIndex(once, "none"), ""));

        assertEquals(List.of("k"), keys(read(ReadPoint.NOW).scan(StoreScan.of(once, KeyRange.all(), EntryDetail.KEY))));
    }

    @Test
    void theChangesOfAPeriodComeInPagesOfOneMoment() throws IOException {
        TableName table = filled();
        ReadPoint from = ReadPoint.NOW.cut(read(ReadPoint.NOW).cut());
        write(new WriteBatch().put(table, bytes(key(1)), bytes("{\"n\":7}")).delete(table, bytes(key(2))));
        DiffQuery query = DiffQuery.of(table)
                .by(Objects.requireNonNullElse(author().name(), author().id()))
                .limit(1);
        StoreSnapshot now = read(ReadPoint.NOW);

        DiffResult first = now.diff(from, query);
        write(new WriteBatch().put(table, bytes(key(2)), bytes("again")));
        DiffResult second =
                now.diff(first.start(), query.limit(10).after(first.page().next()));

        assertEquals(
                List.of(new FieldChange("n", "1", "7")),
                first.page().changes().get(0).fields());
        assertEquals(author().name(), first.names().get(author().id()));
        assertEquals(
                List.of(RecordChange.Kind.DELETED),
                second.page().changes().stream().map(RecordChange::kind).toList());
        assertEquals(
                List.of(new DiffTotals.Sum("n", new BigDecimal(3), new BigDecimal(7), 0)),
                now.diff(from, query.totals("n")).page().totals().sums());
        assertFails(ErrorCode.INVALID, () -> read(from).diff(ReadPoint.NOW, query));
    }

    @Test
    void theChangesHaveTheGapsOfASearch() throws IOException {
        TableName table = filled();
        write(new WriteBatch()
                .put(table, bytes("text"), bytes("{\"n\":\"7\"}"))
                .put(table, bytes("none"), bytes("{}")));
        StoreSnapshot now = read(ReadPoint.NOW);
        for (String where : List.of("n > 5", "m = 1", "n:number > 5 or n is empty")) {
            List<Hits.Gap> found = now.find(Query.of(table).where(where).counting(), EntryDetail.KEY, () -> {})
                    .gaps();
            DiffQuery query = DiffQuery.of(table).where(where);
            for (DiffQuery asked : List.of(query, query.totals(""))) {
                List<Hits.Gap> gaps = now.diff(null, asked).page().totals().gaps();
                assertEquals(1, gaps.size());
                assertEquals(
                        found.toString().replaceAll("key=[^,]*", ""),
                        gaps.toString().replaceAll("key=[^,]*", ""));
            }
        }
    }

    @Test
    void aRequestIdWritesOnce() throws IOException {
        TableName table = table(TablePolicy.VERSIONED);
        WriteBatch batch = new WriteBatch().put(table, bytes("k"), bytes("v")).requestId("once");

        Commit first = write(batch).commit();
        Commit second = write(batch).commit();

        assertTrue(second.existing());
        assertEquals(first.sequence(), second.sequence());
    }

    @Test
    void aScanHasItsRangeInOrder() throws IOException {
        TableName table = filled();
        KeyRange range = KeyRange.between(bytes(key(2)), bytes(key(6)));
        StoreSnapshot now = read(ReadPoint.NOW);

        assertEquals(List.of("k02", "k03", "k04", "k05"), keys(now.scan(StoreScan.of(table, range, EntryDetail.KEY))));
        assertEquals(
                List.of("k05", "k04", "k03", "k02"),
                keys(now.scan(new StoreScan(table, range, EntryDetail.VALUE, true, false, 1))));
        try (ScanCursor entries = now.scan(StoreScan.of(table, range, EntryDetail.AUTHOR))) {
            assertTrue(entries.next());
            assertEquals("{\"n\":2}", text(entries.entry()));
            assertEquals(author(), entries.entry().author());
            assertEquals(get(table, key(2)).place(), entries.entry().place());
        }
    }

    @Test
    void aCutShowsThePast() throws IOException {
        TableName table = filled();
        Cut before = read(ReadPoint.NOW).cut();
        write(new WriteBatch().delete(table, bytes(key(0))).put(table, bytes(key(1)), bytes("later")));

        StoreSnapshot past = read(ReadPoint.NOW.cut(before));

        assertEquals(
                KEYS,
                keys(past.scan(StoreScan.of(table, KeyRange.all(), EntryDetail.KEY)))
                        .size());
        assertEquals("{\"n\":1}", text(past.get(table, bytes(key(1)), EntryDetail.VALUE)));
        assertEquals("later", text(get(table, key(1))));
        assertNull(get(table, key(0)));
        Cut future = new Cut(
                before.heights().stream().map(height -> height + 1_000_000).toList());
        assertFails(
                ErrorCode.NOT_FOUND,
                () -> keys(read(ReadPoint.NOW.cut(future)).scan(StoreScan.of(table, KeyRange.all(), EntryDetail.KEY))));
    }

    @Test
    void aHistoryHasEveryRevisionInPages() throws IOException {
        TableName table = table(TablePolicy.VERSIONED);
        write(new WriteBatch().put(table, bytes("k"), bytes("1")));
        write(new WriteBatch().delete(table, bytes("k")));
        write(new WriteBatch().put(table, bytes("k"), bytes("3")));
        StoreSnapshot now = read(ReadPoint.NOW);

        StoreSnapshot.History first = now.history(table, bytes("k"), 0, 2, 1 << 20);
        StoreSnapshot.History second = now.history(table, bytes("k"), first.next(), 2, 1 << 20);

        assertEquals("1", text(first.revisions().get(0)));
        assertEquals(Revision.State.DELETED, first.revisions().get(1).revision().state());
        assertEquals(author(), first.revisions().get(1).author());
        assertEquals(
                List.of("3"),
                second.revisions().stream().map(StoreContract::text).toList());
        assertEquals(-1, second.next());
    }

    @Test
    void aReversedHistoryBeginsWithTheNewestRevisionOfItsMoment() throws IOException {
        TableName table = table(TablePolicy.VERSIONED);
        for (String value : List.of("1", "2", "3", "4", "5")) {
            write(new WriteBatch().put(table, bytes("k"), bytes(value)));
        }
        write(new WriteBatch().put(table, bytes("j"), bytes("before")).put(table, bytes("l"), bytes("behind")));
        StoreSnapshot then = read(ReadPoint.NOW.cut(read(ReadPoint.NOW).cut()));
        write(new WriteBatch().put(table, bytes("k"), bytes("later")));

        StoreSnapshot.History byCount = then.reversedHistory(table, bytes("k"), Long.MAX_VALUE, 2, 1 << 20);
        StoreSnapshot.History byBytes = then.reversedHistory(table, bytes("k"), byCount.next(), 9, 2);
        StoreSnapshot.History last = then.reversedHistory(table, bytes("k"), byBytes.next(), 9, 0);

        assertEquals(
                List.of(List.of("5", "4"), List.of("3", "2"), List.of("1")),
                Stream.of(byCount, byBytes, last)
                        .map(page -> page.revisions().stream()
                                .map(StoreContract::text)
                                .toList())
                        .toList());
        assertEquals(-1, last.next());
        assertEquals(author(), last.revisions().get(0).author());
        assertEquals(
                new StoreSnapshot.History(List.of(), -1),
                then.reversedHistory(table, bytes("i"), Long.MAX_VALUE, 2, 9));
    }

    @Test
    void aSearchGoesOnBehindItsPage() throws IOException {
        TableName table = filled();
        Query query = Query.of(table).where("n >= 7").order("n:desc").limit(3);
        StoreSnapshot now = read(ReadPoint.NOW);

        SearchResultPage first = now.find(query, EntryDetail.VALUE, () -> {});
        SearchResultPage second = now.find(query.after(first.next()), EntryDetail.VALUE, () -> {});

        assertEquals(3, first.hits().size());
        assertEquals("{\"n\":11}", text(first.hits().get(0).entry().run()));
        assertEquals(
                List.of("k08", "k07"),
                second.hits().stream().map(hit -> new String(hit.key(), UTF_8)).toList());
        assertNull(second.next());
        assertEquals(5, now.find(query.counting(), EntryDetail.KEY, () -> {}).count());
    }

    @Test
    void aSumWarnsOfMixedCurrencies() throws IOException {
        TableName table = filled();
        WriteBatch batch = new WriteBatch();
        List<String> currencies = List.of("CHF", "EUR", "GBP", "USD");
        currencies.forEach(each -> batch.put(table, bytes(each), bytes("{\"n\":1,\"currency\":\"" + each + "\"}")));
        write(batch);

        SearchResultPage all = read(ReadPoint.NOW).find(Query.of(table).sum("n"), EntryDetail.KEY, () -> {});

        assertEquals(currencies, all.groups().get(0).mixedCurrencies().get("currency"));
    }

    @Test
    void groupsGoOnBehindTheirPage() throws IOException {
        Query query =
                Query.of(filled()).where("n in (1, 2) or not n < 10").sum("n").max("m");
        StoreSnapshot now = read(ReadPoint.NOW);

        SearchResultPage all = now.find(query, EntryDetail.KEY, () -> {});
        SearchResultPage first = now.find(query.groupBy("n").limit(3), EntryDetail.KEY, () -> {});
        SearchResultPage second =
                now.find(query.groupBy("n").after(first.groups().get(1).position()), EntryDetail.KEY, () -> {});

        assertEquals("{sum(n)=24, max(m)=null}", all.groups().get(0).values().toString());
        assertEquals(
                List.of(4L, "n"),
                List.of(all.gaps().get(0).missing(), all.gaps().get(0).nearest()));
        assertEquals(3, first.groups().size());
        assertEquals(
                "[10, 11]",
                second.groups().stream()
                        .map(group -> group.values().get("n"))
                        .toList()
                        .toString());
        assertNull(second.next());
    }

    @Test
    void tablesHaveTheirRulesAndSizes() throws IOException {
        TableName name = filled();

        StoreSnapshot.Table table = read(ReadPoint.NOW).tables(true).stream()
                .filter(each -> each.info().name().equals(name))
                .findAny()
                .orElseThrow();

        assertEquals(TablePolicy.VERSIONED, table.info().policy());
        assertNotNull(table.size());
        assertNull(read(ReadPoint.NOW).tables(false).get(0).size());
    }

    @Test
    void aTransactionSeesItsOwnWritesAndCommitsThemTogether() throws IOException {
        TableName table = filled();
        Tx transaction = Task.await(store().begin(WRITING));
        Task.await(transaction.lock(table, bytes(key(0)), Runnable::run));
        transaction.put(table, bytes(key(0)), bytes("mine"), 0);
        for (int i = 2; i < KEYS; i++) {
            transaction.delete(table, bytes(key(i)));
        }

        assertEquals(
                -1,
                transaction
                        .get(table, bytes(key(0)), EntryDetail.VALUE)
                        .revision()
                        .sequence());
        assertEquals(List.of("k00", "k01"), keys(transaction.scan(table, KeyRange.all(), EntryDetail.VALUE)));
        assertEquals("{\"n\":0}", text(get(table, key(0))));
        assertNotNull(Task.await(transaction.commit(List.of(), Runnable::run)));

        assertEquals("mine", text(get(table, key(0))));
        assertEquals(
                List.of("k00", "k01"),
                keys(read(ReadPoint.NOW).scan(StoreScan.of(table, KeyRange.all(), EntryDetail.KEY))));
    }

    @Test
    void aTransactionFailsIfWhatItReadHasChanged() throws IOException {
        TableName table = filled();
        Tx transaction = Task.await(store().begin(WRITING));
        assertNotNull(transaction.get(table, bytes(key(0)), EntryDetail.VALUE));
        transaction.put(table, bytes("result"), bytes("v"), 0);
        write(new WriteBatch().put(table, bytes(key(0)), bytes("changed")));

        assertFails(ErrorCode.CONFLICT, () -> Task.await(transaction.commit(List.of(), Runnable::run)));

        assertNull(get(table, "result"));
    }

    @Test
    void aRollbackWritesNothing() throws IOException {
        TableName table = table(TablePolicy.VERSIONED);
        Tx transaction = Task.await(store().begin(WRITING));
        transaction.put(table, bytes("k"), bytes("v"), 0);

        transaction.rollback();
        transaction.rollback();

        assertNull(get(table, "k"));
    }

    @Test
    void aTransactionThatOnlyReadsSeesOneMomentAlsoForExpiry() throws Exception {
        TableName table = filled();
        Tx transaction = null;
        // Only a transaction that begins before the expiry shows anything, so a slow machine gets more time.
        for (long millis = 200; transaction == null; millis *= 2) {
            long expiry = store().expiryAfter(Duration.ofMillis(millis));
            try {
                write(new WriteBatch().put(table, bytes("short"), bytes("v"), expiry));
            } catch (RefusedException expired) {
                continue;
            }
            transaction = Task.await(store().begin(READING));
            if (get(table, "short") == null) {
                transaction.rollback();
                transaction = null;
            }
        }
        write(new WriteBatch().delete(table, bytes(key(0))));
        while (get(table, "short") != null) {
            TimeUnit.MILLISECONDS.sleep(20);
        }

        assertEquals("v", text(transaction.get(table, bytes("short"), EntryDetail.PLACE)));
        assertEquals(
                KEYS + 1,
                keys(transaction.scan(table, KeyRange.all(), EntryDetail.VALUE)).size());
        assertNull(Task.await(transaction.commit(List.of(), Runnable::run)));
    }

    @Test
    void keepsTheRulesOfTables() throws IOException {
        TableName table = filled();
        TableName typo = TableName.of("typo");
        assertFails(ErrorCode.INVALID, () -> store().define(new Operation.SetRule(table, "n >"), ""));
        assertFails(ErrorCode.NOT_FOUND, () -> store().define(new Operation.SetRule(typo, "n > 0"), ""));
        assertFalse(store().define(new Operation.SetRule(table, "n > 0"), "").existing());
        assertFalse(store().define(new Operation.SetImplicitTables(false), "").existing());
        try {
            assertEquals(
                    new TableRules(false, Map.of(table, "n > 0")),
                    read(ReadPoint.NOW).rules());
            for (int i = 0; i < KEYS; i++) {
                WriteBatch bad = new WriteBatch()
                        .put(table, bytes("good"), bytes("{\"n\":1}"))
                        .put(table, bytes(key(i)), bytes("{\"n\":0}"));
                RefusedException refusal = assertThrows(RefusedException.class, () -> write(bad));
                assertEquals(RefusedException.Reason.RULE_VIOLATED, refusal.reason());
                assertEquals(List.of(1), refusal.operations());
                assertTrue(refusal.getMessage().contains("requires n > 0"), refusal::getMessage);
            }
            assertFails(ErrorCode.NOT_FOUND, () -> write(new WriteBatch().put(typo, bytes("k"), bytes("v"))));
            Tx transaction = Task.await(store().begin(WRITING));
            transaction.put(table, bytes("good"), bytes("{}"), 0);
            assertFails(ErrorCode.INVALID, () -> Task.await(transaction.commit(List.of(), Runnable::run)));
            assertNull(get(table, "good"));
            write(new WriteBatch().put(table, bytes("good"), bytes("{\"n\":1}")));
        } finally {
            store().define(new Operation.SetImplicitTables(true), "");
            store().define(new Operation.SetRule(table, ""), "");
        }
        assertEquals(TableRules.NONE, read(ReadPoint.NOW).rules());
    }

    @Test
    @Tag("full")
    void countsWhatAPeriodWouldErase() throws Exception {
        TableName table = TableName.of("aging");
        store().define(new Operation.CreateTable(table, TablePolicy.VERSIONED, true), "");
        WriteBatch batch = new WriteBatch();
        for (int i = 0; i < KEYS; i++) {
            batch.put(table, bytes(key(i)), bytes("v"));
        }
        write(batch);
        assertEquals(new DueCount(0, true), store().countDue(table, Duration.ofDays(1)));
        while (!store().countDue(table, Duration.ofSeconds(1)).equals(new DueCount(KEYS, true))) {
            Thread.sleep(50);
        }
        assertEquals("v", text(get(table, key(0))));
    }
}
