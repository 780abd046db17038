package io.blockdb.service;

import io.blockdb.base.TableName;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.Hold;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Query;
import io.blockdb.db.RetentionRule;
import io.blockdb.db.Revision;
import io.blockdb.db.Snapshot;
import io.blockdb.db.TableInfo;
import io.blockdb.db.TableRules;
import io.blockdb.db.TableSize;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.function.ObjIntConsumer;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * A read-only view of the database at one point in time, unaffected by later writes. It pins no resources, so it need
 * not be closed.
 *
 * <p>Threading: not thread-safe.
 */
public interface StoreSnapshot {
    /** Returns the height of the newest visible block of each ledger. */
    Cut cut() throws IOException;

    /** Returns the total number of visible entries in all ledgers. */
    long entries() throws IOException;

    /**
     * Returns the sequence at which this snapshot ends for a key. The key's entries in this snapshot have lower
     * sequences, and its later entries have this sequence or a higher one.
     */
    default long nextSequence(TableName table, byte[] key) throws IOException {
        return entries();
    }

    /**
     * Returns a key's newest entry; null if the key is absent. A key whose value was erased still counts as present.
     */
    @Nullable
    Entry get(TableName table, byte[] key, EntryDetail detail) throws IOException;

    /**
     * Reads the newest revisions of many keys of one table, without their blocks and authors.
     *
     * @param keys sorted as unsigned bytes, without duplicates
     * @param found receives each key's revision, or null if the key is absent, and the key's index in {@code keys}
     */
    default void getAll(TableName table, List<byte[]> keys, ObjIntConsumer<@Nullable Revision> found)
            throws IOException {
        for (int i = 0; i < keys.size(); i++) {
            Entry entry = get(table, keys.get(i), EntryDetail.VALUE);
            found.accept(entry == null ? null : entry.revision(), i);
        }
    }

    /**
     * Returns the number of live keys in a range.
     *
     * @param cancellationCheck called regularly, and can abort the count by throwing
     */
    default long count(TableName table, KeyRange range, Runnable cancellationCheck) throws IOException {
        long count = 0;
        try (ScanCursor keys = scan(StoreScan.of(table, range, EntryDetail.KEY))) {
            for (; keys.next(); count++) {
                cancellationCheck.run();
            }
        }
        return count;
    }

    /** Opens a cursor over the keys of a range. The caller must close it. */
    ScanCursor scan(StoreScan scan) throws IOException;

    /**
     * Searches a table by the content of its values, and returns one page of results.
     *
     * @param cancellationCheck called regularly, and can abort the search by throwing
     * @throws IllegalArgumentException if the query's position comes from a different query
     */
    SearchResultPage find(Query query, EntryDetail detail, Runnable cancellationCheck) throws IOException;

    /**
     * Returns one page of a key's history, oldest revision first, with blocks and authors. The parameters are those of
     * {@link Snapshot#history(TableName, byte[], long, int, long)}.
     */
    History history(TableName table, byte[] key, long from, int countMax, long bytesMax) throws IOException;

    /**
     * Returns one page of a key's history, newest revision first, with blocks and authors. The parameters are those of
     * {@link Snapshot#reversedHistory}.
     *
     * <p>This default implementation reads the history forwards from its beginning, which works with members of any
     * release. A server avoids that cost by forwarding the request to a member that stores the key.
     */
    default History reversedHistory(TableName table, byte[] key, long from, int countMax, long bytesMax)
            throws IOException {
        ToIntFunction<Entry> size =
                entry -> Objects.requireNonNullElse(entry.revision().value(), new byte[0]).length;
        Deque<Entry> newest = new ArrayDeque<>();
        long bytes = 0;
        long older = -1;
        for (long next = 0; next >= 0 && next <= from; ) {
            History page = history(table, key, next, countMax, bytesMax);
            for (Entry entry : page.revisions()) {
                if (entry.revision().sequence() <= from) {
                    newest.addFirst(entry);
                    bytes += size.applyAsInt(entry);
                }
            }
            while (newest.size() > countMax
                    || (newest.size() > 1 && bytes - size.applyAsInt(newest.getLast()) >= bytesMax)) {
                bytes -= size.applyAsInt(newest.getLast());
                older = newest.removeLast().revision().sequence();
            }
            next = page.next();
        }
        return new History(List.copyOf(newest), older);
    }

    /**
     * Returns one page of the changes to a table's records between an earlier snapshot and this one. An author in the
     * query may also be a principal's name.
     *
     * @param from the earlier snapshot; null, or a time before the first block, to start before the first entry
     * @throws IllegalArgumentException if {@code from} is later than this snapshot
     */
    default DiffResult diff(@Nullable ReadPoint from, DiffQuery query) throws IOException {
        return diff(from, query, id -> true);
    }

    /**
     * Returns one page of changes like {@link #diff(ReadPoint, DiffQuery)}, but resolves and reveals only the names of
     * the principals that pass {@code nameVisible}.
     */
    DiffResult diff(@Nullable ReadPoint from, DiffQuery query, Predicate<String> nameVisible) throws IOException;

    /**
     * Returns one page of the activity log: the writes, deletes and erasures of clients in any table, newest first.
     *
     * @param nameVisible tests whether the caller may see the name of an author's principal
     * @throws IllegalArgumentException if the period ends before it begins, or the cursor belongs to another database
     */
    ActivityResult activity(ActivityRequest request, Predicate<String> nameVisible) throws IOException;

    /**
     * Returns the tables, sorted by name.
     *
     * @param sizes whether to include each table's size, which is the current size even in a historical snapshot
     */
    List<Table> tables(boolean sizes) throws IOException;

    /** Returns the constraints that new writes must satisfy. */
    TableRules rules() throws IOException;

    /** Returns the active legal holds, sorted by name. */
    List<Hold> holds() throws IOException;

    /**
     * One page of a key's history.
     *
     * @param revisions the entries, in the requested order
     * @param next the sequence at which the next page begins; -1 if this is the last page
     */
    record History(List<Entry> revisions, long next) {}

    /**
     * One table in a listing.
     *
     * @param info the table's name and properties
     * @param size the table's size; null if it was not requested, or if the caller may not see it
     * @param retention the table's retention periods
     * @param proved whether state proofs are enabled for the table
     */
    record Table(TableInfo info, @Nullable TableSize size, RetentionRule retention, boolean proved) {}
}
