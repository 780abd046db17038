package io.blockdb.postgres.records;

import io.blockdb.base.TableName;
import io.blockdb.db.KeyRange;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.ScanCursor;
import io.blockdb.service.StoreScan;
import io.blockdb.service.StoreSnapshot;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Where the changes go: into the ledger, or for a check into memory. Reads see all parts that were added. */
public interface RowStore {

    /** The position of the last part that is stored. Later parts may still wait. */
    Position position();

    /** Never waits behind a part: each change of it first stores what was added, and then itself. */
    default FollowState state() {
        return position().state();
    }

    void add(Part part) throws IOException;

    void store(FollowState next) throws IOException;

    /** Stores a state together with a record in the table of transactions. */
    void record(FollowState next, String kind, Map<String, String> details) throws IOException;

    /**
     * The record under a key. It may be a few seconds old, so a write that relies on it needs a condition.
     *
     * @param upcoming keys that will probably be asked for next, and can share a request
     */
    StoredRow get(RowKey key, Supplier<Stream<RowKey>> upcoming) throws IOException;

    /** As {@link #get}, but without a value that another principal has written. That must not become part of a row. */
    default StoredRow getOwn(RowKey key, Supplier<Stream<RowKey>> upcoming) throws IOException {
        return get(key, upcoming);
    }

    /** Reads the records under distinct keys, and holds only one page of them at a time. */
    void lookUp(List<RowKey> keys, StoredRow.Visitor visitor) throws IOException;

    /** The records that a table has now, in no promised order. */
    Cursor scan(TableName table) throws IOException;

    /** Says what a read has found under a key that is about to be written. That may save another read. */
    default void expect(RowKey key, StoredRow stored) {}

    /**
     * Whether an event needs no lookup of its key. If the key has a record after all, the write fails and changes
     * nothing.
     */
    default boolean assumesNewEventKeys() {
        return false;
    }

    /** The key of any record whose value is erased, or null. It reads the whole table. */
    default @Nullable RowKey findErased(TableName table) throws IOException {
        Cursor records = scan(table);
        Row row = records.next();
        while (row != null && !row.stored().erased()) {
            row = records.next();
        }
        return row == null ? null : row.key();
    }

    record Row(RowKey key, StoredRow stored) {}

    interface Cursor {
        /** Returns null after the last record. */
        @Nullable
        Row next() throws IOException;

        /** A scan of a server, which holds nothing open. */
        static Cursor of(StoreSnapshot moment, TableName table, KeyRange range) throws IOException {
            ScanCursor entries = moment.scan(StoreScan.of(table, range, EntryDetail.VALUE));
            return () -> entries.next()
                    ? new Row(
                            new RowKey(table, entries.key()),
                            StoredRow.of(entries.entry().revision()))
                    : null;
        }
    }
}
