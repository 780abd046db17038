package io.blockdb.db.find;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Hits;
import io.blockdb.db.Hits.Gap;
import io.blockdb.db.Query;
import io.blockdb.db.RefusedException;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.fixtures.Workload;
import io.blockdb.io.MemoryFileSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** What a search tells beside its entries: gaps, groups and chosen fields. */
class SearchAnswersTest {
    private static final TableName BANK = TableName.of("bank");
    private static final Query ALL = Query.of(BANK);

    private final MemoryFileSystem files = new MemoryFileSystem();
    private BlockDb db;
    private int keys;

    @BeforeEach
    void open() throws IOException {
        db = BlockDb.open(Workload.ROOT, Workload.options(files, 1));
        db.createTable(BANK, TablePolicy.VERSIONED, true);
    }

    @AfterEach
    void close() throws IOException {
        db.close();
    }

    private void put(String... values) throws IOException {
        WriteBatch batch = new WriteBatch();
        for (String value : values) {
            batch.put(
                    BANK,
                    ("k" + ++keys).getBytes(UTF_8),
                    value.replace('\'', '"').getBytes(UTF_8));
        }
        db.write(batch);
    }

    private Hits search(Query query) throws IOException {
        return db.snapshot().search(query);
    }

    private String groups(Query query) throws IOException {
        return search(query).groups().stream()
                .map(group -> group.count() + " " + group.values().values())
                .toList()
                .toString();
    }

    @Test
    void aSumNamesItsCurrencies() throws IOException {
        put(
                "{'Currency':'EUR','Valuta':'01.03.2026','a':{'n':1,'ccy':'usd'},'fee':{'ccy':'CHF'}}",
                "{'a':{'n':2,'ccy':'USD'},'Currency':'GBP','Valuta':'02.03.2026','fee':{'ccy':'JPY'}}",
                "{'Currency':'SEK'}");
        assertEquals(
                Map.of("Currency", List.of("EUR", "GBP")),
                search(ALL.sum("a.n")).groups().get(0).mixedCurrencies());
        for (Query clean :
                List.of(ALL.sum("a.n").groupBy("Currency"), ALL.sum("a.n").where("a.n = 1"), ALL.max("a.n"))) {
            assertEquals(Map.of(), search(clean).groups().get(0).mixedCurrencies());
        }
    }

    @Test
    void aZoneIsReadByItsNameIfThatHasOneMeaning() throws IOException {
        put(
                "{'t':'2026-03-04 09:30:00.000 CET'}",
                "{'t':'2026-03-04 11:30:00 +03'}",
                "{'t':'2026-03-04 02:30:00 CST'}");
        Hits found = search(ALL.where("t:time = 2026-03-04T08:30:00Z"));
        assertEquals(2, found.count());
        assertEquals("k3", found.gaps().get(0).key());
    }

    @Test
    void whatCannotBeReadIsCounted() throws IOException {
        put("{'a':'900.00'}", "{'b':1}", "{'a':'12,400.00'}", "{'a':null}", "{'a':{'x':1}}", "{'a':5", "{'a':['x',7]}");

        assertEquals(
                List.of(new Gap("a:number", 3, 3, "k3", "\"12,400.00\"", false, null)),
                search(ALL.where("a:number > 100")).gaps());
        assertEquals(
                List.of(new Gap("a", 3, 4, "k1", "\"900.00\"", false, null)),
                search(ALL.where("not a > 100")).gaps());
        assertEquals(
                List.of(new Gap("b", 6, 0, "k1", null, false, null)),
                search(ALL.order("b")).gaps());
        assertEquals(List.of(), search(ALL.fields("b")).gaps());
        assertEquals("[7 [907.00]]", groups(ALL.sum("a:number")));
        assertEquals(3, search(ALL.sum("a:number")).gaps().get(0).unreadable());
    }

    @Test
    void aUsableElementDoesNotHideOneThatCannotBeCompared() throws IOException {
        put("{'a':[{'n':5},{'n':'5000'}]}", "{'a':{'n':['5000',5]}}", "{'a':{'n':5,'n':{}}}", "{'a':{'n':[5,null]}}");

        assertEquals(
                List.of(new Gap("a.n", 0, 3, "k1", "\"5000\"", false, null)),
                search(ALL.where("a.n > 1000")).gaps());
    }

    @Test
    void anUnknownFieldGetsTheNearestName() throws IOException {
        put("{'id':1,'Amount':2,'customer':{'name':'Ann'}}");

        for (Query query : List.of(
                ALL.where("amout > 1"),
                ALL.order("amount"),
                ALL.fields("amonut"),
                ALL.where("id = 2").sum("AMOUNT"))) {
            assertEquals("Amount", search(query).gaps().get(0).nearest());
        }
        assertEquals("customer.name", search(ALL.groupBy("name")).gaps().get(0).nearest());
    }

    @Test
    void anErasedValueIsMissingFromASum() throws IOException {
        put("{'a':1}", "{'a':2}");
        db.awaitErased(db.erase(BANK, "k2".getBytes(UTF_8), db.snapshot().sequence() - 1, "asked for", "test"));

        assertEquals("[1 [1]]", groups(ALL.sum("a")));
        assertEquals(
                List.of(new Gap("a", 1, 0, "k2", null, false, null)),
                search(ALL.sum("a")).gaps());
    }

    @Test
    void sumsAreExactAndBounded() throws IOException {
        put("{'a':0.10,'g':1}", "{'a':[0.20,1e2],'g':1.0}", "{'a':1e99999999,'g':true}", "{'a':-3,'g':[1,2]}");

        assertEquals("[4 [97.30, -3, 100]]", groups(ALL.sum("a").min("a").max("a")));
        assertEquals(
                List.of(new Gap("a", 0, 1, "k3", "1e99999999", false, null)),
                search(ALL.sum("a").min("a")).gaps());
        assertEquals(
                "[1 [true, null], 2 [1, 100.30], 1 [null, -3]]",
                groups(ALL.groupBy("g").sum("a")));
        assertEquals("[0 [null]]", groups(ALL.where("a = 17").sum("a")));
    }

    @Test
    @Tag("gate")
    void aPageOfLongGroupsEndsEarly() throws IOException {
        String[] values = new String[3000];
        for (int i = 0; i < values.length; i++) {
            values[i] = "{'g':'" + (10_000 + i) + "x".repeat(900) + "'}";
        }
        put(values);
        Query query = ALL.groupBy("g").limit(Query.LIMIT_MAX);

        Hits first = search(query);

        assertFalse(first.complete());
        assertEquals(
                3000,
                first.groups().size()
                        + search(query.after(first.next())).groups().size());
        assertThrows(
                IllegalArgumentException.class,
                () -> search(query.after(search(ALL.limit(1)).next())));
    }

    @Test
    void chosenFieldsAreAsTheyAreStored() {
        byte[] value =
                "{\"a\":1.50,\"o\":{\"x\":[2.0,null]},\"l\":[{\"s\":\"u\"},{}],\"t\":\"é\",\"n\":null}".getBytes(UTF_8);

        assertEquals(
                "{t=é, a=1.50, o={\"x\":[2.0,null]}, l.s=[\"u\"], n=null, z=null}",
                ALL.fields("t, a, o, l.s, n, z").select(value).toString());
        assertEquals(
                "{a=null}", ALL.fields("a").select("{\"a\":1,".getBytes(UTF_8)).toString());
        assertThrows(IllegalArgumentException.class, () -> ALL.fields("a").sum("a"));
    }

    @Test
    void aUniqueTimeIndexFindsPlainDatesButAllowsDuplicatesOfThem() throws IOException {
        db.createUniqueIndex(BANK, "by_day", "d:time", "");
        put("{'d':'2026-03-31'}", "{'d':'2026-03-31'}", "{'d':'2026-03-31T09:30:00'}", "{'d':'2026-04-01T00:00:00Z'}");

        Hits found = search(ALL.where("d:time <= 2026-03-31"));

        assertEquals(List.of(3L, "by_day"), List.of(found.count(), found.index()));
        assertThrows(RefusedException.class, () -> put("{'d':'2026-04-01T01:00:00+01:00'}"));
        assertTrue(db.verify((done, total, blocks) -> {}).valid());
    }

    @Test
    void anIndexOfTimesInTheFirstFormatIsBuiltAgain() throws IOException {
        db.createIndex(BANK, "by_day", "d:time", "");
        put("{'d':'2026-03-31'}");
        db.buildIndexes((done, total) -> {});
        long declared = db.indexes().get(0).sequence();
        Path directory = Workload.ROOT.resolve("index/" + declared + "/index");
        for (boolean old : List.of(false, true)) {
            db.close();
            if (old) {
                files.delete(directory.resolve("VERSION-3"));
            }
            open();

            assertEquals(1, search(ALL.where("d:time = 2026-03-31")).count());
            assertEquals(!old, files.list(directory).stream().anyMatch(name -> name.endsWith(".sst")));
            assertTrue(files.exists(directory.resolve("VERSION-3")));
        }
    }
}
