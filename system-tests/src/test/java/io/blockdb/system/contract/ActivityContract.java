package io.blockdb.system.contract;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.blockdb.base.TableName;
import io.blockdb.db.ActivityEntry;
import io.blockdb.db.ActivityPage;
import io.blockdb.db.ActivityQuery;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.Operation;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.find.ChangedField;
import io.blockdb.service.ActivityRequest;
import io.blockdb.service.ActivityResult;
import io.blockdb.service.Bookkeeping;
import io.blockdb.service.Consistency;
import io.blockdb.service.DiffResult;
import io.blockdb.service.Entry;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.Store;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.service.Task;
import io.blockdb.service.Tx;
import io.blockdb.service.WriteResult;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** What every {@link Store} says about who did what. It also makes the tables for the other tests of a store. */
public abstract class ActivityContract extends OldQueueContract {
    /** Enough keys to reach every shard. */
    static final int KEYS = 12;

    private int tables;

    /** The author that the store records if a batch names {@code ada}. */
    protected Entry.Author author() {
        return new Entry.Author("ada", null);
    }

    TableName table(TablePolicy policy) throws IOException {
        TableName name = TableName.of("t" + tables++);
        assertFalse(store().define(new Operation.CreateTable(name, policy, false), "")
                .existing());
        return name;
    }

    static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    static String key(int number) {
        return "k%02d".formatted(number);
    }

    WriteResult write(WriteBatch batch) throws IOException {
        return Task.await(store().write(batch.author("ada"), Runnable::run));
    }

    /** A versioned table in which each key has {@code {"n":NUMBER}}. */
    TableName filled() throws IOException {
        TableName table = table(TablePolicy.VERSIONED);
        WriteBatch batch = new WriteBatch();
        for (int i = 0; i < KEYS; i++) {
            batch.put(table, bytes(key(i)), bytes("{\"n\":" + i + "}"));
        }
        assertFalse(write(batch).commit().existing());
        return table;
    }

    StoreSnapshot read(ReadPoint at) throws IOException {
        return Task.await(store().read(at));
    }

    @Nullable
    Entry get(TableName table, String key) throws IOException {
        return read(ReadPoint.NOW.only(table, bytes(key))).get(table, bytes(key), EntryDetail.AUTHOR);
    }

    @Test
    void everyEntryOfABatchOrATransactionNamesItsEndUser() throws IOException {
        TableName table = table(TablePolicy.VERSIONED);
        WriteBatch batch = new WriteBatch().onBehalfOf("ann", "INV/17#2");
        Tx transaction = Task.await(store().begin(new Tx.Options(null, "/bob", false, Consistency.LINEARIZABLE)));
        for (int i = 0; i < KEYS; i++) {
            batch.put(table, bytes(key(i)), bytes("v"));
            transaction.put(table, bytes(key(KEYS + i)), bytes("v"), 0);
        }
        assertFalse(Task.await(store().write(batch, Runnable::run)).commit().existing());
        Task.await(transaction.commit(List.of(), Runnable::run));

        String id = author().name() == null ? "" : author().id();
        for (int i = 0; i < 2 * KEYS; i++) {
            assertEquals(
                    new Entry.Author(id + (i < KEYS ? "/ann#INV/17#2" : "/bob"), author().name()),
                    get(table, key(i)).author());
        }
        for (String wanted : List.of("ann", "/bob", id + "/ann#INV/17#2")) {
            DiffResult found =
                    read(ReadPoint.NOW).diff(null, DiffQuery.of(table).by(wanted));
            assertEquals(KEYS, found.page().changes().size(), wanted);
        }
    }

    @Test
    void theActivityOfAPeriodContinuesAtALaterMoment() throws IOException {
        filled();
        ReadPoint from = ReadPoint.NOW.cut(read(ReadPoint.NOW).cut());
        List<TableName> written = List.of(filled(), filled());
        ActivityQuery query = ActivityQuery.of(
                null, DiffQuery.of(TableName.DEFAULT).where("* contains '1'").limit(2));
        List<String> found = new ArrayList<>();
        String cursor = null;
        do {
            ActivityResult result =
                    read(ReadPoint.NOW).activity(new ActivityRequest(from, ReadPoint.NOW, query, cursor), id -> true);
            for (ActivityPage.Row row : result.page().rows()) {
                found.add(written.indexOf(row.table()) + new String(row.change().key(), UTF_8));
                assertEquals(
                        author(),
                        new Entry.Author(
                                row.event().author(),
                                result.names().get(row.event().author())));
            }
            cursor = result.cursor();
            filled();
        } while (cursor != null);
        assertEquals(
                List.of("0k01", "0k10", "0k11", "1k01", "1k10", "1k11"),
                found.stream().sorted().toList());
    }

    @Test
    void onlyUntouchedBookkeepingIsLeftOut() throws IOException {
        TableName position = TableName.of("shop_position");
        TableName records = TableName.of("shop_transactions");
        TableName ownerless = TableName.of("bank_transactions");
        List<TableName> tables = List.of(position, records, ownerless);
        for (TableName table : tables) {
            store().define(new Operation.CreateTable(table, TablePolicy.VERSIONED, false), "");
        }
        ReadPoint from = ReadPoint.NOW.cut(read(ReadPoint.NOW).cut());
        byte[] key = bytes(Bookkeeping.SOURCE_KEY);
        byte[] first = Bookkeeping.tag(key, null, bytes("{\"n\":1}"));
        write(new WriteBatch()
                .put(position, key, first)
                .put(records, key, first)
                .put(ownerless, key, first));
        write(new WriteBatch().put(position, key, Bookkeeping.tag(key, first, bytes("{\"n\":2}"))));
        write(new WriteBatch()
                .put(position, key, first)
                .put(records, bytes("copy"), first)
                .delete(records, key));
        write(new WriteBatch().put(records, key, first).put(records, bytes("gap"), bytes("{}")));

        for (ActivityQuery query :
                List.of(ActivityQuery.all(), ActivityQuery.all().withoutValues().limit(1))) {
            List<String> shown = new ArrayList<>();
            long hidden = 0;
            String cursor = null;
            do {
                ActivityResult result = read(ReadPoint.NOW)
                        .activity(new ActivityRequest(from, ReadPoint.NOW, query, cursor, true), id -> true);
                result.toActivity().entries().stream()
                        .filter(entry -> tables.contains(entry.table()))
                        .forEach(entry ->
                                shown.add(entry.table() + " " + new String(entry.key(), UTF_8) + " " + entry.kind()));
                hidden += result.hidden();
                cursor = result.cursor();
            } while (cursor != null);
            assertEquals(
                    List.of(
                            "bank_transactions source added",
                            "shop_position source changed",
                            "shop_transactions copy added",
                            "shop_transactions gap added",
                            "shop_transactions source added",
                            "shop_transactions source deleted"),
                    shown.stream().sorted().toList());
            assertEquals(3, hidden);
        }
    }

    private List<ActivityEntry> activity(ActivityQuery query) throws IOException {
        ActivityRequest request = new ActivityRequest(null, ReadPoint.NOW, query, null);
        return read(ReadPoint.NOW).activity(request, id -> true).toActivity().entries();
    }

    @Test
    void filtersReachEveryShardAndAChangeOfRulesIsListedOnce() throws IOException {
        TableName table = filled();
        WriteBatch batch = new WriteBatch().onBehalfOf("ann", "T-874");
        for (int i = 0; i < KEYS; i++) {
            batch.put(table, bytes(key(i)), bytes("{\"m\":1,\"n\":" + (i + i % 2) + "}"));
        }
        Task.await(store().write(batch, Runnable::run));
        store().define(new Operation.SetRule(table, "n > 0"), "ada");

        ActivityQuery all = ActivityQuery.all().table(table);
        assertEquals(KEYS, activity(all.reference("t-874")).size());
        assertEquals(4, activity(all.keyContains("K1")).size());
        assertEquals(KEYS / 2, activity(all.changedField("n").withoutValues()).size());
        DiffResult diff = read(ReadPoint.NOW).diff(null, DiffQuery.of(table).changedField("n"));
        assertEquals(KEYS / 2, diff.page().changes().size());
        List<ActivityEntry> rules =
                activity(all.scope(ActivityQuery.Scope.ADMIN).keyContains("table " + table));
        // The tests share the store, and another one lists all its rules.
        store().define(new Operation.SetRule(table, ""), "");
        assertEquals(
                List.of(
                        "Set the rule of table " + table + " to 'n > 0'",
                        "Defined table " + table + " as versioned and not erasable"),
                rules.stream().map(ActivityEntry::description).toList());
        assertEquals(author().id(), rules.get(0).author().principal());
    }

    @Test
    void aChangedFieldWarnsOfValuesThatItCannotCompare() throws IOException {
        TableName table = filled();
        write(new WriteBatch().put(table, bytes(key(1)), bytes("{\"n\":")));
        DiffQuery query = DiffQuery.of(table).changedField("n");
        StoreSnapshot now = read(ReadPoint.NOW);
        List<String> warning = List.of(ChangedField.UNCOMPARED_WARNING);
        assertEquals(warning, now.diff(null, query).notes().warnings());
        assertEquals(warning, now.diff(null, query.totals("")).notes().warnings());
        ActivityRequest log = new ActivityRequest(null, ReadPoint.NOW, ActivityQuery.of(table, query), null);
        assertEquals(warning, now.activity(log, id -> true).notes().warnings());
        // A released server would refuse the evidence file.
        assertEquals(List.of(), now.diff(null, query.keysOnly()).notes().warnings());
    }
}
