package io.blockdb.db.find;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Commit;
import io.blockdb.db.Hits;
import io.blockdb.db.Query;
import io.blockdb.db.SearchLimitException;
import io.blockdb.db.Snapshot;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.fixtures.Workload;
import io.blockdb.io.MemoryFileSystem;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Searches without an index. */
class SearchTest {
    private static final TableName INVOICES = TableName.of("invoices");

    private BlockDb db;

    @BeforeEach
    void write() throws IOException {
        db = BlockDb.open(Workload.ROOT, Workload.options(new MemoryFileSystem(), 1));
        db.createTable(INVOICES, TablePolicy.VERSIONED, true);
        for (int i = 0; i < 10; i++) {
            put(i, i % 3, 100 * i);
        }
        db.put(INVOICES, "note".getBytes(UTF_8), "customer 1".getBytes(UTF_8));
    }

    @AfterEach
    void close() throws IOException {
        db.close();
    }

    private Commit put(int number, int customer, int total) throws IOException {
        String json = "{\"customer\": %d, \"total\": %d}".formatted(customer, total);
        return db.put(INVOICES, ("i" + number).getBytes(UTF_8), json.getBytes(UTF_8));
    }

    private static String keys(Hits hits) {
        List<String> keys = new ArrayList<>();
        hits.hits().forEach(hit -> keys.add(new String(hit.key(), UTF_8)));
        return String.join(" ", keys);
    }

    private String find(String where, String order) throws IOException {
        return keys(db.snapshot().search(Query.of(INVOICES).where(where).order(order)));
    }

    @Test
    void findsByContentInOrder() throws IOException {
        assertEquals("i1 i4 i7", find("customer = 1", ""));
        assertEquals("i7 i4", find("customer = 1 and total >= 400", "total:desc"));
        assertEquals("i0 i3 i6 i9 i1 i4 i7 i2 i5 i8", find("", "customer, total"));
        assertEquals("i0 i1 i2 i3 i4 i5 i6 i7 i8 i9 note", find("", ""));
        assertEquals(
                3,
                db.snapshot()
                        .search(Query.of(INVOICES).where("customer = 1").counting())
                        .count());
    }

    @Test
    void pagesContinueBehindAnEntry() throws IOException {
        for (String order : new String[] {"", "customer:desc", "total"}) {
            Query query = Query.of(INVOICES).where("total > 0").order(order);
            String all = keys(db.snapshot().search(query));
            List<String> paged = new ArrayList<>();
            byte[] after = null;
            boolean complete = false;
            while (!complete) {
                Hits page = db.snapshot().search(query.limit(2).after(after));
                paged.add(keys(page));
                complete = page.complete();
                after = page.hits().get(page.hits().size() - 1).position();
            }
            assertEquals(all, String.join(" ", paged));
            assertEquals(5, paged.size());
        }
    }

    @Test
    void aSearchSeesOnlyItsSnapshot() throws IOException {
        Snapshot before = db.snapshot();
        put(1, 2, 100);
        db.delete(INVOICES, "i4".getBytes(UTF_8));
        Commit secret = put(7, 1, 5000);
        Query query = Query.of(INVOICES).where("customer = 1");
        assertEquals("i1 i4 i7", keys(before.search(query)));
        assertEquals("i7", keys(db.snapshot().search(query)));
        db.erase(INVOICES, "i7".getBytes(UTF_8), secret.sequence(), "", "");
        assertEquals("", keys(db.snapshot().search(query)));
        assertEquals("i1 i4 i7", keys(before.search(query)));
    }

    @Test
    void givesUpAtItsLimit() throws IOException {
        Query query = Query.of(INVOICES).where("customer = 1").scanMax(5);
        assertEquals("i1", keys(db.snapshot().search(query.limit(1))));
        SearchLimitException e =
                assertThrows(SearchLimitException.class, () -> db.snapshot().search(query));
        assertEquals(
                "the search stopped at its limit of 5 entries of table invoices: an index of customer would help",
                e.getMessage());
    }
}
