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

/**
 * The destination of captured changes: the ledger, or an in-memory overlay for the consistency check. Reads see all
 * parts that were added, even those that are still queued.
 */
public interface RowStore {

    /** Returns the position after the last part that is stored. Later parts may still be queued. */
    Position position();

    /**
     * Returns the connector's current state. Unlike the position, it is never behind the queue: each change of state
     * first flushes the queued parts, and is then stored at once.
     */
    default FollowState state() {
        return position().state();
    }

    void add(Part part) throws IOException;

    void store(FollowState next) throws IOException;

    /** Stores a new connector state together with a transaction record of the given kind. */
    void record(FollowState next, String kind, Map<String, String> details) throws IOException;

    /**
     * Returns the record under a key. It may come from a cache and be a few seconds old, so a write that relies on it
     * needs a condition.
     *
     * @param upcoming keys that will probably be needed next, and can be prefetched in the same request
     */
    StoredRow get(RowKey key, Supplier<Stream<RowKey>> upcoming) throws IOException;

    /**
     * Returns the record under a key like {@link #get}, but without its value if another principal wrote it. Such a
     * value must not be carried over into a captured row.
     */
    default StoredRow getOwn(RowKey key, Supplier<Stream<RowKey>> upcoming) throws IOException {
        return get(key, upcoming);
    }

    /**
     * Passes the record under each of these distinct keys to the visitor, holding only one page of records in memory at
     * a time.
     */
    void lookUp(List<RowKey> keys, StoredRow.Visitor visitor) throws IOException;

    /** Returns a cursor over a table's current records, in no particular order. */
    Cursor scan(TableName table) throws IOException;

    /**
     * Tells the store which record a read has found under a key. The key is about to be written, and the write may then
     * need no further read.
     */
    default void expect(RowKey key, StoredRow stored) {}

    /**
     * Returns whether an event may be written without first looking up its key. If the key does have a record, the
     * write fails and changes nothing.
     */
    default boolean assumesNewEventKeys() {
        return false;
    }

    /**
     * Returns the key of any record in the table whose value is erased, or null if there is none. It may scan the whole
     * table.
     */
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
        /** Returns the next record, or null after the last. */
        @Nullable
        Row next() throws IOException;

        /**
         * Returns a cursor over a key range in a server's snapshot. A remote scan holds no resources, so the cursor
         * need not be closed.
         */
        static Cursor of(StoreSnapshot snapshot, TableName table, KeyRange range) throws IOException {
            ScanCursor entries = snapshot.scan(StoreScan.of(table, range, EntryDetail.VALUE));
            return () -> entries.next()
                    ? new Row(
                            new RowKey(table, entries.key()),
                            StoredRow.of(entries.entry().revision()))
                    : null;
        }
    }
}
