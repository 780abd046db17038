package io.blockdb.db.find.execution;

import io.blockdb.db.Hits;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Revision;
import io.blockdb.db.SearchLimitException;
import io.blockdb.db.find.IndexRange;
import io.blockdb.db.find.ParsedQuery;
import io.blockdb.db.find.QueryMatcher;
import io.blockdb.db.find.SearchPosition;
import io.blockdb.db.find.execution.FieldIndexes.Choice;
import io.blockdb.db.state.KeyCursor;
import io.blockdb.db.state.ReadView;
import java.io.IOException;
import java.util.Arrays;
import java.util.Map;
import java.util.NavigableMap;
import org.jspecify.annotations.Nullable;

/**
 * Answers a query, from an index if one has all of its entries, else by reading the values of the table. Whatever keeps
 * the index from answering, the table has the answer too.
 *
 * <p>Threading: one thread at a time.
 */
public final class QueryExecution {
    private final ReadView view;
    private final FieldIndexes indexes;
    private final ParsedQuery query;
    private final SearchBudget budget;
    private final QueryMatcher matcher;
    private final NavigableMap<byte[], ReadView> replaced;

    /** The index that was tried last, or null. */
    private @Nullable Choice choice;

    /**
     * @param goingOn called regularly; an exception ends the search
     * @param replaced keys that are read in other views. Only for a query that lists no entries
     */
    public QueryExecution(
            ReadView view,
            FieldIndexes indexes,
            ParsedQuery query,
            Runnable goingOn,
            NavigableMap<byte[], ReadView> replaced) {
        this.replaced = replaced;
        this.view = view;
        this.indexes = indexes;
        this.query = query;
        this.budget = new SearchBudget(query, goingOn);
        this.matcher = new QueryMatcher(query, budget::work);
    }

    public Hits run() throws IOException {
        SearchPosition.check(query.after(), !query.sortFields().isEmpty());
        SearchPosition.checkGroup(query.afterGroup());
        boolean indexed = view.canUseIndexes() && query.mayUseIndex() && !SearchPosition.isOfKeys(query.after());
        Hits found = indexed ? fromIndex(true) : null;
        return matcher.completed(withReplaced(found != null ? found : fromTable()));
    }

    private Hits withReplaced(Hits others) throws IOException {
        long count = others.count();
        for (Map.Entry<byte[], ReadView> each : replaced.entrySet()) {
            Revision found = each.getValue().find(query.table(), each.getKey());
            if (found != null && examine(found) != null) {
                matcher.total();
                count++;
            }
        }
        return replaced.isEmpty() ? others : budget.counted(count, others.index());
    }

    /** Counts an entry as read, and returns its place in the order, or null if it is not found. */
    private byte @Nullable [] examine(Revision found) {
        byte[] value = found.value();
        budget.examine(value == null ? 0 : value.length);
        byte[] place = matcher.place(value);
        matcher.recordGaps(found.key(), value, place != null);
        return place;
    }

    private void beginAgain() {
        budget.beginAgain();
        matcher.reset();
    }

    private boolean followsIndex() {
        return SearchPosition.index(query.after()) >= 0;
    }

    private boolean followsKeys() {
        return !query.isCounting() && query.sortFields().isEmpty() && !followsIndex();
    }

    /** The answer of an index, or null if the table must be read. */
    private @Nullable Hits fromIndex(boolean mayRepeat) throws IOException {
        Choice chosen = null;
        try (IndexWorkBudget workBudget = new IndexWorkBudget(view, query, budget)) {
            chosen = followsIndex() ? begun() : indexes.choose(query, view.entries());
            choice = chosen;
            if (chosen == null
                    || !(followsIndex()
                            ? indexes.updater().addAll(chosen.index(), view.entries(), workBudget::add)
                            : indexes.updater().reaches(chosen.index(), view.entries(), workBudget::add))) {
                return null;
            }
            beginAgain();
            return new IndexSearch(query, chosen, matcher, budget, replaced::containsKey).run(view, workBudget);
        } catch (IndexWorkBudget.BudgetExceededException e) {
            indexes.wake();
        } catch (SearchLimitException e) {
            if (budget.isEnded() || !followsKeys()) {
                throw e; // The table has even more entries, and all of them would be read.
            }
        } catch (IOException | IllegalStateException e) {
            if (budget.isEnded() || (choice == null && followsIndex())) {
                throw e;
            }
            // The index is damaged, cannot be updated, or was deleted just now.
            if (mayRepeat && chosen != null && (chosen.index().isClosed() || indexes.repair(chosen.index(), e))) {
                return fromIndex(false);
            }
        }
        if (chosen != null) {
            beginAgain();
        }
        return null;
    }

    /** The index in whose order the earlier pages were. */
    private Choice begun() throws IOException {
        DeclaredIndex index = indexes.searchable(view.entries()).get(SearchPosition.index(query.after()));
        IndexRange range = index == null || !index.table().equals(query.table())
                ? null
                : IndexRange.of(index.fields(), query.ranges(), query.sortFields());
        if (index == null || range == null) {
            throw indexIsGone();
        }
        return new Choice(index, range);
    }

    private static IllegalArgumentException indexIsGone() {
        return new IllegalArgumentException(
                "the search cannot continue, because the index that it used was deleted: start again");
    }

    private Hits fromTable() throws IOException {
        IndexSearch order = null;
        if (followsIndex()) {
            if (choice == null) {
                throw indexIsGone();
            }
            order = new IndexSearch(query, choice, matcher, budget, replaced::containsKey);
        }
        byte[] after = followsKeys() ? SearchPosition.keyOf(query.after()) : null;
        KeyRange range = KeyRange.between(after == null ? null : Arrays.copyOf(after, after.length + 1), null);
        TopHitsCollector page = new TopHitsCollector(query);
        long count = 0;
        try (KeyCursor cursor = view.cursor(query.table(), range, budget::work)) {
            while (cursor.next()) {
                Revision found = cursor.revision();
                byte[] value = found.value();
                byte[] place = replaced.containsKey(found.key()) ? null : examine(found);
                if (value == null || place == null) {
                    continue;
                }
                if (query.isCounting()) {
                    matcher.total();
                    count++;
                } else if (order != null) {
                    page.add(found, order.position(found, value));
                } else if (!followsKeys()) {
                    page.add(found, SearchPosition.ofOrder(SearchPosition.joined(place, found.key())));
                } else if (!page.addNext(found, SearchPosition.ofKeys(found.key()))) {
                    break;
                }
            }
        }
        return query.isCounting() ? budget.counted(count, null) : page.hits(budget.examined(), null);
    }
}
