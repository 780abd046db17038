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
 * Executes one query: with a secondary index if one contains all possible matches, and otherwise by scanning the table.
 * If the index is too far behind, too costly or corrupt, the query falls back to the table scan.
 *
 * <p>Threading: not thread-safe.
 */
public final class QueryExecution {
    private final ReadView view;
    private final FieldIndexes indexes;
    private final ParsedQuery query;
    private final SearchBudget budget;
    private final QueryMatcher matcher;
    private final NavigableMap<byte[], ReadView> replaced;

    /** The index and range that were tried last, or null if none was. */
    private @Nullable Choice choice;

    /**
     * Prepares the execution of a query on a view.
     *
     * @param checkCancelled called regularly. It may throw to abort the query
     * @param replaced keys that must be read from other views, each with its view. Only for a query that counts or
     *     aggregates
     */
    public QueryExecution(
            ReadView view,
            FieldIndexes indexes,
            ParsedQuery query,
            Runnable checkCancelled,
            NavigableMap<byte[], ReadView> replaced) {
        this.replaced = replaced;
        this.view = view;
        this.indexes = indexes;
        this.query = query;
        this.budget = new SearchBudget(query, checkCancelled);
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

    /**
     * Counts a record against the scan limit, and evaluates the query on it. Returns its sort key, or null if it does
     * not match.
     */
    private byte @Nullable [] examine(Revision found) {
        byte[] value = found.value();
        budget.examine(value == null ? 0 : value.length);
        byte[] sortKey = matcher.place(value);
        matcher.recordGaps(found.key(), value, sortKey != null);
        return sortKey;
    }

    private void restart() {
        budget.beginAgain();
        matcher.reset();
    }

    private boolean followsIndex() {
        return SearchPosition.index(query.after()) >= 0;
    }

    private boolean followsKeys() {
        return !query.isCounting() && query.sortFields().isEmpty() && !followsIndex();
    }

    /**
     * Executes the query with a secondary index. Returns null if the table must be scanned instead.
     *
     * @param mayRetry whether to retry once if the index was replaced or repaired
     */
    private @Nullable Hits fromIndex(boolean mayRetry) throws IOException {
        Choice chosen = null;
        try (IndexWorkBudget workBudget = new IndexWorkBudget(view, query, budget)) {
            chosen = followsIndex() ? indexOfEarlierPages() : indexes.choose(query, view.entries());
            choice = chosen;
            if (chosen == null
                    || !(followsIndex()
                            ? indexes.updater().addAll(chosen.index(), view.entries(), workBudget::add)
                            : indexes.updater().reaches(chosen.index(), view.entries(), workBudget::add))) {
                return null;
            }
            restart();
            return new IndexSearch(query, chosen, matcher, budget, replaced::containsKey).run(view, workBudget);
        } catch (IndexWorkBudget.BudgetExceededException e) {
            indexes.wake();
        } catch (SearchLimitException e) {
            if (budget.isEnded() || !followsKeys()) {
                throw e; // A table scan would have to read at least as many entries.
            }
        } catch (IOException | IllegalStateException e) {
            if (budget.isEnded() || (choice == null && followsIndex())) {
                throw e;
            }
            // The index is corrupt, cannot be updated, or was just deleted.
            if (mayRetry && chosen != null && (chosen.index().isClosed() || indexes.repair(chosen.index(), e))) {
                return fromIndex(false);
            }
        }
        if (chosen != null) {
            restart();
        }
        return null;
    }

    /** Returns the index that the earlier pages of this query used, and whose order this page must continue. */
    private Choice indexOfEarlierPages() throws IOException {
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
                byte[] sortKey = replaced.containsKey(found.key()) ? null : examine(found);
                if (value == null || sortKey == null) {
                    continue;
                }
                if (query.isCounting()) {
                    matcher.total();
                    count++;
                } else if (order != null) {
                    page.add(found, order.position(found, value));
                } else if (!followsKeys()) {
                    page.add(found, SearchPosition.ofOrder(SearchPosition.joined(sortKey, found.key())));
                } else if (!page.addNext(found, SearchPosition.ofKeys(found.key()))) {
                    break;
                }
            }
        }
        return query.isCounting() ? budget.counted(count, null) : page.hits(budget.examined(), null);
    }
}
