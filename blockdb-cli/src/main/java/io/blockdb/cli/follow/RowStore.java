package io.blockdb.cli.follow;

import io.blockdb.base.TableName;
import io.blockdb.db.KeyRange;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.Moment;
import io.blockdb.service.ScanCursor;
import io.blockdb.service.StoreScan;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Where the changes go: into the ledger, or for a check into memory. Reads see all parts that were added. */
interface RowStore {

    void add(Part part) throws IOException;

    StoredRow get(RowKey key) throws IOException;

    /** The records that a table has now, in the order of their keys. */
    Cursor scan(TableName table) throws IOException;

    /** Says what a scan has found under a key that is about to be written. That may save a read. */
    default void expect(RowKey key, StoredRow stored) {}

    record Row(RowKey key, StoredRow stored) {}

    interface Cursor {
        /** Returns null after the last record. */
        @Nullable
        Row next() throws IOException;

        /** A scan of a server, which holds nothing open. */
        static Cursor of(Moment moment, TableName table) throws IOException {
            ScanCursor entries = moment.scan(StoreScan.of(table, KeyRange.all(), EntryDetail.VALUE));
            return () -> entries.next()
                    ? new Row(
                            new RowKey(table, entries.key()),
                            StoredRow.of(entries.entry().revision()))
                    : null;
        }
    }
}
