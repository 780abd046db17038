package io.blockdb.db;

import io.blockdb.db.Hits.Hit;
import io.blockdb.db.find.IndexKeys;
import io.blockdb.db.find.IndexRange;
import io.blockdb.db.find.Matcher;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Answers a query from an index. Every entry that the index names is read. Its value is compared with the query unless
 * the key of the index says everything that the query asks for.
 *
 * <p>Threading: one thread at a time.
 */
final class IndexSearch {
    private final View view;
    private final Query query;
    private final DeclaredIndex index;
    private final IndexRange range;
    private final SearchBudget budget;
    private final Matcher matcher;

    IndexSearch(View view, Query query, FieldIndexes.Choice choice, SearchBudget budget) {
        this.view = view;
        this.query = query;
        this.index = choice.index();
        this.range = choice.range();
        this.budget = budget;
        this.matcher = new Matcher(query.ranges(), query.sortFields());
    }

    Hits run() throws IOException {
        try (IndexWalk walk = new IndexWalk(view, index, budget::examine)) {
            if (query.isCounting()) {
                return count(walk);
            }
            if (query.sortFields().isEmpty()) {
                return inOrderOfIndex(walk);
            }
            return range.sorted() && !index.mayHaveOdd() ? inOrder(walk) : sorted(walk);
        }
    }

    private Hits hits(List<Hit> hits, long count, boolean complete) {
        return new Hits(hits, count, complete, budget.examined(), index.name());
    }

    /** Receives what is found; returns false to end the search. */
    private interface Sink {
        boolean take(Revision found, byte[] place);
    }

    /**
     * Visits everything that the query finds, in the order of the index.
     *
     * @param after the key of the index behind which it begins, or null
     */
    private void visit(IndexWalk walk, byte @Nullable [] after, Sink sink) throws IOException {
        byte[] end = IndexKeys.endOfOdd();
        if (index.mayHaveOdd() && (after == null || Arrays.compareUnsigned(after, end) < 0)) {
            boolean there = walk.seek(after == null ? new byte[] {0} : behind(after), end);
            for (; there; there = walk.next(end)) {
                if (!visit(walk, sink)) {
                    return;
                }
            }
        }
        byte[] from = after != null && Arrays.compareUnsigned(after, range.from()) >= 0 ? behind(after) : range.from();
        for (boolean there = walk.seek(from, range.to()); there; there = walk.next(range.to())) {
            if (!visit(walk, sink)) {
                return;
            }
        }
    }

    private boolean visit(IndexWalk walk, Sink sink) {
        Revision found = walk.revision();
        byte[] place =
                isExact(walk) && query.sortFields().isEmpty() ? new byte[0] : matcher.place(SearchBudget.value(found));
        return place == null || (walk.isOneOfSeveral() && !isFirst(walk)) || sink.take(found, place);
    }

    /** Whether the current place is the first one in the range at which the index has the entry. */
    private boolean isFirst(IndexWalk walk) {
        Revision found = walk.revision();
        for (IndexKeys.Pair pair :
                new IndexKeys(index.fields(), false).of(found.key(), found.sequence(), SearchBudget.value(found))) {
            if (Arrays.compareUnsigned(pair.key(), range.from()) >= 0) {
                return Arrays.equals(pair.key(), walk.indexKey());
            }
        }
        return false;
    }

    private static byte[] behind(byte[] key) {
        return Arrays.copyOf(key, key.length + 1);
    }

    private Hits count(IndexWalk walk) throws IOException {
        long[] count = new long[1];
        visit(walk, null, (found, place) -> ++count[0] > 0);
        return hits(List.of(), count[0], true);
    }

    private Hits inOrderOfIndex(IndexWalk walk) throws IOException {
        List<Hit> hits = new ArrayList<>();
        boolean[] more = new boolean[1];
        visit(walk, SearchPosition.keyOf(query.after()), (found, place) -> {
            more[0] = hits.size() == query.limit();
            if (!more[0]) {
                byte[] position = SearchPosition.ofIndex(index.sequence(), walk.indexKey());
                hits.add(new Hit(found.key(), found.sequence(), position, budget.kept(found)));
            }
            return !more[0];
        });
        return hits(hits, hits.size(), !more[0]);
    }

    /** The index has the order that is asked for, so only the page itself is read. */
    private Hits inOrder(IndexWalk walk) throws IOException {
        byte[] after = SearchPosition.keyOf(query.after());
        byte[] from = range.from();
        if (after != null) {
            byte[] behind = Arrays.copyOf(range.beginning(), range.beginning().length + after.length + 1);
            System.arraycopy(after, 0, behind, range.beginning().length, after.length);
            from = Arrays.compareUnsigned(behind, from) > 0 ? behind : from;
        }
        List<Hit> hits = new ArrayList<>();
        for (boolean there = walk.seek(from, range.to()); there; there = walk.next(range.to())) {
            Revision found = walk.revision();
            byte[] key = walk.indexKey();
            byte[] position = Arrays.copyOfRange(key, range.beginning().length, key.length);
            if (isExact(walk) || isFirst(found, position)) {
                if (hits.size() == query.limit()) {
                    return hits(hits, hits.size(), false);
                }
                hits.add(new Hit(found.key(), found.sequence(), SearchPosition.ofOrder(position), budget.kept(found)));
            }
        }
        return hits(hits, hits.size(), true);
    }

    /** Whether the index alone says that the current entry is searched for. */
    private boolean isExact(IndexWalk walk) {
        return range.exact() && walk.isComplete();
    }

    /** Whether an entry fulfils the conditions, and this is its place: an array counts by the first fitting element. */
    private boolean isFirst(Revision found, byte[] position) {
        byte[] place = matcher.place(SearchBudget.value(found));
        return place != null && Arrays.equals(SearchPosition.joined(place, found.key()), position);
    }

    private Hits sorted(IndexWalk walk) throws IOException {
        FirstHits first = new FirstHits(query);
        visit(walk, null, (found, place) -> {
            first.add(found.key(), found.sequence(), place);
            return true;
        });
        List<Hit> hits = first.inOrder();
        return hits(hits, hits.size(), first.isComplete());
    }
}
