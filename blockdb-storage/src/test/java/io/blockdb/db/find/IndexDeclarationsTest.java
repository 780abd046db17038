package io.blockdb.db.find;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Commit;
import io.blockdb.db.Hits;
import io.blockdb.db.IndexInfo;
import io.blockdb.db.Query;
import io.blockdb.db.RefusedException;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.fixtures.Workload;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.rules.FeatureVersionTable;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.LedgerCursor;
import java.io.IOException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The entries of {@code _indexes}, and the copies of a ledger that has them. */
class IndexDeclarationsTest {
    private static final TableName INVOICES = TableName.of("a/b");
    private static final byte[] KEY = "k".getBytes(UTF_8);

    private BlockDb db;

    @BeforeEach
    void open() throws IOException {
        db = BlockDb.open(Workload.ROOT, Workload.options(new MemoryFileSystem(), 1));
        db.put(INVOICES, KEY, "{\"total\": 5}".getBytes(UTF_8));
    }

    @AfterEach
    void close() throws IOException {
        db.close();
    }

    private int level() throws IOException {
        return FeatureVersionTable.parse(db.get(SystemTables.FORMAT, FeatureVersionTable.KEY));
    }

    private void refused(Reason reason, TableName table, String name, String fields) {
        RefusedException e = assertThrows(RefusedException.class, () -> {
            if (fields.isEmpty()) {
                db.deleteIndex(table, name, "");
            } else {
                db.createIndex(table, name, fields, "");
            }
        });
        assertEquals(reason, e.reason());
    }

    @Test
    void onlyTheFirstIndexRaisesTheLevel() throws IOException {
        refused(Reason.NO_SUCH_INDEX, INVOICES, "by_total", "");
        refused(Reason.NO_SUCH_TABLE, TableName.of("nowhere"), "by_total", "total");
        assertThrows(RefusedException.class, () -> db.createUniqueIndex(INVOICES, "by_total", "total", ""));
        assertEquals(1, level());
        db.createIndex(INVOICES, "by_total", "total", "");
        assertEquals(3, level());
        long entries = db.snapshot().sequence();
        db.createIndex(INVOICES, "by_note", "note", "");
        assertEquals(entries + 1, db.snapshot().sequence());
    }

    @Test
    void anIndexKeepsItsFields() throws IOException {
        Commit first = db.createIndex(INVOICES, "by_total", "total , date:desc", "ann");
        assertTrue(
                db.createIndex(INVOICES, "by_total", "total:asc,date:desc", "").existing());
        refused(Reason.INDEX_CONFLICT, INVOICES, "by_total", "total");
        refused(Reason.NO_SUCH_TABLE, TableName.of("nowhere"), "by_total", "total");
        refused(Reason.NO_SUCH_TABLE, SystemTables.TABLES, "by_total", "total");
        db.deleteIndex(INVOICES, "by_total", "");
        refused(Reason.NO_SUCH_INDEX, INVOICES, "by_total", "");
        assertEquals(0, db.indexes().size());
        assertNotEquals(
                first.sequence(),
                db.createIndex(INVOICES, "by_total", "total", "").sequence());
        IndexInfo index = db.indexes().get(0);
        assertEquals("a/b by_total total", index.table() + " " + index.name() + " " + index.fields());
        assertTrue(db.verify((done, total, blocks) -> {}).valid());
    }

    @Test
    void invalidDeclarationsAreRefused() {
        for (String[] index : new String[][] {
            {"", "total"}, {"a b", "total"}, {"x", ""}, {"x", "a,a:desc"}, {"x", "a,b,c,d,e,f,g,h,i"}, {"x", "a:up"}
        }) {
            assertThrows(
                    IllegalArgumentException.class, () -> db.createIndex(INVOICES, index[0], index[1], ""), index[1]);
        }
    }

    /** A member of a cluster that only receives blocks builds the index too. */
    @Test
    void aCopyOfTheLedgerHasTheIndex() throws IOException {
        db.createIndex(INVOICES, "by_total", "total", "");
        try (BlockDb copy = BlockDb.openMember(Workload.ROOT, Workload.options(new MemoryFileSystem(), 2));
                LedgerCursor blocks = db.engine().blocksFrom(0)) {
            for (LedgerBlock block = blocks.next(); block != null; block = blocks.next()) {
                copy.engine().appendVerified(block);
                copy.engine().publish(block.position());
            }
            Hits found = copy.snapshot().search(Query.of(INVOICES).where("total = 5"));
            assertEquals("by_total", found.index());
            assertEquals(1, found.count());
        }
    }
}
