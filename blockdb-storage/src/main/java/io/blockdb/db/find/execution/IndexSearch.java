package io.blockdb.db.find.execution;

import io.blockdb.db.Hits;
import io.blockdb.db.Revision;
import io.blockdb.db.find.IndexKeys;
import io.blockdb.db.find.IndexRange;
import io.blockdb.db.find.ParsedQuery;
import io.blockdb.db.find.QueryMatcher;
import io.blockdb.db.find.SearchPosition;
import io.blockdb.db.state.ReadView;
import java.io.IOException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Executes a query with a secondary index. It reads every current record in the index range, and evaluates the query on
 * its value unless the index key alone proves the match. A record with an array has several index entries, and is
 * counted at only one of them.
 *
 * <p>Threading: not thread-safe.
 */
final class IndexSearch {
    /**
     * The maximum number of records in {@link #countedAt}, which deduplicates records that have several index entries.
     * A record that no longer fits is read again at each of its index entries.
     */
    private static final int COUNTED_AT_MAX = 50_000;

    private static final byte[] FIRST_OVERFLOW_KEY = {0};

    private final ParsedQuery query;
    private final DeclaredIndex index;
    private final IndexRange range;
    private final SearchBudget budget;
    private final QueryMatcher matcher;
    private final TopHitsCollector page;
    private final Predicate<byte[]> skipped;

    /**
     * Deduplicates records with several index entries. Maps a record's sequence to the hash of the index key at which
     * it is counted.
     */
    private final Map<Long, Integer> countedAt = new HashMap<>();

    private @Nullable IndexKeys keys;

    /** Whether the index delivers the query's sort order, so that the scan can stop when the page is full. */
    private boolean inOrder;

    private long count;

    /**
     * Prepares a scan of the chosen index range.
     *
     * @param skipped selects the record keys to ignore
     */
    IndexSearch(
            ParsedQuery query,
            FieldIndexes.Choice choice,
            QueryMatcher matcher,
            SearchBudget budget,
            Predicate<byte[]> skipped) {
        this.skipped = skipped;
        this.query = query;
        this.index = choice.index();
        this.range = choice.range();
        this.budget = budget;
        this.matcher = matcher;
        this.page = new TopHitsCollector(query);
    }

    Hits run(ReadView view, IndexWorkBudget workBudget) throws IOException {
        boolean ordered = !query.sortFields().isEmpty();
        byte[] after = query.isCounting() ? null : SearchPosition.keyOf(query.after());
        try (FieldIndexCursor cursor = new FieldIndexCursor(view, index, workBudget)) {
            byte[] end = IndexKeys.endOfOdd();
            boolean hasOverflowEntry = cursor.seek(ordered ? FIRST_OVERFLOW_KEY : from(FIRST_OVERFLOW_KEY, after), end);
            inOrder = range.sorted() && !hasOverflowEntry && !query.isCounting();
            if (after != null && ordered) {
                after = inOrder ? SearchPosition.joined(range.beginning(), after) : null;
            }
            if (visit(cursor, hasOverflowEntry, end, false, workBudget)) {
                visit(
                        cursor,
                        cursor.seek(from(range.from(), after), range.to()),
                        range.to(),
                        after == null,
                        workBudget);
            }
        }
        return query.isCounting() ? budget.counted(count, index.name()) : page.hits(budget.examined(), index.name());
    }

    /**
     * Returns the index key at which a scan begins: {@code first}, or the successor of {@code after} if that is later.
     * {@code after} is null for the first page.
     */
    private static byte[] from(byte[] first, byte @Nullable [] after) {
        return after == null || Arrays.compareUnsigned(after, first) < 0
                ? first
                : Arrays.copyOf(after, after.length + 1);
    }

    /**
     * Processes the index entries from the cursor's position up to the key {@code to} (exclusive). Returns false if the
     * page is full.
     *
     * @param fromStart whether the scan began at the first key of the range, rather than continuing an earlier page
     */
    private boolean visit(
            FieldIndexCursor cursor, boolean atEntry, byte[] to, boolean fromStart, IndexWorkBudget workBudget)
            throws IOException {
        for (boolean positioned = atEntry; positioned; positioned = cursor.next(to)) {
            Integer hash = cursor.isOneOfSeveral() ? countedAt.get(cursor.sequence()) : null;
            if (hash != null && hash != Arrays.hashCode(cursor.indexKey())) {
                workBudget.add(1);
            } else if (!visit(cursor, hash == null, fromStart, workBudget)) {
                return false;
            }
        }
        return true;
    }

    private boolean visit(FieldIndexCursor cursor, boolean unknown, boolean fromStart, IndexWorkBudget workBudget)
            throws IOException {
        Revision found = cursor.read();
        byte[] value = found.value();
        if (value == null || skipped.test(found.key())) {
            workBudget.add(1);
            return true;
        }
        boolean several = cursor.isOneOfSeveral();
        boolean first = !several || (unknown && countedAt.size() < COUNTED_AT_MAX);
        boolean exact = range.exact() && cursor.isComplete();
        boolean provedByIndex =
                exact && !query.needsValues() && (inOrder || query.sortFields().isEmpty());
        byte[] sortKey = provedByIndex ? new byte[0] : matcher.place(value);
        byte[] keyToCountAt = sortKey == null ? null : cursor.indexKey();
        if (sortKey != null && inOrder && !exact) {
            // A record with an array is counted at its first matching element in sort order.
            keyToCountAt = SearchPosition.joined(range.beginning(), SearchPosition.joined(sortKey, found.key()));
        } else if (sortKey != null && several && !(first && fromStart)) {
            keyToCountAt = firstKey(found, value);
        }
        boolean countsHere = Arrays.equals(keyToCountAt, cursor.indexKey());
        if (several && first) {
            countedAt.put(found.sequence(), Arrays.hashCode(keyToCountAt));
        }
        if (first || (unknown && countsHere)) {
            budget.examine(value.length);
            if (!provedByIndex) {
                matcher.recordGaps(found.key(), value, sortKey != null);
            }
        } else {
            workBudget.add(SearchBudget.workOfEntry(value.length));
        }
        return sortKey == null || !countsHere || take(found, sortKey, cursor.indexKey());
    }

    private boolean take(Revision found, byte[] sortKey, byte[] indexKey) {
        if (query.isCounting()) {
            matcher.total();
            count++;
            return true;
        }
        if (query.sortFields().isEmpty()) {
            return page.addNext(found, SearchPosition.ofIndex(index.sequence(), indexKey));
        }
        if (inOrder) {
            byte[] sortKeyAndKey = Arrays.copyOfRange(indexKey, range.beginning().length, indexKey.length);
            return page.addNext(found, SearchPosition.ofOrder(sortKeyAndKey));
        }
        page.add(found, SearchPosition.ofOrder(SearchPosition.joined(sortKey, found.key())));
        return true;
    }

    /**
     * Returns the page position that a matching record has in the order of the index. It is computed from the value,
     * without reading the index.
     */
    byte[] position(Revision found, byte[] value) {
        return SearchPosition.ofIndex(index.sequence(), firstKey(found, value));
    }

    /** Returns the first index key in the scanned range that a matching record has. */
    private byte[] firstKey(Revision found, byte[] value) {
        if (keys == null) {
            keys = new IndexKeys(index.fields(), false, budget::work);
        }
        for (IndexKeys.Pair pair : keys.of(found.key(), found.sequence(), value)) {
            if (IndexKeys.isOdd(pair.head()) || Arrays.compareUnsigned(pair.head(), range.from()) >= 0) {
                return pair.key();
            }
        }
        throw new IllegalStateException("entry " + found.sequence() + " is not in the range of index " + index.name());
    }
}
