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
 * Answers a query from an index. Every current entry that the index names is read. Its value is compared with the query
 * unless the key of the index says everything that the query asks for. An entry with an array has several keys in the
 * index, and counts at one of them.
 *
 * <p>Threading: one thread at a time.
 */
final class IndexSearch {
    /** The most entries with arrays that are remembered. Further ones are read again at each of their keys. */
    private static final int REMEMBERED_MAX = 50_000;

    private static final byte[] FIRST_ODD = {0};

    private final ParsedQuery query;
    private final DeclaredIndex index;
    private final IndexRange range;
    private final SearchBudget budget;
    private final QueryMatcher matcher;
    private final TopHitsCollector page;
    private final Predicate<byte[]> skipped;

    /** For the sequence of an entry with several keys, the hash of the key at which it counts. */
    private final Map<Long, Integer> remembered = new HashMap<>();

    private @Nullable IndexKeys keys;

    /** Whether the index has the order that is asked for, so that only the page itself is read. */
    private boolean inOrder;

    private long count;

    /** @param skipped whether a key is left out */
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
        try (FieldIndexCursor walk = new FieldIndexCursor(view, index, workBudget)) {
            byte[] end = IndexKeys.endOfOdd();
            boolean odd = walk.seek(ordered ? FIRST_ODD : from(FIRST_ODD, after), end);
            inOrder = range.sorted() && !odd && !query.isCounting();
            if (after != null && ordered) {
                after = inOrder ? SearchPosition.joined(range.beginning(), after) : null;
            }
            if (visit(walk, odd, end, false, workBudget)) {
                visit(walk, walk.seek(from(range.from(), after), range.to()), range.to(), after == null, workBudget);
            }
        }
        return query.isCounting() ? budget.counted(count, index.name()) : page.hits(budget.examined(), index.name());
    }

    /** The later one of a first key and the key behind another. */
    private static byte[] from(byte[] first, byte @Nullable [] after) {
        return after == null || Arrays.compareUnsigned(after, first) < 0
                ? first
                : Arrays.copyOf(after, after.length + 1);
    }

    /**
     * Visits the entries up to a key of the index. Returns false if the page is full.
     *
     * @param whole whether the walk began at the first key of the range
     */
    private boolean visit(FieldIndexCursor walk, boolean atEntry, byte[] to, boolean whole, IndexWorkBudget workBudget)
            throws IOException {
        for (boolean there = atEntry; there; there = walk.next(to)) {
            Integer hash = walk.isOneOfSeveral() ? remembered.get(walk.sequence()) : null;
            if (hash != null && hash != Arrays.hashCode(walk.indexKey())) {
                workBudget.add(1);
            } else if (!visit(walk, hash == null, whole, workBudget)) {
                return false;
            }
        }
        return true;
    }

    private boolean visit(FieldIndexCursor walk, boolean unknown, boolean whole, IndexWorkBudget workBudget)
            throws IOException {
        Revision found = walk.read();
        byte[] value = found.value();
        if (value == null || skipped.test(found.key())) {
            workBudget.add(1);
            return true;
        }
        boolean several = walk.isOneOfSeveral();
        boolean first = !several || (unknown && remembered.size() < REMEMBERED_MAX);
        boolean exact = range.exact() && walk.isComplete();
        boolean vouched =
                exact && !query.needsValues() && (inOrder || query.sortFields().isEmpty());
        byte[] place = vouched ? new byte[0] : matcher.place(value);
        byte[] wanted = place == null ? null : walk.indexKey();
        if (place != null && inOrder && !exact) {
            // An array counts by the first fitting element.
            wanted = SearchPosition.joined(range.beginning(), SearchPosition.joined(place, found.key()));
        } else if (place != null && several && !(first && whole)) {
            wanted = firstKey(found, value);
        }
        boolean here = Arrays.equals(wanted, walk.indexKey());
        if (several && first) {
            remembered.put(found.sequence(), Arrays.hashCode(wanted));
        }
        if (first || (unknown && here)) {
            budget.examine(value.length);
            if (!vouched) {
                matcher.recordGaps(found.key(), value, place != null);
            }
        } else {
            workBudget.add(SearchBudget.workOfEntry(value.length));
        }
        return place == null || !here || take(found, place, walk.indexKey());
    }

    private boolean take(Revision found, byte[] place, byte[] indexKey) {
        if (query.isCounting()) {
            matcher.total();
            count++;
            return true;
        }
        if (query.sortFields().isEmpty()) {
            return page.addNext(found, SearchPosition.ofIndex(index.sequence(), indexKey));
        }
        if (inOrder) {
            byte[] placeAndKey = Arrays.copyOfRange(indexKey, range.beginning().length, indexKey.length);
            return page.addNext(found, SearchPosition.ofOrder(placeAndKey));
        }
        page.add(found, SearchPosition.ofOrder(SearchPosition.joined(place, found.key())));
        return true;
    }

    /** The position that an entry which the query finds has in the order of the index. Does not read the index. */
    byte[] position(Revision found, byte[] value) {
        return SearchPosition.ofIndex(index.sequence(), firstKey(found, value));
    }

    /** The first key in the range that the index has for an entry which the query finds. */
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
