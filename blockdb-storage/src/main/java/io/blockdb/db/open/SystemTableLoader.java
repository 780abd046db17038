package io.blockdb.db.open;

import io.blockdb.base.EntryCursor;
import io.blockdb.base.IndexHit;
import io.blockdb.base.LedgerPoint;
import io.blockdb.base.TableName;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.index.IndexValue;
import io.blockdb.db.index.LsmIndex;
import io.blockdb.db.rules.FeatureVersionTable;
import io.blockdb.db.rules.TableCatalog;
import io.blockdb.db.rules.TablesTable;
import io.blockdb.ledger.Ledger;
import io.blockdb.manifest.IndexVersion;
import java.io.IOException;
import java.util.Arrays;

/**
 * Loads the state that an open database caches from its system tables: the feature version, the table catalogue and the
 * pending erasures.
 */
final class SystemTableLoader {
    private SystemTableLoader() {}

    /** Returns the ledger's feature version, and throws if this release does not support it. */
    static int checkLevel(Ledger ledger, LsmIndex index) throws IOException {
        IndexHit format = index.get(SystemTables.FORMAT, FeatureVersionTable.KEY, Long.MAX_VALUE);
        return FeatureVersionTable.requireKnown(
                format == null
                        ? FeatureVersionTable.FIRST
                        : FeatureVersionTable.parse(index.decode(SystemTables.FORMAT, FeatureVersionTable.KEY, format)
                                .read(ledger)));
    }

    static void loadTables(Ledger ledger, LsmIndex index, TableCatalog catalog) throws IOException {
        TableName tables = SystemTables.TABLES;
        try (EntryCursor cursor = index.cursor(tables)) {
            byte[] last = new byte[0];
            for (boolean there = cursor.first(); there; there = cursor.next()) {
                byte[] key = Arrays.copyOfRange(
                        cursor.keyArray(), cursor.keyOffset(), cursor.keyOffset() + cursor.keyLength());
                if (!Arrays.equals(key, last)) {
                    IndexValue value = IndexValue.decode(cursor);
                    catalog.put(TablesTable.parse(key, value.read(ledger)));
                    last = key;
                }
            }
        }
    }

    /**
     * Queues the erasures that are in the SSTables, and that the manifest does not record as carried out. The replay
     * has already queued the newer ones. SSTables that have only older entries are not read.
     */
    static void loadErasures(LsmIndex index, IndexVersion version) throws IOException {
        LedgerPoint reached = version.reached();
        if (!index.isReadable()) {
            return;
        }
        if (index.hasEntries(SystemTables.ERASURES)) {
            index.erasures().known();
        }
        if (reached == null || version.erasuresDoneThrough() >= reached.entries()) {
            return;
        }
        try (EntryCursor cursor = index.cursorSince(SystemTables.ERASURES, version.erasuresDoneThrough())) {
            for (boolean there = cursor.first(); there; there = cursor.next()) {
                index.erasures()
                        .applied(
                                cursor.sequence(),
                                SystemTables.erasedSequence(cursor.keyArray(), cursor.keyOffset(), cursor.keyLength()));
            }
        }
    }
}
