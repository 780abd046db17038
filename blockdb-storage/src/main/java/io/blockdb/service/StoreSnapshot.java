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
 * The database at one moment. Later writes do not show. It holds nothing open.
 *
 * <p>Threading: one thread at a time.
 */
public interface StoreSnapshot {
    /** The newest visible block of each ledger. */
    Cut cut() throws IOException;

    /** The number of visible entries in all ledgers. */
    long entries() throws IOException;

    /** A sequence that no visible entry of a key reaches, and every later one does. */
    default long nextSequence(TableName table, byte[] key) throws IOException {
        return entries();
    }

    /** The newest entry of a key, or null if the key is absent. A key whose value was erased is not absent. */
    @Nullable
    Entry get(TableName table, byte[] key, EntryDetail detail) throws IOException;

    /**
     * As {@link #get} for many keys of a table, without blocks and authors.
     *
     * @param keys sorted as unsigned bytes, without duplicates
     * @param found takes the revision of each key, or null, and the number of the key
     */
    default void getAll(TableName table, List<byte[]> keys, ObjIntConsumer<@Nullable Revision> found)
            throws IOException {
        for (int i = 0; i < keys.size(); i++) {
            Entry entry = get(table, keys.get(i), EntryDetail.VALUE);
            found.accept(entry == null ? null : entry.revision(), i);
        }
    }

    /**
     * The number of present keys in a range.
     *
     * @param goingOn called regularly; an exception that it throws ends the counting
     */
    default long count(TableName table, KeyRange range, Runnable goingOn) throws IOException {
        long count = 0;
        try (ScanCursor keys = scan(StoreScan.of(table, range, EntryDetail.KEY))) {
            for (; keys.next(); count++) {
                goingOn.run();
            }
        }
        return count;
    }

    /** The present keys of a range. The caller closes the result. */
    ScanCursor scan(StoreScan scan) throws IOException;

    /**
     * Searches by content, and returns one page.
     *
     * @param goingOn called regularly; an exception that it throws ends the search
     * @throws IllegalArgumentException if the query continues at the position of another one
     */
    SearchResultPage find(Query query, EntryDetail detail, Runnable goingOn) throws IOException;

    /** As {@link Snapshot#history(TableName, byte[], long, int, long)}, with blocks and authors. */
    History history(TableName table, byte[] key, long from, int countMax, long bytesMax) throws IOException;

    /**
     * As {@link Snapshot#reversedHistory}, with blocks and authors. A server passes such a request to a member that
     * holds the key. Everybody else reads the history from its beginning, which works with members of any release.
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
     * A page of what has happened to the records of a table after an earlier moment, up to this one. An author of the
     * query may also be the name of a principal.
     *
     * @param from null, or a time before the first block, to begin before the first entry
     * @throws IllegalArgumentException if it is later than this moment
     */
    default DiffResult diff(@Nullable ReadPoint from, DiffQuery query) throws IOException {
        return diff(from, query, id -> true);
    }

    /** As {@link #diff(ReadPoint, DiffQuery)}, for a caller who may know the names of only some principals. */
    DiffResult diff(@Nullable ReadPoint from, DiffQuery query, Predicate<String> named) throws IOException;

    /**
     * A page of what clients have written, deleted and erased in any table, the newest entry first.
     *
     * @param named whether the caller may know the name of an author's principal
     * @throws IllegalArgumentException if the period ends before it begins, or the cursor is of another database
     */
    ActivityResult activity(ActivityRequest request, Predicate<String> named) throws IOException;

    /**
     * The tables, sorted by name.
     *
     * @param sizes whether to say how large each is now
     */
    List<Table> tables(boolean sizes) throws IOException;

    /** What the database requires of new writes. */
    TableRules rules() throws IOException;

    /** The legal holds that stand, sorted by name. */
    List<Hold> holds() throws IOException;

    /**
     * A part of the history of a key.
     *
     * @param revisions in the order that was asked for
     * @param next sequence of the next revision after these, or -1 if there is none
     */
    record History(List<Entry> revisions, long next) {}

    /**
     * A table.
     *
     * @param info its properties
     * @param size null if it was not asked for, or if the caller may not know it
     * @param retention how long its values stay
     * @param proved whether it gives proofs of state
     */
    record Table(TableInfo info, @Nullable TableSize size, RetentionRule retention, boolean proved) {}
}
