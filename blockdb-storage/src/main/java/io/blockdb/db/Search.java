package io.blockdb.db;

import io.blockdb.db.Hits.Hit;
import io.blockdb.db.find.IndexRange;
import io.blockdb.db.find.Matcher;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Answers a query, from an index if one has all of its entries, else by reading the values of the table.
 *
 * <p>Threading: one thread at a time.
 */
final class Search {
    private final View view;
    private final Query query;
    private final Runnable goingOn;
    private final SearchBudget budget;
    private final Matcher matcher;

    /** @param goingOn called regularly; an exception ends the search */
    Search(View view, Query query, Runnable goingOn) {
        this.view = view;
        this.query = query;
        this.goingOn = goingOn;
        this.budget = new SearchBudget(query, false, goingOn);
        this.matcher = new Matcher(query.ranges(), query.sortFields());
    }

    Hits run() throws IOException {
        SearchPosition.check(query.after(), !query.sortFields().isEmpty());
        FieldIndexes indexes = view.fieldIndexes();
        Hits found = indexes == null || SearchPosition.isOfKeys(query.after()) ? null : fromIndex(indexes, true);
        if (found != null) {
            return found;
        }
        return query.isCounting() ? count() : query.sortFields().isEmpty() ? inKeyOrder() : sorted();
    }

    /** The answer of an index, or null if the table must be read. */
    private @Nullable Hits fromIndex(FieldIndexes indexes, boolean mayRepeat) throws IOException {
        FieldIndexes.Choice choice = null;
        try {
            choice = choose(indexes);
            return choice == null
                    ? null
                    : new IndexSearch(view, query, choice, new SearchBudget(query, true, goingOn)).run();
        } catch (IOException | IllegalStateException e) {
            // The index is damaged, cannot be updated, or was deleted just now. The table has the answer too.
            if (mayRepeat && choice != null && (choice.index().isClosed() || indexes.repair(choice.index(), e))) {
                return fromIndex(indexes, false);
            }
            if (SearchPosition.index(query.after()) >= 0) {
                throw e;
            }
            return null;
        }
    }

    private FieldIndexes.@Nullable Choice choose(FieldIndexes indexes) throws IOException {
        long begun = SearchPosition.index(query.after());
        if (begun < 0) {
            return indexes.choose(query, view.entries());
        }
        DeclaredIndex index = indexes.of(begun, view.entries());
        IndexRange range = index == null || !index.table().equals(query.table())
                ? null
                : IndexRange.of(index.fields(), query.ranges(), query.sortFields());
        if (index == null || range == null) {
            throw new IllegalArgumentException(
                    "the search cannot continue, because the index that it used was deleted: start again");
        }
        return new FieldIndexes.Choice(index, range);
    }

    private Hits hits(List<Hit> hits, long count, boolean complete) {
        return new Hits(hits, count, complete, budget.examined(), null);
    }

    private Hits count() throws IOException {
        long count = 0;
        try (Cursor cursor = view.cursor(query.table(), KeyRange.all())) {
            while (cursor.next()) {
                count += place(cursor) == null ? 0 : 1;
            }
        }
        return hits(List.of(), count, true);
    }

    private Hits inKeyOrder() throws IOException {
        byte[] after = SearchPosition.keyOf(query.after());
        KeyRange range =
                after == null ? KeyRange.all() : KeyRange.between(Arrays.copyOf(after, after.length + 1), null);
        List<Hit> hits = new ArrayList<>();
        try (Cursor cursor = view.cursor(query.table(), range)) {
            while (cursor.next()) {
                if (place(cursor) != null) {
                    if (hits.size() == query.limit()) {
                        return hits(hits, hits.size(), false);
                    }
                    byte[] key = cursor.key();
                    hits.add(new Hit(
                            key, cursor.sequence(), SearchPosition.ofKeys(key), budget.kept(cursor.revision())));
                }
            }
        }
        return hits(hits, hits.size(), true);
    }

    private Hits sorted() throws IOException {
        FirstHits first = new FirstHits(query);
        try (Cursor cursor = view.cursor(query.table(), KeyRange.all())) {
            while (cursor.next()) {
                byte[] place = place(cursor);
                if (place != null) {
                    first.add(cursor.key(), cursor.sequence(), place);
                }
            }
        }
        List<Hit> hits = first.inOrder();
        return hits(hits, hits.size(), first.isComplete());
    }

    /** The place of the current entry in the order, or null if it is not searched for. */
    private byte @Nullable [] place(Cursor cursor) throws IOException {
        budget.examine();
        try {
            return matcher.place(cursor.value());
        } catch (ErasedException e) {
            return null;
        }
    }
}
